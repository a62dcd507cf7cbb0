import type { ClusterRing } from '../../index.js'
import type { EntityTable } from '../stores/entity-store.js'
import { MAX_DELAYS } from './delayed-wakes.js'
import type { DueLister } from './due-lister.js'
import type { WakePoll } from './wake-poll.js'

/** How often all slots are swept. The interval ends between two polls, so that it never exceeds a minute. */
const SWEEP_MS = 59_500
/** How long every poll sweeps acquired slots, because most late commits of a former owner arrive soon. */
const TAKEOVER_MS = 5_000
/** How long a write whose outcome is unknown is expected to arrive. */
const DOUBT_MS = 60_000
/** A sweep that is not routine waits this many times as long as the previous sweep took. */
const PAUSE_FACTOR = 10

type State =
  /** No sweep is in progress. */
  | 'idle'
  /** A pass is listing its slots. */
  | 'listing'
  /** The pass in progress may have passed rows that are needed now, so it stops before its next page. */
  | 'outdated'
  /** The latest pass has failed. It is repeated beside the polls, so that it cannot make them fail. */
  | 'failed'

/** One listing of the waiting rows. */
interface Pass {
  readonly startedAt: number
  /** Whether the pass includes all slots of this member. */
  readonly isComplete: boolean
  /** Undefined unless the table lists by slot. */
  readonly slots: readonly number[] | undefined
}

export interface WakeSweepDeps {
  readonly ring: ClusterRing
  readonly table: EntityTable
  /** `needsSweep` is true if the table has omitted slots that it could not list. */
  readonly memoryTable?: { readonly needsSweep: boolean } | undefined
}

/**
 * Lists the rows that the polls omit. Rows with tasks, messages or retries have the wake time 0. This
 * member learns of such work from its own commits, so it must list them only after a takeover, and
 * routinely for what another process has written.
 *
 *     idle ──► listing ─┬─► idle
 *                 ▲     ├─► outdated ─┐
 *                 │     └─► failed ───┤
 *                 └───────────────────┘
 *
 * A sweep usually fits into one page, which then replaces a poll. A larger sweep continues beside the polls.
 */
export class WakeSweep {
  private readonly deps: WakeSweepDeps
  private readonly lister: DueLister
  private readonly poll: WakePoll
  private state: State = 'idle'
  /** The slots that have been acquired, until a pass that has started after their time succeeds. */
  private readonly acquired = new Map<number, number>()
  /** The latest complete pass that has succeeded. */
  private latest = { startedAt: -Infinity, durationMs: 0 }
  /** Whether the latest pass of any kind has needed more than one page. */
  private wasLarge = false
  private isRequested = false
  /** When slots were last acquired, until a later pass has listed them. */
  private unlistedAt: number | undefined
  /** When work was last left in the store. */
  private omittedAt: number | undefined
  /** The entities whose latest write may still arrive in the store, and until when that is expected. */
  private readonly doubts = new Set<string>()
  private doubtedUntil = -Infinity

  constructor(deps: WakeSweepDeps, lister: DueLister, poll: WakePoll) {
    this.deps = deps
    this.lister = lister
    this.poll = poll
  }

  get isIncomplete(): boolean {
    return this.omittedAt !== undefined && this.omittedAt >= this.latest.startedAt
  }

  get hasUnlistedSlots(): boolean {
    return this.unlistedAt !== undefined
  }

  omitted(): void {
    this.omittedAt = this.now()
  }

  /** Makes the next pass a complete one, which starts with the next poll. */
  request(): void {
    this.isRequested = true
  }

  /** Makes a pass in progress start again. */
  restart(): void {
    if (this.state !== 'listing') return
    this.state = 'outdated'
    this.poll.revisit()
  }

  /** Adds slots to the next passes, and returns whether a pass should start immediately. */
  takeOver(slots: readonly number[]): boolean {
    // A rebalancing acquires slots many times per second, which must not multiply large sweeps.
    const isUrgent = this.acquired.size === 0 || !this.wasLarge
    const until = (this.unlistedAt = this.now()) + TAKEOVER_MS
    for (const slot of slots) this.acquired.set(slot, until)
    return isUrgent
  }

  doubt(key: string): void {
    this.doubtedUntil = this.now() + DOUBT_MS
    if (this.doubts.size < MAX_DELAYS) this.doubts.add(key)
  }

  isDoubted(key: string): boolean {
    return this.doubts.has(key)
  }

  confirm(key: string): void {
    if (this.doubts.size > 0) this.doubts.delete(key)
  }

  /** Starts a sweep if one is due. Resolves with true if it has listed all rows up to `until`. */
  async runOnce(until: number): Promise<boolean> {
    if (this.now() >= this.doubtedUntil) this.doubts.clear()
    if (this.state !== 'idle' || (this.acquired.size === 0 && !this.needsAllSlots())) return false
    if (this.poll.isListingBacklog || (this.wasLarge && !this.lister.ignoresFrom)) {
      this.listBesidePolls()
      return false
    }
    return this.listInsteadOfPoll(until)
  }

  /** Repeats a sweep that has failed. Call this method once the store has responded again. */
  retry(): void {
    if (this.state === 'failed') this.listBesidePolls()
  }

  /** Resolves with false if the sweep has turned out to be large, and continues beside the polls. */
  private async listInsteadOfPoll(until: number): Promise<boolean> {
    const { lister } = this
    const pass = this.begin()
    // The slots restrict only the waiting rows.
    const range = { until, slots: pass.slots }
    try {
      const cursor = await lister.wakePage('poll', range)
      if (cursor !== undefined) await lister.testFrom()
      this.wasLarge = cursor !== undefined
      if (this.wasLarge && !lister.ignoresFrom) {
        this.abandon(pass)
        this.listBesidePolls()
        return false
      }
      await lister.wakeLaterPages('poll', range, cursor)
    } catch (error) {
      this.fail(pass)
      throw error
    }
    this.finish(pass)
    return true
  }

  private listBesidePolls(): void {
    void this.lister.attempt('sweep', async () => {
      while (!(await this.listWaitingRows()));
    })
  }

  /** Resolves with false if the pass has become outdated. */
  private async listWaitingRows(): Promise<boolean> {
    const { lister } = this
    const pass = this.begin()
    const range = { until: 1, slots: pass.slots }
    const isOutdated = (): boolean => this.state === 'outdated'
    this.poll.revisit()
    try {
      const cursor = await lister.wakePage('sweep', range)
      this.wasLarge = cursor !== undefined
      await lister.wakeLaterPages('sweep', range, cursor, isOutdated)
    } catch (error) {
      this.fail(pass)
      throw error
    }
    if (isOutdated()) this.abandon(pass)
    else this.finish(pass)
    return this.state === 'idle'
  }

  private needsAllSlots(): boolean {
    if (this.isRequested || this.deps.memoryTable?.needsSweep) return true
    const elapsedMs = this.now() - this.latest.startedAt
    const isRoutine = elapsedMs >= SWEEP_MS
    const hasPaused = elapsedMs >= PAUSE_FACTOR * this.latest.durationMs
    // While memory is short, each sweep loads the records that have been left in the store.
    if (this.isIncomplete) return isRoutine && hasPaused
    return isRoutine || (this.doubts.size > 0 && hasPaused)
  }

  private begin(): Pass {
    const { ring, table } = this.deps
    const isComplete = !table.listsBySlot || this.needsAllSlots()
    const isIncluded = (slot: number): boolean => isComplete || this.acquired.has(slot)
    const slots = table.listsBySlot ? ring.owned.filter(isIncluded) : undefined
    this.state = 'listing'
    this.isRequested = false
    return { startedAt: this.now(), isComplete, slots }
  }

  private finish({ startedAt, isComplete }: Pass): void {
    for (const [slot, until] of this.acquired) if (until <= startedAt) this.acquired.delete(slot)
    if (startedAt > (this.unlistedAt ?? 0) && !this.deps.memoryTable?.needsSweep)
      this.unlistedAt = undefined
    if (isComplete) this.latest = { startedAt, durationMs: this.now() - startedAt }
    // A request that has arrived during the pass matters only if work is still missing.
    if (isComplete && this.state === 'listing') this.isRequested &&= this.isIncomplete
    this.state = 'idle'
  }

  /** The next pass must include the same slots. */
  private abandon({ isComplete }: Pass): void {
    this.isRequested ||= isComplete
  }

  private fail(pass: Pass): void {
    this.state = 'failed'
    this.abandon(pass)
    this.poll.revisit()
  }

  private now(): number {
    return this.deps.ring.peers.clock.now()
  }
}
