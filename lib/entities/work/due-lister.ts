import { GyreError, errorMessage } from '../../base/error.js'
import type { ClusterRing, PeerClock } from '../../index.js'
import type { Deadlines, Expiring } from '../calls/deadlines.js'
import type { TurnReporter } from '../reports/turn-reporter.js'
import type { EntityTable, KeyPage, KeyPageRequest } from '../stores/entity-store.js'
import { type DelayedWakes, ownershipIn } from './delayed-wakes.js'
import type { WakePacer, WakeSource } from './wake-pacer.js'

const PAGE_SIZE = 512
const PAGE_TIMEOUT_MS = 10_000
/** A store that takes longer for a page is treated as failing. */
const SLOW_PAGE_MS = 1_000
/** How long listings must fail before a fault is reported, because a failover is not a fault. */
const MIN_OUTAGE_MS = 5_000

/** Selects the rows of a listing by their wake times, which include both bounds. */
export interface DueRange extends Pick<KeyPageRequest, 'from' | 'slots'> {
  readonly until: number
}

export interface DueListerDeps {
  readonly ring: ClusterRing
  readonly table: EntityTable
  readonly deadlines: Deadlines
  readonly reporter: TurnReporter
  readonly storeResponded: () => void
}

/** Lists due rows in pages, wakes those of this member, and reports a store that keeps failing. */
export class DueLister {
  /** Whether the store was found to ignore `from`, as a custom store may. Every listing is then complete. */
  ignoresFrom = false
  private readonly deps: DueListerDeps
  private readonly clock: PeerClock
  private readonly pacer: WakePacer
  private readonly wakes: DelayedWakes
  private readonly isKnown: (key: string) => boolean
  /** The requests for a page that are in flight, oldest first. */
  private readonly requests = new Set<Expiring>()
  private readonly failingSince = new Map<WakeSource, number>()
  private failedAt = -Infinity

  /** `isKnown` returns true for an entity that needs no wake, because all its work has workers. */
  constructor(
    deps: DueListerDeps,
    pacer: WakePacer,
    wakes: DelayedWakes,
    isKnown: (key: string) => boolean,
  ) {
    this.deps = deps
    this.clock = deps.ring.peers.clock
    this.pacer = pacer
    this.wakes = wakes
    this.isKnown = isKnown
  }

  /** Wakes the entities of one page, and returns the cursor of the next page. */
  async wakePage(
    source: WakeSource,
    range: DueRange,
    cursor?: string,
  ): Promise<string | undefined> {
    const { deps, pacer, wakes } = this
    const { until, ...bounds } = range
    const page = await this.list(until, { cursor, limit: PAGE_SIZE, ...bounds })
    const mustYield = (): boolean => pacer.mustYield(source)
    const isOwned = ownershipIn(deps.ring)
    deps.storeResponded()
    for (const key of page.keys) {
      if (mustYield()) await pacer.pause(mustYield)
      const isNeeded = !this.isKnown(key) && !wakes.isBackingOff(key)
      if (isNeeded && isOwned(key)) void wakes.wake(key, source)
    }
    return page.cursor
  }

  /** Wakes the entities of all pages that follow the first, unless `stops` returns true before a page. */
  async wakeLaterPages(
    source: WakeSource,
    range: DueRange,
    cursor: string | undefined,
    stops: () => boolean = () => false,
  ): Promise<void> {
    while (cursor !== undefined) {
      await this.pacer.pause(() => this.pacer.isFull(source) && !stops())
      cursor = stops() ? undefined : await this.wakePage(source, range, cursor)
    }
  }

  async wakeAll(source: WakeSource, range: DueRange): Promise<void> {
    await this.wakeLaterPages(source, range, await this.wakePage(source, range))
  }

  /** Updates `ignoresFrom` with a listing of an empty range. */
  async testFrom(): Promise<void> {
    this.ignoresFrom = (await this.list(0, { limit: 1, from: 1 })).keys.length > 0
  }

  /** Reports a fault if the listings of one source keep failing. Never rejects. */
  async attempt(source: WakeSource, listing: () => Promise<void>): Promise<void> {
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

  /** Must be called while nothing is listed, because a later failure then belongs to a new outage. */
  forgetFailures(): void {
    this.failingSince.clear()
  }

  /** Returns whether the store has failed to list keys since `time`, or is overdue with a listing. */
  hasFailedSince(time: number): boolean {
    const [oldest] = this.requests
    const sentAt = (oldest?.endsAt ?? Infinity) - PAGE_TIMEOUT_MS
    return this.failedAt >= time || this.clock.now() - sentAt > SLOW_PAGE_MS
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
