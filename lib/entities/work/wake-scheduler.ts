import { AsyncResource } from 'node:async_hooks'
import { GyreError, errorMessage } from '../../base/error.js'
import { setSharedInterval } from '../../base/shared-interval.js'
import type { ClusterRing, PeerClock } from '../../index.js'
import type { Outcome } from '../calls/call.js'
import { backgroundDelayMs } from '../calls/retry-delays.js'
import type { Deadlines, Expiring } from '../calls/deadlines.js'
import type { EntityTable, KeyPage, KeyPageRequest } from '../stores/entity-store.js'
import type { TurnReporter } from '../reports/turn-reporter.js'
import { isRefusal } from './worker.js'

/** How often the store is polled for the entities that will soon be due. */
export const POLL_MS = 1_000
/** How often a poll includes the wake time 0, in order to find the late commits of a former owner. */
const SWEEP_MS = 60_000
/** How long every poll does so after slots have been acquired, because most such commits arrive soon. */
const TAKEOVER_MS = 5_000
/** A sweep that is not routine waits this many times as long as the previous sweep took. */
const SWEEP_PAUSE_FACTOR = 10
/** How long polls must fail before a fault is reported, because a failover is not a fault. */
const MIN_OUTAGE_MS = 5_000
const PAGE_SIZE = 512
/** How long a poll waits for one page. */
const PAGE_TIMEOUT_MS = 10_000
/** The number of wakes from one source that may wait for the store before a poll pauses. */
const MAX_WAKES = 1_024
/** The number of wakes of a backlog that may wait even if the store has no room, so that it progresses. */
const MIN_BACKLOG_WAKES = 32
/** The rows that have been due for longer than this are a backlog, if there are many due rows. */
const OVERDUE_MS = 10_000
const PAUSE_MS = 5
/** The most entities whose wakes are delayed. The polls find further entities again. */
const MAX_DELAYS = 100_000

/** The listings that continue beside the polls, because they can take minutes. */
type LongListing = 'sweep' | 'overdue'
type WakeSource = LongListing | 'listed' | 'delayed'

/** A table that omits the slots that it cannot list yet. */
interface PartialTable {
  /** Whether the next listing must include the wake time 0. */
  readonly needsSweep: boolean
  /** Calls `listener` once all slots of this member can be listed. It replaces the previous listener. */
  whenListable(listener: () => void): void
}

interface WakeSchedulerDeps {
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly memoryTable?: PartialTable | undefined
  readonly deadlines: Deadlines
  /** Activates an entity. The promise never rejects. */
  readonly wake: (key: string) => Promise<Outcome>
  /** An entity that has workers needs no wake. */
  readonly work: { has(key: string): boolean }
  /** Returns the number of loads and commits that are in flight. */
  readonly storeOperations: () => number
  /** Returns the number of entities that wait for admission. */
  readonly queuedLanes: () => number
  /** Returns false if the table is known to have no key that is due at this time. */
  readonly mayBeDue?: ((wallMs: number) => boolean) | undefined
  /** Called before each poll. */
  readonly tick: () => void
  readonly reporter: TurnReporter
  readonly storeResponded: () => void
}

/**
 * Finds the entities whose work has no worker yet, by polling the store, and makes their lanes confirm
 * their records. A wake that fails backs off in memory, because the record may be impossible to write.
 *
 * Rows with tasks, messages or retries have the wake time 0. This member learns of such work from its own
 * commits, so only a sweep lists those rows.
 *
 * A poll usually needs one page. If more rows are due, it lists only the recent rows itself, so that no
 * backlog delays them or the next poll. The other ranges of wake times have listings of their own:
 *
 *     0 │ 1 … 10 s ago │ 10 s ago … in 1 s
 *   sweep   overdue           poll
 */
export class WakeScheduler {
  private readonly deps: WakeSchedulerDeps
  private readonly clock: PeerClock
  private readonly waking = new Set<string>()
  /** The sources are limited separately, because delayed wakes often wait behind commits that hang. */
  private readonly inFlight: Record<WakeSource, number> = {
    listed: 0,
    delayed: 0,
    sweep: 0,
    overdue: 0,
  }
  /** The entities that are woken at a certain time, and that the polls skip until then. */
  private readonly delays = new Map<string, { until: number; readonly failures: number }>()
  private readonly stopPolling: () => void
  /** The shared timer has the async context of whichever type was opened first. */
  private readonly scope = new AsyncResource('gyre')
  /** The functions that cancel the timers that are set. */
  private readonly timers = new Set<() => void>()
  private readonly running = new Set<LongListing>()
  /** The earliest wake time that the polls list while a backlog is being listed. */
  private recentFrom = 1
  private readonly failingSince = new Map<WakeSource, number>()
  private failedAt = -Infinity
  /** The requests for a page that are in flight, oldest first. */
  private readonly requests = new Set<Expiring>()
  /** The polls list all rows until one that has started after this time succeeds. */
  private completeUntil: number | undefined
  /** The latest sweep that has finished. It is large if it has needed more than one page. */
  private sweep = { startedAt: -Infinity, durationMs: 0, isLarge: false }
  private isSweepRequested = false
  /** Whether a sweep must start from the beginning, even if one is in progress. */
  private isSweepOutdated = false
  /** When work was last left in the store. */
  private omittedAt: number | undefined
  /** The entities whose latest write may still arrive in the store, and until when that is expected. */
  private readonly doubts = new Set<string>()
  private doubtedUntil = -Infinity
  private isPolling = false
  /** Whether the next poll became due while the current one was in progress. */
  private isPollOverdue = false
  /** Whether a poll must start without waiting for its time. */
  private isHurried = false
  private isClosed = false

  constructor(deps: WakeSchedulerDeps) {
    this.deps = deps
    this.clock = deps.ring.peers.clock
    deps.ring.on('acquire', ({ slots }) => this.takeOver(slots))
    deps.ring.on('invalidate', ({ slots }) => this.takeOver(slots))
    this.stopPolling = setSharedInterval(this.clock, POLL_MS, () =>
      this.scope.runInAsyncScope(this.tick, this),
    )
  }

  /** Whether the store may contain work that this member has had no memory for. */
  get isIncomplete(): boolean {
    return this.omittedAt !== undefined && this.omittedAt >= this.sweep.startedAt
  }

  /** Reports that work has been left in the store, from where a sweep must fetch it. */
  omitted(): void {
    this.omittedAt = this.clock.now()
  }

  /** Makes the next poll start a sweep, unless one is in progress. */
  sweepSoon(): void {
    this.isSweepRequested = true
  }

  /** Lists all rows that are due without waiting for the next poll, and restarts a sweep in progress. */
  sweepNow(): void {
    this.isSweepOutdated = true
    if (this.isHurried) return
    this.isHurried = true
    // The events of one change of the ring share a poll.
    this.after(0, () => this.scope.runInAsyncScope(this.hurry, this))
  }

  /** Looks for the work of a write whose outcome is unknown. Most polls would not list its row. */
  doubt(key: string): void {
    this.delay(key, 0)
    this.doubtedUntil = this.clock.now() + SWEEP_MS
    if (this.doubts.size < MAX_DELAYS) this.doubts.add(key)
  }

  /** A successful write changes the etag, so no earlier write can arrive any more. */
  written(key: string): void {
    if (this.doubts.size > 0) this.doubts.delete(key)
  }

  /** Wakes an entity with the first poll after `ms`. */
  delay(key: string, ms: number, failures: number = 0): void {
    this.delays.delete(key)
    if (this.delays.size < MAX_DELAYS)
      this.delays.set(key, { until: this.clock.now() + ms, failures })
  }

  /** Cancels the delay and the retry of an entity's wake, because its work has been replaced. */
  forget(key: string): void {
    this.delays.delete(key)
    this.waking.delete(key)
  }

  /** Returns whether the store has failed to list keys since `time`, or is overdue with a listing. */
  hasFailedSince(time: number): boolean {
    const [oldest] = this.requests
    const sentAt = (oldest?.endsAt ?? Infinity) - PAGE_TIMEOUT_MS
    return this.failedAt >= time || this.clock.now() - sentAt > POLL_MS
  }

  close(): void {
    this.isClosed = true
    this.isPollOverdue = this.isHurried = false
    this.stopPolling()
    for (const cancel of this.timers) cancel()
  }

  /** Another owner may have changed any entity of these slots. */
  private takeOver(slots: readonly number[]): void {
    const { memoryTable } = this.deps
    const taken = new Set(slots)
    // A rebalancing acquires slots many times per second, which must not multiply large sweeps.
    const isCheap = !this.sweep.isLarge && !this.running.has('sweep')
    const isUrgent = isCheap || this.completeUntil === undefined
    this.completeUntil = this.clock.now() + TAKEOVER_MS
    for (const [key, delay] of this.delays)
      if (taken.has(this.deps.ring.slotOf(key))) delay.until = 0
    if (!isUrgent) return
    if (memoryTable === undefined) this.sweepNow()
    else memoryTable.whenListable(() => this.sweepNow())
  }

  private async wake(key: string, source: WakeSource): Promise<void> {
    const { waking, delays, deps } = this
    if (waking.has(key)) return
    const failures = delays.get(key)?.failures ?? 0
    delays.delete(key)
    waking.add(key)
    this.inFlight[source]++
    const outcome = await deps.wake(key)
    this.inFlight[source]--
    if (!waking.delete(key) || typeof outcome === 'string') return
    if (isRefusal(outcome)) return this.delay(key, 0, failures)
    // After one failure, which is often only a stale cache, the next poll is late enough.
    this.delay(key, failures && backgroundDelayMs(failures), failures + 1)
    deps.reporter.blocked(key, failures + 1, outcome)
  }

  private tick(): void {
    this.isPollOverdue = this.isPolling
    if (this.isPolling) return
    this.deps.tick()
    void this.poll()
  }

  private hurry(): void {
    if (this.isHurried && !this.isPolling) void this.poll()
  }

  private async poll(): Promise<void> {
    const { ring, mayBeDue } = this.deps
    const until = this.clock.wallMs() + POLL_MS
    this.isHurried = false
    if (ring.owned.length === 0 || (mayBeDue?.(until) === false && this.delays.size === 0))
      return this.failingSince.clear()
    this.isPolling = true
    await this.reportFailure('listed', () => this.wakeDue(until))
    this.isPolling = false
    if (this.isPollOverdue) this.tick()
    else this.hurry()
  }

  /** Reports a fault if the listings of one source keep failing. */
  private async reportFailure(source: WakeSource, listing: () => Promise<void>): Promise<void> {
    const { ring, reporter } = this.deps
    const since = this.failingSince.get(source) ?? this.clock.now()
    try {
      await listing()
      this.failingSince.delete(source)
    } catch (error) {
      this.failedAt = this.clock.now()
      this.failingSince.set(source, since)
      const problem = `the store of the entities "${ring.name}" is failing: ${errorMessage(error)}`
      if (this.failedAt - since >= MIN_OUTAGE_MS)
        reporter.retrying('poll', new GyreError('UNREACHABLE', problem, { cause: error }))
    }
  }

  private async wakeDue(until: number): Promise<void> {
    const { running } = this
    const startedAt = this.clock.now()
    if (startedAt >= this.doubtedUntil) this.doubts.clear()
    const sweeps = !running.has('sweep') && this.isSweepDue(startedAt)
    const hasBacklog = running.has('overdue')
    if (sweeps) this.isSweepOutdated = false
    // If this request fails, the sweep must still be repeated.
    this.isSweepRequested ||= sweeps
    const from = sweeps ? undefined : 1
    const cursor = hasBacklog ? undefined : await this.wakePage('listed', until, from)
    if (hasBacklog || (cursor !== undefined && (await this.respectsRanges()))) {
      if (!hasBacklog) this.recentFrom = Math.max(1, until - OVERDUE_MS)
      if (sweeps) this.startListing('sweep', () => this.wakeSwept())
      await this.wakeRange('listed', until, this.recentFrom)
      this.startListing('overdue', () => this.wakeRange('overdue', this.recentFrom, 1))
    } else {
      await this.wakeLaterPages('listed', until, from, cursor)
      if (sweeps) this.swept(startedAt, cursor !== undefined)
      if (running.size === 0) this.failingSince.clear()
    }
    await this.wakeDelayed(this.ownership())
  }

  /** A custom store may ignore `from`, and would then list all rows for each range. */
  private async respectsRanges(): Promise<boolean> {
    return (await this.list(0, { limit: 1, from: 1 })).keys.length === 0
  }

  private startListing(source: LongListing, listing: () => Promise<void>): void {
    if (this.running.has(source)) return
    this.running.add(source)
    void this.reportFailure(source, listing).then(() => this.running.delete(source))
  }

  private async wakeSwept(): Promise<void> {
    let startedAt = this.clock.now()
    this.isSweepOutdated = false
    let cursor = await this.wakePage('sweep', 1, undefined)
    const isLarge = cursor !== undefined
    while (cursor !== undefined || this.isSweepOutdated) {
      await this.pause(() => this.isFull('sweep') && !this.isSweepOutdated)
      if (this.isSweepOutdated) [startedAt, cursor] = [this.clock.now(), undefined]
      this.isSweepOutdated = false
      cursor = await this.wakePage('sweep', 1, undefined, cursor)
    }
    this.swept(startedAt, isLarge)
  }

  private swept(startedAt: number, isLarge: boolean): void {
    this.sweep = { startedAt, durationMs: this.clock.now() - startedAt, isLarge }
    this.isSweepRequested = false
    if (startedAt >= (this.completeUntil ?? 0)) this.completeUntil = undefined
  }

  private isSweepDue(now: number): boolean {
    if (this.isSweepOutdated || this.isSweepRequested) return true
    if (this.completeUntil !== undefined || this.deps.memoryTable?.needsSweep) return true
    const elapsedMs = now - this.sweep.startedAt
    const isRoutine = elapsedMs >= SWEEP_MS - POLL_MS / 2
    const hasPaused = elapsedMs >= SWEEP_PAUSE_FACTOR * this.sweep.durationMs
    // While memory is short, each sweep loads the records that have been left in the store.
    if (this.isIncomplete) return isRoutine && hasPaused
    return isRoutine || (this.doubts.size > 0 && hasPaused)
  }

  private async wakeRange(source: WakeSource, until: number, from: number): Promise<void> {
    await this.wakeLaterPages(source, until, from, await this.wakePage(source, until, from))
  }

  private async wakeLaterPages(
    source: WakeSource,
    until: number,
    from: number | undefined,
    cursor: string | undefined,
  ): Promise<void> {
    while (cursor !== undefined) {
      await this.pause(() => this.isFull(source))
      cursor = await this.wakePage(source, until, from, cursor)
    }
  }

  /** Wakes the entities of one page, and returns the cursor of the next page. */
  private async wakePage(
    source: WakeSource,
    until: number,
    from: number | undefined,
    cursor?: string,
  ): Promise<string | undefined> {
    const { deps } = this
    const page = await this.list(until, { cursor, limit: PAGE_SIZE, from })
    const isBacklog = source === 'overdue'
    const mustYield = (): boolean => isBacklog && this.mustYield(source)
    const isOwned = this.ownership()
    deps.storeResponded()
    for (const key of page.keys) {
      if (mustYield()) await this.pause(mustYield)
      const isKnown = deps.work.has(key) && !this.doubts.has(key)
      if (!isKnown && !this.isBackingOff(key) && isOwned(key)) void this.wake(key, source)
    }
    return page.cursor
  }

  /** A slot counts even while this member may not act on it, because no later poll may list its keys. */
  private ownership(): (key: string) => boolean {
    const { ring } = this.deps
    let owned: Set<number> | undefined
    return (key) => (owned ??= new Set(ring.owned)).has(ring.slotOf(key))
  }

  /** Waits for the store only until the next poll is due, so that alarms are found in time. */
  private async wakeDelayed(isOwned: (key: string) => boolean): Promise<void> {
    const due = [...this.delays].filter(([, delay]) => delay.until <= this.clock.now())
    for (const [at, [key]] of due.entries()) {
      if (this.isFull('delayed') || (at > 0 && at % PAGE_SIZE === 0)) {
        await this.pause(() => this.isFull('delayed') && !this.isPollOverdue)
        if (this.isFull('delayed')) return
      }
      if (!isOwned(key)) this.delays.delete(key)
      else if (this.delays.has(key)) void this.wake(key, 'delayed')
    }
  }

  /** A listed entity that has not failed need not wait for its turn among the delayed wakes. */
  private isBackingOff(key: string): boolean {
    const delay = this.delays.get(key)
    return delay !== undefined && (delay.failures > 0 || delay.until > this.clock.now())
  }

  /** Wakes that wait for users' code instead of the store do not count. */
  private isFull(source: WakeSource): boolean {
    return Math.min(this.inFlight[source], this.deps.storeOperations()) >= MAX_WAKES
  }

  /** Turns start only while the store has room, so a backlog may use only about half of that room. */
  private mustYield(source: WakeSource): boolean {
    const { table, storeOperations, queuedLanes } = this.deps
    const waiting = Math.min(this.inFlight[source], storeOperations() + queuedLanes())
    if (waiting < MIN_BACKLOG_WAKES) return false
    return waiting >= Math.min(MAX_WAKES, table.spareRequests?.() ?? Infinity)
  }

  /** Pauses at least once, because a store may respond immediately. */
  private async pause(continues: () => boolean): Promise<void> {
    do await new Promise<void>((resolve) => this.after(PAUSE_MS, resolve))
    while (continues())
  }

  private after(ms: number, callback: () => void): void {
    if (this.isClosed) return
    const cancel = this.clock.after(ms, () => {
      this.timers.delete(cancel)
      callback()
    })
    this.timers.add(cancel)
  }

  private async list(until: number, page: KeyPageRequest): Promise<KeyPage> {
    const { table, deadlines } = this.deps
    let wait!: Expiring
    try {
      return await new Promise((resolve, reject) => {
        const expire = (): void => reject(new Error(`no response within ${PAGE_TIMEOUT_MS} ms`))
        wait = { endsAt: this.clock.now() + PAGE_TIMEOUT_MS, position: 0, expire }
        this.requests.add(wait)
        deadlines.add(wait)
        table.due(until, page).then(resolve, reject)
      })
    } finally {
      this.requests.delete(wait)
      deadlines.delete(wait)
    }
  }
}
