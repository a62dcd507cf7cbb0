import { FLAG, type Outcome, isRetry } from '../calls/call.js'
import type { Ticket } from '../calls/call-sequence.js'
import { backgroundDelayMs, crashDelayMs } from '../calls/retry-delays.js'
import type { Alarm, EntityRecord } from '../records/entity-record.js'
import type { AlarmKind } from './alarm-limiter.js'
import type { CachedEntity, LaneHost, Waiter } from './lane-host.js'
import type { Identity } from '../turns/task-hooks.js'

/** The lateness from which an alarm is part of a backlog. It exceeds the duration of a failover. */
const OVERDUE_MS = 10_000

export function kindOf({ at, attempts, failures }: Alarm, wallMs: number): AlarmKind {
  if (attempts !== undefined) return 'suspect'
  if (failures !== undefined) return 'retry'
  return wallMs - at > OVERDUE_MS ? 'overdue' : 'punctual'
}

/**
 * One attempt to run a due alarm. The methods change the working copy, which the lane then commits.
 *
 * An alarm that was already due when this member acquired its slot may have ended the previous
 * owner. Such an attempt is counted: before the method runs, the alarm is stored as it should be
 * found after a crash, with a higher number of attempts and a later time.
 */
export class AlarmAttempt {
  readonly record: EntityRecord
  isCounted: boolean
  /** Whether the attempt is waiting for the store to confirm its record. */
  isHeld = false
  private readonly host: LaneHost
  /** The alarm as it was before this attempt. */
  private readonly due: Alarm
  /** The ticket of the attempt, if the attempt has made a nested call. */
  private ticket: Ticket | undefined

  constructor(host: LaneHost, { slot }: CachedEntity, record: EntityRecord) {
    const due = record.alarm as Alarm
    this.host = host
    this.record = record
    this.due = due
    this.isCounted = due.attempts !== undefined || host.predatesOwnership(slot, due.at)
    if (this.isCounted) this.expectCrash(due)
  }

  /** Counts the start of the method. */
  start(): void {
    const { host, due } = this
    host.counters.alarms++
    if (due.failures !== undefined || due.attempts !== undefined) host.counters.alarmsRetried++
    host.alarmLateMs.add(Math.max(0, host.wallMs() - due.at))
  }

  /**
   * Stores an identity in the alarm before its first nested call. If the alarm is repeated after a
   * crash, its nested calls then find their receipts. If one of them has lost its owner, the attempt
   * is counted from now on.
   */
  identify(hasCrashed: boolean): Identity {
    const { record } = this
    if (hasCrashed) this.expectCrash(record.alarm as Alarm)
    this.isCounted ||= hasCrashed
    let alarm = record.alarm as Alarm
    if (alarm.caller === undefined) {
      const { caller, seq } = (this.ticket = this.host.sequence.take(''))
      alarm = record.alarm = { ...alarm, caller, seq }
    }
    return {
      caller: alarm.caller as string,
      seq: alarm.seq as number,
      rootFloor: this.ticket?.rootFloor ?? 0,
      finished: this.ticket?.summarise(),
      flags: FLAG.durable | (this.isCounted ? FLAG.crashed : 0),
    }
  }

  /** Makes the alarm due again, because the attempt was stopped through no fault of its own. */
  withdraw(): void {
    const { at, attempts } = this.due
    this.record.alarm = { ...this.record.alarm, at, attempts }
  }

  /** The retry finds the receipts of the nested calls, unless the method has thrown after such a call. */
  postpone(keepsIdentity: boolean, hasCrashedOthers: boolean): void {
    const { host, record, due } = this
    const { caller, seq } = keepsIdentity ? (record.alarm as Alarm) : ({} as Alarm)
    const failures = (due.failures ?? 0) + 1
    host.counters.alarmsFailed++
    record.alarm = { caller, seq, at: host.wallMs() + backgroundDelayMs(failures), failures }
    if (hasCrashedOthers) this.expectCrash(record.alarm)
  }

  /** Returns a waiter that finishes the attempt's ticket once no retry can need the ticket. */
  ticketWaiter(): Waiter | undefined {
    const { ticket, record, host } = this
    const isRetained = record.alarm?.caller !== undefined
    const resolve = (outcome: Outcome): void => {
      if (isRetained || isRetry(outcome)) host.sequence.abandon(ticket as Ticket)
      else ticket?.finish()
    }
    return ticket && { outcome: '', resolve }
  }

  private expectCrash(alarm: Alarm): void {
    const attempts = (this.due.attempts ?? 0) + 1
    this.record.alarm = { ...alarm, at: this.host.wallMs() + crashDelayMs(attempts), attempts }
  }
}
