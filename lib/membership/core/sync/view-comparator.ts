import { rumourBudget } from '../gossip/rumour-queue.js'
import type { EngineOptions } from '../options/protocol-options.js'
import { NO_MEMBER, type MemberIndex } from '../view/member-directory.js'
import type { ViewHash } from '../view/view-hash.js'

const NEVER = -1
/**
 * Number of distinct hash mismatches to remember. A small number is enough, because if the cluster
 * has more distinct membership lists than this, peers rarely agree with us. That lack of agreement
 * triggers a sync anyway.
 */
const MAX_PAIRS = 8
/** A process that is short of CPU time waits for this many delayed gossip rounds before a sync. */
const BACKOFFS_PER_SYNC = 4
/** How long a mismatch is still reported after it was last observed, in milliseconds. */
const DIFFERENCE_TTL_MS = 60_000

/**
 * The properties of this member's own membership list that are needed to compare it with a peer's
 * list.
 */
interface OwnView {
  readonly liveCount: number
  readonly view: Pick<ViewHash, 'low'>
}

/** Describes a peer whose membership list differs from ours, although neither list is changing. */
export interface Difference {
  readonly member: MemberIndex
  /** When this mismatch was first observed. */
  readonly since: number
  /** When this mismatch was last observed. */
  readonly until: number
}

/**
 * Decides when to sync by comparing the membership hashes in incoming packets with our own. If a
 * mismatch outlasts the time that gossip needs to spread an update, an update must have been lost.
 * A sync is triggered if either of these conditions holds for that long:
 * - No peer has the same hash as ours.
 * - The same pair of different hashes keeps recurring. This condition detects groups of members
 *   that agree internally but not with each other.
 */
export class ViewComparator {
  /** When the current run of mismatches started, or `NEVER` if the last peer agreed with us. */
  private unequalSince = NEVER
  private syncNotBefore = 0
  /**
   * Recent mismatches, each stored as a combination of the peer's hash and our hash at the time.
   */
  private readonly pairs = new Int32Array(MAX_PAIRS)
  /** When each mismatch in `pairs` was first observed. */
  private readonly firstSeenAt = new Float64Array(MAX_PAIRS)
  /** Index of the entry in `pairs` that is overwritten next. */
  private oldest = 0
  private readonly options: EngineOptions
  /** True once we have compared our hash with at least one peer's. */
  private compared = false
  /**
   * The most recent mismatch: the peer, when it was first and last observed, and our own hash at
   * the time.
   */
  private readonly last = { peer: NO_MEMBER, since: 0, until: 0, own: 0 }

  constructor(options: EngineOptions) {
    this.options = options
  }

  /** True if the peer that we last heard from has the same membership list as this member. */
  get agreed(): boolean {
    return this.compared && this.unequalSince === NEVER
  }

  /**
   * Returns the last mismatch with a peer, provided that the mismatch is recent and our membership
   * list has not changed since. Otherwise returns undefined. Brief mismatches are normal while
   * updates spread, but a lasting mismatch means that syncs are failing to reconcile the lists.
   */
  difference(now: number, { view }: Pick<OwnView, 'view'>): Difference | undefined {
    const { peer, since, until, own } = this.last
    const counts = peer !== NO_MEMBER && own === view.low && now <= until + DIFFERENCE_TTL_MS
    return counts ? { member: peer, since, until } : undefined
  }

  /**
   * Records a comparison with a peer, and returns true if we should sync with that peer now. `pair`
   * is 0 if the two hashes are equal, and otherwise a combination of both. `backoffMs` is the
   * current `GossipScheduler.backoffMs`.
   */
  observe(
    now: number,
    pair: number,
    cluster: OwnView,
    peer: MemberIndex,
    backoffMs: number = 0,
  ): boolean {
    const { last } = this
    this.compared = true
    if (pair === 0) {
      if (last.peer === peer) last.peer = NO_MEMBER
      if (this.unequalSince !== NEVER) this.unequalSince = NEVER
      return false
    }
    if (this.unequalSince === NEVER) this.unequalSince = now
    const met = this.firstSeen(now, pair)
    last.peer = peer
    last.since = met
    last.until = now
    last.own = cluster.view.low
    const since = Math.min(this.unequalSince, met)
    const extraMs = BACKOFFS_PER_SYNC * backoffMs
    if (now < this.syncNotBefore + extraMs) return false
    if (now - since < this.rumourLifeMs(cluster.liveCount) + extraMs) return false
    this.syncNotBefore = now + 2 * this.options.periodMs
    return true
  }

  private firstSeen(now: number, pair: number): number {
    const known = this.pairs.indexOf(pair)
    if (known >= 0) return this.firstSeenAt[known]
    this.pairs[this.oldest] = pair
    this.firstSeenAt[this.oldest] = now
    this.oldest = (this.oldest + 1) % MAX_PAIRS
    return now
  }

  /**
   * Returns how long a member keeps retransmitting an update, plus a margin of two gossip rounds.
   */
  private rumourLifeMs(liveMembers: number): number {
    const { rumourBudget: formula, fanout, gossipIntervalMs } = this.options
    return (
      gossipIntervalMs * (2 + Math.ceil(rumourBudget(formula, liveMembers) / Math.max(1, fanout)))
    )
  }
}
