import * as codec from '../../wire/index.js'
import { CoalescingTimer, type Runtime } from '../../runtime/index.js'
import type { Facts, SharedStateStore } from '../../state/index.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'

/**
 * The mean interval at which the hash of all shared state is compared with a random peer's hash.
 */
const STATE_HASH_MS = 10_000
/**
 * The mean interval between hash comparisons while the shared state is changing. The interval is
 * shorter because updates are more likely to be missed then.
 */
const BUSY_HASH_MS = 2_000
/** An update that is still spreading normally arrives within this time. */
const SPREAD_MS = 1_000
/** The delay between fetching two pages of shared state. */
const PAGE_MS = 100
const PAGE_BYTES = 65_536
/** The longest time for which a new member waits for the shared state before it is ready. */
const FIRST_FETCH_TIMEOUT_MS = 5_000
/** The internal topic on which pages of shared state are requested. */
const STATE_TOPIC = 'state'

interface SharedStateSyncDeps {
  readonly runtime: Runtime
  readonly roster: MemberRoster
  readonly messenger: Messenger
  readonly states: SharedStateStore
  /** Merges state updates from a peer, and returns whether they contained anything new. */
  readonly learn: (facts: Facts, from: string, passOn: boolean) => boolean
}

/**
 * Performs anti-entropy for shared state. It compares hashes with random peers to detect missed
 * updates, and fetches those updates page by page.
 *
 * Gossip can reach nobody during an outage, so that a single member is ahead or behind. One
 * comparison by that member must then be enough, because few other comparisons involve it:
 *
 *     hash differs ─► the peer requests a page, and sends its versions ─► either side fetches what it lacks
 */
export class SharedStateSync {
  private readonly deps: SharedStateSyncDeps
  /**
   * The known gaps in the local copy of the shared state. Each key is the member that owns the
   * incomplete state, and each value is a peer that has the missing updates.
   */
  private readonly gaps = new Map<string, string>()
  /** The time at which this member last received a change to another member's shared state. */
  private changedAt = -Infinity
  /** Whether the hashes differed in the last comparison. */
  private different = false
  /** A peer whose state has differed, unless an update has arrived since then. */
  private unexplained: string | undefined
  /** The receiver of the latest hash, until its request has arrived. */
  private comparedWith: string | undefined
  private readonly jobs: Readonly<Record<'page' | 'hash' | 'fetch' | 'confirm', CoalescingTimer>>
  /** The peer from which to fetch the next page, if any. */
  private fetchFrom: string | undefined
  /** Whether a request to fill a gap is in flight. */
  private filling = false
  /** Until this time, the first full fetch is awaited. */
  private loadsUntil = -Infinity

  constructor(deps: SharedStateSyncDeps) {
    this.deps = deps
    const { runtime, messenger } = deps
    this.jobs = {
      page: new CoalescingTimer(runtime, () => this.fillGap()),
      hash: new CoalescingTimer(runtime, () => this.sendHash()),
      fetch: new CoalescingTimer(runtime, () => this.fetchNext()),
      confirm: new CoalescingTimer(runtime, () => this.fetchUnexplained()),
    }
    messenger.handlers.addInternal(STATE_TOPIC, (page, from) => this.handlePageRequest(page, from))
  }

  start(): void {
    this.jobs.hash.schedule(BUSY_HASH_MS)
    // Hash comparisons would eventually fetch the state as well, but a new member should not have
    // to wait for them.
    for (const to of this.deps.roster.sample(1)) {
      this.loadsUntil = this.deps.runtime.now() + FIRST_FETCH_TIMEOUT_MS
      this.fetchFirst(to)
    }
  }

  /** Whether this member has just joined, and may still lack values that its peers have. */
  get isLoading(): boolean {
    return this.deps.runtime.now() < this.loadsUntil && this.deps.roster.live().length > 1
  }

  stop(): void {
    for (const job of Object.values(this.jobs)) job.stop()
  }

  /**
   * Records that another member's state has changed. Hashes are then compared more frequently for a
   * while.
   */
  changed(): void {
    this.changedAt = this.deps.runtime.now()
    this.unexplained = undefined
  }

  /**
   * Schedules a fetch because the peer `from` has updates to `owner`'s state that are missing here.
   */
  lacks(owner: string, from: string): void {
    this.gaps.set(owner, from)
    this.wake()
  }

  /** Stops fetching the state of a member that has been forgotten. */
  forget(id: string): void {
    this.gaps.delete(id)
  }

  private wake(): void {
    if (this.gaps.size > 0 && !this.filling) this.jobs.page.schedule(PAGE_MS)
  }

  private handlePageRequest(page: Uint8Array, from: string): Uint8Array {
    const { facts: digest, all } = codec.decodeFactsPage(page)
    if (all) this.compareVersions(digest, from)
    // Omit the state of departed members. A new member does not know them, so it would discard
    // their state and request it again forever.
    const others = (owner: string): boolean => all && this.deps.roster.isLive(owner)
    const facts = this.deps.states.missing(digest, others, PAGE_BYTES)
    return codec.encodeFactsPage({ facts, all })
  }

  /** Looks for missed updates in the versions that a peer has sent with its request. */
  private compareVersions(digest: readonly Facts[], from: string): void {
    const { roster, states } = this.deps
    const isAhead = ({ owner, run, upto }: Facts): boolean => {
      const known = states.known(owner)
      if (run === known.run) return upto > known.upto
      return run > known.run && upto + known.upto > 0
    }
    if (digest.some((one) => one.owner === from && isAhead(one))) this.lacks(from, from)
    // Each hash causes at most one fetch in return, so that two members cannot keep each other busy.
    if (from !== this.comparedWith) return
    this.comparedWith = undefined
    if (digest.some((one) => roster.isLive(one.owner) && isAhead(one)))
      this.fetchUnlessUpdated(from)
  }

  /** Fetches one page of missing shared state from a peer that is known to have it. */
  private async fillGap(): Promise<void> {
    // The map may be empty if the member was forgotten after this job was scheduled.
    const [[, to] = ['', '']] = this.gaps
    this.filling = true
    const asked = [...this.gaps].filter(([, from]) => from === to).map(([of]) => of)
    const digest = asked.map((of) => this.deps.states.known(of))
    await this.page(to, digest, false)
    const filled = digest.filter((before) => {
      const { run, upto } = this.deps.states.known(before.owner)
      return run !== before.run || upto !== before.upto
    })
    // If nothing new arrived, the peer has no more updates or is gone. Gossip or a hash comparison
    // will reveal another source.
    for (const { owner } of filled.length > 0 ? filled : digest) this.gaps.delete(owner)
    this.filling = false
    this.wake()
  }

  /** Fetches one page of state, and returns whether it contained anything new, or undefined after a failure. */
  private async page(
    to: string,
    facts: readonly Facts[],
    all: boolean,
  ): Promise<boolean | undefined> {
    const { messenger } = this.deps
    const asked = messenger.callInternal(to, STATE_TOPIC, codec.encodeFactsPage({ facts, all }))
    const page = await asked.then(codec.decodeFactsPage, () => undefined)
    if (page === undefined) return undefined
    if (page.facts.length > 0) messenger.counters.statePages++
    // Do not gossip the result of a full fetch (`all`), because most members already have that
    // state. The peer's own state is the exception, because its gossip may have reached nobody.
    return page.facts.filter((one) => this.deps.learn(one, to, !all || one.owner === to)).length > 0
  }

  private sendHash(): void {
    if (!this.deps.states.empty) {
      const [stateLow, stateHigh] = this.hash()
      const { messenger, roster } = this.deps
      for (const to of roster.sample(1)) {
        this.comparedWith = to
        messenger.post(to, codec.encodeUserPacket({ stateLow, stateHigh }))
      }
    }
    const part = 0.5 + (this.deps.runtime.random() >>> 0) / 2 ** 32
    const isBusy = this.deps.runtime.now() - this.changedAt < STATE_HASH_MS
    this.jobs.hash.schedule((isBusy ? BUSY_HASH_MS : STATE_HASH_MS) * part)
  }

  private hash(): [low: number, high: number] {
    const owners = this.deps.roster.live().map(({ id }) => id)
    return [this.deps.states.hash(owners, 1), this.deps.states.hash(owners, 2)]
  }

  /**
   * Compares a peer's hash of all shared state with the local hash. A single mismatch may be an
   * update that is still spreading, so the state is fetched after two mismatches in a row, or if no
   * update arrives.
   */
  compare(from: string, low: number, high: number): void {
    const [ownLow, ownHigh] = this.hash()
    const different = low !== ownLow || high !== ownHigh
    if (different && this.different) this.fetchFirst(from)
    else if (different) this.fetchUnlessUpdated(from)
    this.different = different
  }

  private fetchUnlessUpdated(from: string): void {
    // After a recent update, it is probably the peer that is behind.
    if (this.deps.runtime.now() - this.changedAt < SPREAD_MS) return
    this.unexplained = from
    this.jobs.confirm.schedule(SPREAD_MS)
  }

  private fetchUnexplained(): void {
    if (this.unexplained !== undefined) this.fetchFirst(this.unexplained)
  }

  private fetchFirst(from: string): void {
    this.fetchFrom ??= from
    this.jobs.fetch.schedule(0)
  }

  private async fetchNext(): Promise<void> {
    const from = this.fetchFrom as string
    this.fetchFrom = undefined
    await this.fetch(from)
  }

  /**
   * Fetches the next page of shared state that the peer has and this member lacks. Schedules
   * another fetch if the page contained anything new. A new member also retries a failed fetch.
   */
  private async fetch(from: string): Promise<void> {
    const hasNews = await this.page(from, this.deps.states.digest(), true)
    let next = hasNews ? from : undefined
    if (hasNews === undefined && this.isLoading) [next] = this.deps.roster.sample(1)
    if (next !== undefined) {
      this.fetchFrom ??= next
      this.jobs.fetch.schedule(PAGE_MS)
    } else this.loadsUntil = -Infinity
    this.wake()
  }
}
