import { rumourBudget } from '../gossip/rumour-queue.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import { NO_MEMBER, type MemberIndex } from '../view/directory.js'
import type { ViewHash } from '../view/view-hash.js'

const NEVER = -1
/** Pairs of views that are remembered: a cluster that has more parts than this hardly ever agrees. */
const MAX_PAIRS = 8
/** A difference of views counts for so long after the last meeting with the peer, in milliseconds. */
const DIFFERENCE_TTL_MS = 60_000

/** Our own side of a comparison. */
interface OwnView {
  readonly liveCount: number
  readonly view: Pick<ViewHash, 'low'>
}

/** A peer whose view differs from ours, though neither changes any more. */
export interface Difference {
  readonly member: MemberIndex
  /** Time since which the two views have met, unchanged. */
  readonly since: number
  /** Time at which they met last. */
  readonly until: number
}

/**
 * Compares the view hashes that peers send with ours; equal hashes mean equal views. Views that differ
 * for longer than a rumour takes to spread have lost one, and are repaired by a sync. That is so when,
 * for that long,
 * - no peer has agreed with us, or
 * - the same two views, a peer's and ours, have kept meeting: only this rule finds parts of a cluster
 *   that each agree among themselves.
 */
export class ViewComparator {
  /** Time since which no peer has agreed with us; NEVER while the last one did. */
  private unequalSince = NEVER
  private syncNotBefore = 0
  /** Views that have differed from ours, each with ours at the time: their hashes, mixed. */
  private readonly pairs = new Int32Array(MAX_PAIRS)
  /** Time at which each pair met first. */
  private readonly firstSeenAt = new Float64Array(MAX_PAIRS)
  /** The pair that makes room for the next new one. */
  private oldest = 0
  private readonly options: ProtocolOptions
  /** Whether a peer has told us its view. */
  private compared = false
  /** The last peer with another view, the times at which that met ours first and last, and our view then. */
  private readonly last = { peer: NO_MEMBER, since: 0, until: 0, own: 0 }

  constructor(options: ProtocolOptions) {
    this.options = options
  }

  /** Whether the last peer that we heard from has the same view as we do. */
  get agreed(): boolean {
    return this.compared && this.unequalSince === NEVER
  }

  /**
   * The last difference with a peer, if it was late and our view is still the same. News that is on its way
   * makes short ones; one that lasts is not mended by syncs. Undefined: there is none.
   */
  difference(now: number, { view }: Pick<OwnView, 'view'>): Difference | undefined {
    const { peer: member, since, until, own } = this.last
    const counts = member !== NO_MEMBER && own === view.low && now <= until + DIFFERENCE_TTL_MS
    return counts ? { member, since, until } : undefined
  }

  /**
   * Takes in a comparison with a peer: `pair` is 0 if the two view hashes are equal, else a mix of
   * both. Returns whether to sync with this peer now.
   */
  observe(now: number, pair: number, cluster: OwnView, peer: MemberIndex): boolean {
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
    if (now < this.syncNotBefore) return false
    if (now - since < this.rumourLifeMs(cluster.liveCount)) return false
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

  /** Time for which the source of a rumour keeps sending it, plus two rounds of gossip. */
  private rumourLifeMs(liveMembers: number): number {
    const { rumourBudget: formula, fanout, gossipIntervalMs } = this.options
    return (
      gossipIntervalMs * (2 + Math.ceil(rumourBudget(formula, liveMembers) / Math.max(1, fanout)))
    )
  }
}
