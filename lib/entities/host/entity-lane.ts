import { GyreError, errorMessage } from '../../base/error.js'
import type { Histogram } from '../../membership/core/index.js'
import type { SlotContext } from '../../index.js'
import {
  type Call,
  FLAG,
  type Failure,
  type Outcome,
  type Retry,
  errorOf,
  failureOf,
  isRetry,
} from '../calls/call.js'
import type { DurableSequence, Ticket } from '../calls/call-sequence.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import { type EntityRecord, emptyRecord, parseRecord, rowOf } from '../records/entity-record.js'
import type { EntityRow, EntityTable } from '../stores/entity-store.js'
import { type Deliver, Outbox, fitsOutbox, outboxLimitError } from './outbox.js'
import {
  addReceipt,
  findOutcome,
  hasExpired,
  limitOutcomes,
  refuseIfTooOld,
  removeExpired,
} from '../records/receipts.js'
import type { SocketEvent, SocketRegistry } from './socket-registry.js'
import { type Identity, Turn, type TurnOwner } from './turn.js'

/** The maximum number of unfinished calls for one key. Callers retry further calls. */
const MAX_JOBS = 1_024
/** The delay after the first failure of an alarm. It doubles with each further failure. */
const ALARM_RETRY_MS = 1_000
const MAX_ALARM_RETRY_MS = 60_000

/** Waits until the changes of all earlier turns are committed. */
interface Waiter {
  outcome: Outcome
  readonly resolve: (outcome: Outcome) => void
}

/** A call that has been admitted on the owner. */
export interface Job extends Waiter {
  readonly call: Call
  readonly own: SlotContext
  readonly endsAt: number
  /** Whether the job only runs the alarm if it is due, and resumes the entity's other work. */
  readonly isWake: boolean
  /** The event of a WebSocket, if the job runs the handler of one. */
  readonly event: SocketEvent | undefined
}

/** What the owner remembers about an entity while the entity is idle. */
export interface CachedEntity {
  readonly key: string
  readonly slot: number
  /** The stored row. It is null if there is no row, and undefined if the row must be loaded. */
  row: EntityRow | null | undefined
  /** The parsed form of the row, which only recently used entities retain. */
  record: EntityRecord | undefined
  /** Whether a commit has succeeded since the row was loaded. Until then, a failover may lose the row. */
  isConfirmed: boolean
}

/** The services that all lanes of a type share. */
export interface LaneHost {
  readonly definition: EntityDefinition
  readonly deadlines: Deadlines
  readonly table: EntityTable
  readonly sequence: DurableSequence
  readonly deliver: Deliver
  readonly sockets: SocketRegistry
  /** The durations of the commits that have changed a row. */
  readonly commitMs: Histogram
  /** The number of commits that found the row changed by another member. */
  conflicts: number
  now(): number
  wallMs(): number
  newEtag(): string
  owns(key: string): boolean
  /** Whether this member is leaving the type's ring, or has left it. */
  isLeaving(): boolean
  /** Whether the expiry times of the slot's receipts can be trusted. */
  mayExpireReceipts(slot: number): boolean
  /** Returns false if the event loop needs a break, in which case `lane.resume` is called later. */
  mayRunTurn(lane: EntityLane): boolean
  /** Calls `lane.commit` in a microtask, so that calls that have arrived together share a commit. */
  commitSoon(lane: EntityLane): void
  expectAlarm(key: string, at: number): void
  /** Reports that an operation of the store has succeeded, even if it was too late. */
  storeResponded(): void
  fault(error: GyreError): void
  /** Reports a problem that is retried in the background. Frequent reports are dropped. */
  retrying(error: GyreError): void
  /** Reports that the lane has no more work. `record` equals the cached row. */
  idle(entity: CachedEntity, record: EntityRecord | undefined): void
}

/**
 * Runs the turns of one busy entity, one at a time, and commits their effects.
 *
 *     queue ─► turn ─► waiting ─► committing ─► response
 *
 * The next turn starts while a commit is in flight, so the next commit covers many turns. No outcome
 * leaves the lane before the store has confirmed the record on which the outcome is based.
 */
export class EntityLane implements TurnOwner {
  readonly definition: EntityDefinition
  readonly deadlines: Deadlines
  readonly sockets: SocketRegistry
  private readonly host: LaneHost
  private readonly entity: CachedEntity
  private readonly queue: Job[] = []
  /** The working copy, with uncommitted changes. It is discarded if a commit fails. */
  private record: EntityRecord | undefined
  private isDirty = false
  /** The job whose turn is running, and the record on which the turn is based. */
  private running: { readonly job: Job; readonly record: EntityRecord } | undefined
  private waiting: Waiter[] = []
  private committing: Waiter[] = []
  /** Whether a load or a commit is scheduled or in flight. */
  private isUsingStore = false
  private outbox: Outbox | undefined
  /** The ticket of the running alarm, if the alarm has made a nested call. */
  private alarmTicket: Ticket | undefined
  /** Whether the alarm at the head of the queue is waiting for a commit, or has finished waiting. */
  private alarmGate: 'waiting' | 'open' | undefined
  private isOver = false

  constructor(host: LaneHost, entity: CachedEntity) {
    this.host = host
    this.entity = entity
    this.definition = host.definition
    this.deadlines = host.deadlines
    this.sockets = host.sockets
    this.record = entity.record
    entity.record = undefined
  }

  add(job: Job): void {
    const jobs = this.queue.length + this.waiting.length + this.committing.length
    if (jobs >= MAX_JOBS && !job.isWake) {
      return job.resolve({ retry: `the entity is busy with ${MAX_JOBS} other calls` })
    }
    this.queue.push(job)
    this.resume()
  }

  /** Does whatever can be done next. */
  resume(): void {
    const { queue, host } = this
    while (queue.length > 0 && this.running === undefined) {
      const record = this.record ?? this.open()
      if (record === undefined || this.holdsAlarm(queue[0], record) || !host.mayRunTurn(this)) break
      this.alarmGate = undefined
      this.start(queue.shift() as Job, record)
    }
    if (this.isUsingStore || this.isOver) return
    if (this.waiting.length > 0 || this.isDirty) {
      this.isUsingStore = true
      return host.commitSoon(this)
    }
    if (queue.length > 0 || this.running !== undefined || this.outbox?.deliveries) return
    this.isOver = true
    this.outbox?.abandon()
    host.idle(this.entity, this.record)
  }

  async beforeNestedCall({ call }: Turn): Promise<Identity> {
    const { job, record } = this.running as NonNullable<EntityLane['running']>
    const identity = job.isWake ? this.identifyAlarm(record) : call
    const outcome = await new Promise<Outcome>((resolve) => {
      this.release({ outcome: '', resolve }, record)
      // The method may still be on the stack of `resume`.
      queueMicrotask(() => this.resume())
    })
    if (!isRetry(outcome)) return identity
    throw new GyreError('NOT_OWNER', `this turn is discarded and repeated: ${outcome.retry}`)
  }

  turnEnded(turn: Turn): void {
    this.finish(turn)
    this.resume()
  }

  /** Returns the record, or undefined if it is being loaded or cannot be read. */
  private open(): EntityRecord | undefined {
    const { row } = this.entity
    if (row === undefined) {
      if (!this.isUsingStore) this.load()
      return undefined
    }
    try {
      return (this.record = row === null ? emptyRecord() : parseRecord(row.data))
    } catch (error) {
      this.reset(`the stored record cannot be read: ${errorMessage(error)}`)
      return undefined
    }
  }

  /**
   * Delays an alarm until the store has confirmed its record. An alarm often acts on other systems,
   * and must not do so for a call that is never acknowledged.
   */
  private holdsAlarm({ isWake }: Job, record: EntityRecord): boolean {
    if (!isWake || this.alarmGate !== undefined) return this.alarmGate === 'waiting'
    const isSettled = this.entity.isConfirmed && !this.isDirty && !this.isUsingStore
    if (isSettled || !this.isAlarmDue(record)) return false
    this.alarmGate = 'waiting'
    this.release({ outcome: '', resolve: () => void (this.alarmGate = 'open') }, record)
    return true
  }

  private isAlarmDue({ alarm }: EntityRecord): boolean {
    return alarm !== undefined && alarm.at <= this.host.wallMs()
  }

  private start(job: Job, record: EntityRecord): void {
    const { host } = this
    const refusal = this.refusalOf(job, record)
    if (refusal !== undefined) return job.resolve(refusal)
    const known = job.isWake ? this.wake(record) : findOutcome(record, job.call)
    if (known !== undefined) {
      job.outcome = known
      // The receipt may stem from a commit that failed, and a custom store may confirm only writes.
      this.isDirty ||= !job.isWake && !this.entity.isConfirmed
      return this.release(job, record)
    }
    // A deleted row leaves no trace of its receipts, so only the clock limits what has expired.
    const expiredUpTo = this.entity.row === null ? host.wallMs() : record.expiredUpTo
    const tooOld = refuseIfTooOld(job.call, expiredUpTo)
    if (tooOld !== undefined) return job.resolve(tooOld)
    this.running = { job, record }
    const endsAt = job.isWake ? host.now() + this.definition.timeoutMs : job.endsAt
    const turn = new Turn(this, job.call, endsAt, job.isWake ? undefined : record.alarm?.at)
    if (turn.run(record, job.event)) this.finish(turn)
  }

  private refusalOf(
    { call, own, endsAt }: Job,
    { state, version }: EntityRecord,
  ): Retry | undefined {
    // Under overload, every call would otherwise start just before its deadline, and time out.
    const hasWaitedLong = this.host.now() >= endsAt - call.leftMs / 2
    if (hasWaitedLong) return { retry: 'the entity is busy with earlier calls' }
    if (!own.check()) return { retry: 'the entity is moving to another member' }
    if (state === '' || version <= this.definition.version) return undefined
    const versions = `version ${version}, but its owner runs version ${this.definition.version}`
    return { retry: `the entity's state has ${versions}; finish the deployment` }
  }

  /** Returns undefined if the alarm must run. Otherwise, deletes what has expired. */
  private wake(record: EntityRecord): Outcome | undefined {
    if (this.isAlarmDue(record)) return undefined
    if (this.removeExpired(record)) this.isDirty = true
    return ''
  }

  /**
   * Stores an identity in the alarm before its first nested call. If the alarm is repeated after a
   * crash, its nested calls then find their receipts.
   */
  private identifyAlarm(record: EntityRecord): Identity {
    let alarm = record.alarm as NonNullable<EntityRecord['alarm']>
    if (alarm.caller === undefined) {
      const { caller, seq } = (this.alarmTicket = this.host.sequence.take(''))
      alarm = record.alarm = { ...alarm, caller, seq }
      this.isDirty ||= record === this.record
    }
    const rootFloor = this.alarmTicket?.rootFloor ?? 0
    return {
      caller: alarm.caller as string,
      seq: alarm.seq as number,
      rootFloor,
      flags: FLAG.durable,
    }
  }

  private finish(turn: Turn): void {
    const { job, record } = this.running as NonNullable<EntityLane['running']>
    this.running = undefined
    if (turn.isAbandoned) {
      const advice = 'make the method faster, or increase timeoutMs'
      const problem = `${turn.name} did not finish in time, and was rolled back; ${advice}`
      this.host.fault(new GyreError('DEADLINE', problem))
      job.outcome = { retry: problem, mayHaveRun: true }
    } else job.outcome = this.outcomeOf(turn, record)
    if (record === this.record) this.apply(job, turn, record)
    if (turn.output && typeof job.outcome === 'string') this.release(turn.output, record)
    this.release(job, record)
    if (this.alarmTicket !== undefined) this.releaseAlarmTicket(this.alarmTicket, record)
  }

  private outcomeOf(turn: Turn, record: EntityRecord): Outcome {
    const { call, messages, name } = turn
    const outcome = turn.outcome as string | Failure
    const isDurable = (call.flags & FLAG.durable) !== 0
    // The next owner can finish the nested call, so even a method that handled the error is repeated.
    if (turn.isInterrupted && this.host.isLeaving()) {
      return { retry: 'the owner left during a nested call', mayHaveRun: true }
    }
    if (typeof outcome !== 'string') {
      // Only the method itself may drop a message, and not a shutdown or a faulty `migrate`.
      return isDurable && turn.isHindered ? { retry: outcome.message, mayHaveRun: true } : outcome
    }
    if (messages === undefined) return outcome
    if (!fitsOutbox(messages)) return failureOf(outboxLimitError(name))
    if (fitsOutbox([...record.outbox, ...messages], isDurable)) return outcome
    return { retry: "the entity's outbox is full of undelivered messages", mayHaveRun: true }
  }

  /** Writes the effects of a turn and its receipt to the working copy. */
  private apply({ call, outcome, isWake }: Job, turn: Turn, record: EntityRecord): void {
    const hasSucceeded = typeof outcome === 'string'
    const isChanged =
      hasSucceeded &&
      (turn.isChanged ||
        turn.alarmAt !== record.alarm?.at ||
        turn.messages !== undefined ||
        isWake) &&
      this.change(turn, record, isWake)
    if (!hasSucceeded && !isRetry(outcome) && call.flags & FLAG.message) {
      const [name, cause] = [turn.name, errorOf(outcome)]
      const dropped = call.flags & FLAG.durable ? '; its message is dropped' : ''
      const next = isWake ? '; it will be retried' : dropped
      const problem = `${name} threw an error and was rolled back${next}: ${outcome.message}`
      this.host.fault(new GyreError('HANDLER_FAILED', problem, { cause }))
    }
    if (isWake) {
      return hasSucceeded
        ? undefined
        : this.postponeAlarm(record, isRetry(outcome) || turn.isHindered)
    }
    // A call without effects needs a receipt only to stop another attempt from having effects.
    if (isRetry(outcome) || !(isChanged || turn.steps || call.flags & FLAG.repeated)) return
    addReceipt(record, call, outcome, this.host.wallMs())
    this.isDirty = true
  }

  private change(
    { state, alarmAt, messages }: Turn,
    record: EntityRecord,
    isAlarm: boolean,
  ): boolean {
    const isAlarmChanged = isAlarm || alarmAt !== record.alarm?.at
    // Destroying an entity that has no stored state changes nothing.
    if (state === '' && record.state === '' && !isAlarmChanged && !messages) return false
    record.state = state
    record.version = this.definition.version
    if (isAlarmChanged) record.alarm = alarmAt === undefined ? undefined : { at: alarmAt }
    if (messages !== undefined) {
      const outbox = this.openOutbox()
      record.outbox = [...record.outbox, ...messages.map((draft) => outbox.number(draft))]
    }
    return (this.isDirty = true)
  }

  /** Unless the method itself has failed, the retry finds the receipts of the nested calls. */
  private postponeAlarm(record: EntityRecord, keepsIdentity: boolean): void {
    const failures = record.alarm?.failures ?? 0
    const delayMs = Math.min(MAX_ALARM_RETRY_MS, ALARM_RETRY_MS * 2 ** failures)
    const kept = keepsIdentity ? record.alarm : undefined
    record.alarm = { ...kept, at: this.host.wallMs() + delayMs, failures: failures + 1 }
    this.isDirty = true
  }

  private releaseAlarmTicket(ticket: Ticket, record: EntityRecord): void {
    this.alarmTicket = undefined
    const isAlarmRetained = record.alarm?.caller !== undefined
    const resolve = (outcome: Outcome): void => {
      if (isAlarmRetained || isRetry(outcome)) this.host.sequence.abandon(ticket)
      else ticket.finish()
    }
    this.release({ outcome: '', resolve }, record)
  }

  /** Resolves the waiter once everything that has been written to `record` is committed. */
  private release(waiter: Waiter, record: EntityRecord): void {
    if (record === this.record) this.waiting.push(waiter)
    else waiter.resolve({ retry: 'an earlier commit of the entity failed', mayHaveRun: true })
  }

  private openOutbox(): Outbox {
    const { host } = this
    const outbox: Outbox = (this.outbox ??= new Outbox({
      sequence: host.sequence,
      deliver: async (message, origin) => {
        await host.deliver(message, origin)
        // A commit by a former owner would only make the new owner repeat a turn.
        if (!host.owns(this.entity.key))
          throw new GyreError('NOT_OWNER', 'the sending entity has moved to another member')
      },
      sleep: (ms) => {
        return new Promise((expire) => {
          this.deadlines.add({ endsAt: host.now() + ms, position: 0, expire })
        })
      },
      failed: (error) => host.retrying(error),
      ended: (message, end) => {
        if (outbox !== this.outbox) return
        const record = this.record as EntityRecord
        if (end === 'delivered') {
          record.outbox = record.outbox.filter((other) => other !== message)
          this.isDirty = true
        } else if (end === 'timeout' && host.owns(this.entity.key)) {
          // Verifying the record starts the next delivery, and keeps the outbox and its backoff.
          this.release({ outcome: '', resolve() {} }, record)
        }
        this.resume()
      },
    }))
    return outbox
  }

  private removeExpired(record: EntityRecord): boolean {
    const { host } = this
    const wallMs = host.wallMs()
    const isDue = hasExpired(record, wallMs) && host.mayExpireReceipts(this.entity.slot)
    if (isDue) removeExpired(record, wallMs)
    return isDue
  }

  private load(): void {
    const { host, entity } = this
    this.useStore(
      () => host.table.load(entity.key),
      (row) => {
        entity.row = row ?? null
        entity.isConfirmed = false
      },
    )
  }

  /** Stores the working copy. Only `LaneHost.commitSoon` may call this method. */
  commit(): void {
    const { host, entity } = this
    const record = this.record as EntityRecord
    const { outbox, alarm } = record
    const row = this.isDirty ? this.encode(record) : undefined
    const startedAt = host.now()
    this.isDirty = false
    this.committing = this.waiting
    this.waiting = []
    const committed = (isCommitted: boolean): void => {
      if (!isCommitted) {
        host.conflicts++
        return this.reset('another member has changed the entity')
      }
      entity.isConfirmed = true
      if (row !== undefined) {
        entity.row = row
        host.commitMs.add(host.now() - startedAt)
      }
      if (alarm !== undefined) host.expectAlarm(entity.key, alarm.at)
      for (const waiter of this.committing.splice(0)) waiter.resolve(waiter.outcome)
      if (outbox.length > 0 || this.outbox !== undefined) this.openOutbox().committed(outbox)
    }
    this.useStore(() => host.table.commit(entity.key, entity.row?.etag, row), committed)
  }

  private encode(record: EntityRecord): EntityRow | null {
    this.removeExpired(record)
    limitOutcomes(record)
    return rowOf(record, this.host.newEtag())
  }

  /** Runs a store operation with a time limit that leaves the callers time for retries. */
  private useStore<T>(operation: () => Promise<T>, succeed: (result: T) => void): void {
    const limitMs = Math.ceil(this.definition.timeoutMs / 3)
    const end = (next: () => void): void => {
      this.isUsingStore = false
      next()
      this.resume()
    }
    const wait = {
      endsAt: this.host.now() + limitMs,
      position: 0,
      expire: () => end(() => this.reset(`the store did not respond within ${limitMs} ms`)),
    }
    const fail = (error: unknown): void => {
      if (this.deadlines.delete(wait))
        end(() => this.reset(`the store failed: ${errorMessage(error)}`))
    }
    this.isUsingStore = true
    this.deadlines.add(wait)
    let result: Promise<T>
    try {
      result = Promise.resolve(operation())
    } catch (error) {
      result = Promise.reject(error)
    }
    result.then((value) => {
      this.host.storeResponded()
      return this.deadlines.delete(wait) && end(() => succeed(value))
    }, fail)
  }

  /** Discards the working copy and the cached row, and makes all callers try again. */
  private reset(retry: string): void {
    this.entity.row = this.record = undefined
    this.isDirty = false
    this.outbox?.abandon()
    this.outbox = undefined
    const unconfirmed = [...this.committing.splice(0), ...this.waiting.splice(0)]
    for (const waiter of unconfirmed) waiter.resolve({ retry, mayHaveRun: true })
    for (const job of this.queue.splice(0)) job.resolve({ retry })
    this.alarmGate = undefined
  }
}
