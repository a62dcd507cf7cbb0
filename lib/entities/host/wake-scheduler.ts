import { AsyncResource } from 'node:async_hooks'
import { GyreError, errorMessage } from '../../base/error.js'
import { setSharedInterval } from '../../base/shared-interval.js'
import type { ClusterRing, PeerClock } from '../../index.js'
import { type Outcome, entityName, isRetry } from '../calls/call.js'
import { backgroundDelayMs } from '../calls/retry-delays.js'
import type { Deadlines, Expiring } from '../calls/deadlines.js'
import type { EntityTable, KeyPage } from '../stores/entity-store.js'
import { type AlarmKind, AlarmLimiter } from './alarm-limiter.js'

/** How often the store is asked for the entities that will soon be due. */
const POLL_MS = 1_000
/** How long polls must fail before a fault is reported, because a failover is not a fault. */
const MIN_OUTAGE_MS = 5_000
const PAGE_SIZE = 512
/** How long a poll waits for one page. */
const PAGE_TIMEOUT_MS = 10_000
/** The number of wakes that may wait for the store before a poll pauses. */
const MAX_WAKES = 1_024
const PAUSE_MS = 5
/** The most timers that are set. Further entities are woken by the next poll instead. */
const MAX_TIMERS = 10_000
/** The most entities whose wakes are delayed. Further entities are woken by every poll. */
const MAX_DELAYS = 100_000
/** How long the failures of a wake are remembered after its delay has passed. */
const DELAY_RETENTION_MS = 120_000
/** The number of consecutive failed wakes at which a fault is emitted. A failover causes fewer. */
const MIN_FAILED_WAKES = 4

interface WakeSchedulerDeps {
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly deadlines: Deadlines
  /** Activates an entity. The promise never rejects. */
  readonly wake: (key: string) => Promise<Outcome>
  readonly maxAlarms: number
  /** Returns the number of loads and commits that are in flight. */
  readonly storeOperations: () => number
  /** Returns false if the table is known to have no key that is due at this time. */
  readonly mayBeDue?: ((wallMs: number) => boolean) | undefined
  /** Called before each poll. */
  readonly tick: () => void
  readonly failed: (topic: string, error: GyreError) => void
  readonly storeResponded: () => void
}

/**
 * Activates the entities that have work to do without a call: an alarm, undelivered messages, or a
 * record to delete. Polling the store finds all of them, including those that a former owner has
 * committed. Timers make alarms punctual. A wake that fails backs off in memory, because the entity's
 * record may be impossible to write.
 */
export class WakeScheduler {
  private readonly deps: WakeSchedulerDeps
  private readonly clock: PeerClock
  private readonly timers = new Map<string, { readonly at: number; readonly cancel: () => void }>()
  /** The keys that are being woken, and whether each must be woken again afterwards. */
  private readonly waking = new Map<string, boolean>()
  private readonly alarms: AlarmLimiter
  private readonly backoffs = new Map<
    string,
    { readonly until: number; readonly failures: number }
  >()
  /** The time until which the polls skip each entity that has nothing to do yet. */
  private readonly snoozes = new Map<string, number>()
  private readonly stopPolling: () => void
  private cancelPause: (() => void) | undefined
  private failingSince: number | undefined
  private isPolling = false
  /** Whether the next poll became due while the current one was in progress. */
  private isPollOverdue = false

  constructor(deps: WakeSchedulerDeps) {
    this.deps = deps
    this.clock = deps.ring.peers.clock
    this.alarms = new AlarmLimiter(deps.maxAlarms, (key) => void this.wake(key, true))
    // Another owner may have changed the entities of a slot in between.
    deps.ring.on('acquire', () => this.snoozes.clear())
    // The shared timer has the async context of whichever type was opened first.
    const scope = new AsyncResource('gyre')
    this.stopPolling = setSharedInterval(this.clock, POLL_MS, () =>
      scope.runInAsyncScope(this.tick, this),
    )
  }

  /** Sets a timer if the next poll would be too late for a committed wake time. */
  expect(key: string, at: number): void {
    const delayMs = at - this.clock.wallMs()
    const timer = this.timers.get(key)
    if (
      delayMs > 2 * POLL_MS ||
      (timer === undefined ? this.timers.size >= MAX_TIMERS : timer.at <= at)
    )
      return
    if (this.alarms.isWaiting(key)) return
    timer?.cancel()
    const cancel = this.clock.after(Math.max(1, delayMs), () => {
      this.timers.delete(key)
      if (!this.isBackingOff(key)) void this.wake(key, true)
    })
    this.timers.set(key, { at, cancel })
  }

  /** Returns whether the due alarm of an entity that is being woken may run now. */
  admitAlarm(key: string, kind: AlarmKind): boolean {
    return this.alarms.admit(key, kind)
  }

  /** Makes the polls skip an entity for `ms`, but not when its alarm is about to become due. */
  snooze(key: string, ms: number, untilAlarmMs: number): void {
    const delayMs = Math.min(ms, untilAlarmMs - 2 * POLL_MS)
    if (delayMs <= 0) this.snoozes.delete(key)
    else if (this.snoozes.size < MAX_DELAYS) this.snoozes.set(key, this.clock.now() + delayMs)
  }

  /** Drops all delays of an entity, because its work has been replaced. */
  forget(key: string): void {
    this.backoffs.delete(key)
    this.snoozes.delete(key)
    this.alarms.forget(key)
  }

  /** Cancels the timer of an entity whose work must wait until a poll lists the entity again. */
  cancel(key: string): void {
    this.timers.get(key)?.cancel()
    this.timers.delete(key)
    if (this.waking.has(key)) this.waking.set(key, false)
  }

  close(): void {
    this.isPollOverdue = false
    this.stopPolling()
    this.cancelPause?.()
    for (const { cancel } of this.timers.values()) cancel()
  }

  /** Runs the due work of an entity. `isTimed` repeats a wake that is already in flight. */
  async wake(key: string, isTimed: boolean): Promise<void> {
    const { waking } = this
    if (waking.has(key)) return void (isTimed && waking.set(key, true))
    do {
      waking.set(key, false)
      this.record(key, await this.deps.wake(key))
    } while (waking.get(key) && !this.isBackingOff(key))
    waking.delete(key)
    this.alarms.finish(key)
  }

  private record(key: string, outcome: Outcome): void {
    const { backoffs, deps } = this
    if (!isRetry(outcome)) return void backoffs.delete(key)
    // Any other refusal means that the entity is moving, or that this member is overloaded.
    if (!outcome.mayHaveRun && !outcome.isLasting) return
    const failures = (backoffs.get(key)?.failures ?? 0) + 1
    // After one failure, which is often only a stale cache, the next poll is late enough.
    const until = this.clock.now() + (failures > 1 ? backgroundDelayMs(failures - 1) : 0)
    backoffs.delete(key)
    if (backoffs.size < MAX_DELAYS) backoffs.set(key, { until, failures })
    if (failures < MIN_FAILED_WAKES) return
    const problem = `the alarm or the messages of ${entityName(deps.ring.name, key)} cannot run`
    deps.failed('wake', new GyreError('BAD_STORE', `${problem}: ${outcome.retry}`))
  }

  private isBackingOff(key: string): boolean {
    return (this.backoffs.get(key)?.until ?? 0) > this.clock.now()
  }

  private isSkipped(key: string): boolean {
    const { timers, snoozes, alarms } = this
    return timers.has(key) || snoozes.has(key) || this.isBackingOff(key) || alarms.isWaiting(key)
  }

  private dropOldDelays(now: number): void {
    const { snoozes, backoffs } = this
    for (const [key, until] of snoozes) if (until <= now) snoozes.delete(key)
    for (const [key, { until }] of backoffs)
      if (until + DELAY_RETENTION_MS < now) backoffs.delete(key)
  }

  private tick(): void {
    const { tick, mayBeDue } = this.deps
    this.isPollOverdue = this.isPolling
    if (this.isPolling) return
    tick()
    if (this.snoozes.size + this.backoffs.size > 0) this.dropOldDelays(this.clock.now())
    const until = this.clock.wallMs() + POLL_MS
    if (mayBeDue?.(until) === false) this.failingSince = undefined
    else void this.poll(until)
  }

  private async poll(until: number): Promise<void> {
    const { ring, failed } = this.deps
    const startedAt = this.clock.now()
    this.isPolling = true
    try {
      if (ring.owned.length > 0) await this.wakeDue(until)
      this.failingSince = undefined
    } catch (error) {
      this.failingSince ??= startedAt
      const problem = `the store of the entities "${ring.name}" is failing: ${errorMessage(error)}`
      const isOutage = this.clock.now() - this.failingSince >= MIN_OUTAGE_MS
      if (isOutage) failed('poll', new GyreError('UNREACHABLE', problem, { cause: error }))
    }
    this.isPolling = false
    if (this.isPollOverdue) this.tick()
  }

  private async wakeDue(until: number): Promise<void> {
    let cursor: string | undefined
    do {
      const page = await this.list(until, cursor)
      this.deps.storeResponded()
      for (const key of page.keys) {
        if (this.deps.ring.owns(key) && !this.isSkipped(key)) void this.wake(key, false)
      }
      cursor = page.cursor
      if (cursor !== undefined) await this.pause()
    } while (cursor !== undefined)
  }

  /**
   * Waits until the store has capacity, but never for users' code. A pause is needed in any case,
   * because a store may respond immediately.
   */
  private async pause(): Promise<void> {
    do
      await new Promise<void>((resolve) => (this.cancelPause = this.clock.after(PAUSE_MS, resolve)))
    while (Math.min(this.waking.size - this.alarms.size, this.deps.storeOperations()) >= MAX_WAKES)
  }

  private async list(until: number, cursor: string | undefined): Promise<KeyPage> {
    const { table, deadlines } = this.deps
    let wait!: Expiring
    try {
      return await new Promise((resolve, reject) => {
        const expire = (): void => reject(new Error(`no response within ${PAGE_TIMEOUT_MS} ms`))
        wait = { endsAt: this.clock.now() + PAGE_TIMEOUT_MS, position: 0, expire }
        deadlines.add(wait)
        table.due(until, { cursor, limit: PAGE_SIZE }).then(resolve, reject)
      })
    } finally {
      deadlines.delete(wait)
    }
  }
}
