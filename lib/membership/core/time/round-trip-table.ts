import type { AdaptiveTimeout, EngineOptions } from '../options/protocol-options.js'
import { NO_MEMBER, type MemberIndex } from '../view/member-directory.js'

/** A longer round trip is attributed to a pause rather than to distance, and is ignored. */
export const MAX_ROUND_TRIP_MS = 1_000
/**
 * A member is near if its round-trip time is at most `relayBudgetMs` divided by this number. The
 * configured timeouts leave enough room for such a round trip.
 */
const NEAR_DIVISOR = 5
/** An estimate exceeds the shorter of the last two round trips by at most this factor. */
const MAX_JITTER = 1.5
/** A round trip that exceeds the previous one by more than this factor is measured again. */
const SURPRISE = 2
/** Number of recent measurements from which the estimate for unmeasured members is taken. */
const RECENT = 16
/**
 * The estimate for unmeasured members ignores the slowest of the recently measured members, up to
 * this share. A few slow peers say nothing about the other members.
 */
const OUTLIER_SHARE = 0.25
/** Scratch space for sorting the recent estimates. All tables in the process share it. */
const sorted = new Int32Array(RECENT)

/** The minimum length of each timeout, in round trips. */
const ROUND_TRIPS: Readonly<Record<AdaptiveTimeout, number>> = {
  probeTimeoutMs: 1.5,
  // An indirect ping and a TCP ping each take two round trips.
  relayBudgetMs: 2.5,
  // The accusation must reach the suspect, and the refutation must return.
  evidenceMult: 1.25,
  // The accusation and the refutation may each need several hops of gossip.
  suspicionMult: 4,
  unheardMult: 4,
}

interface Peer {
  /** The latest round trip, and the time at which it ended. */
  lastMs: number
  at: number
  estimateMs: number
  /** False if the estimate rests on a single round trip. */
  isConfirmed: boolean
}

/**
 * Estimates the round-trip time to each distant member, and lengthens timeouts accordingly. The
 * estimate for a near member is 0, and the table is empty while all members are near.
 *
 * A paused process also responds late, but it responds quickly once it has resumed. An unexpectedly
 * long round trip is therefore measured again immediately, and the shorter of the two results
 * limits the estimate.
 */
export class RoundTripTable {
  /** The member that should be pinged to measure its round-trip time, or `NO_MEMBER`. */
  doubted: MemberIndex = NO_MEMBER
  /** The highest confirmed estimate among the recently measured members. */
  farthestMs = 0
  /**
   * True if the latest measurement has found a member to be near that was taken for distant. The
   * other estimates may then also date from a period of overload that has ended.
   */
  isRecovering = false
  private hasMeasured = false
  /** Created when the first distant member is found, and discarded with the last one. */
  private known: { peers: Map<MemberIndex, Peer>; distant: Set<MemberIndex> } | undefined
  /** The most recently measured members. One that has no entry in `known` was near. */
  private readonly recent: MemberIndex[] = Array<MemberIndex>(RECENT).fill(NO_MEMBER)
  /** The estimate for a member that has not been measured. */
  private assumedMs = 0
  private next = 0
  private readonly nearMs: number
  private readonly options: EngineOptions

  constructor(options: EngineOptions) {
    this.options = options
    this.nearMs = options.adaptiveTimeout ? Math.ceil(options.relayBudgetMs / NEAR_DIVISOR) : -1
  }

  /**
   * Returns the estimated round-trip time to a member in whole milliseconds. A member that has not
   * been measured is assumed to be as distant as the recently measured members, apart from outliers.
   * For `NO_MEMBER`, the result is `farthestMs`.
   */
  of(member: MemberIndex): number {
    if (this.known === undefined || member === NO_MEMBER) return this.farthestMs
    const peer = this.known.peers.get(member)
    if (peer !== undefined) return peer.estimateMs
    return this.recent.includes(member) ? 0 : this.assumedMs
  }

  isDistant(member: MemberIndex): boolean {
    return this.known?.distant.has(member) === true
  }

  /**
   * Returns how much longer than `configuredMs` a timeout must be for the given round-trip time.
   * The result is 0 if the user has set the timeout's option explicitly.
   */
  extraMs(option: AdaptiveTimeout, configuredMs: number, roundTripMs: number): number {
    if (roundTripMs === 0 || this.options.fixedTimeouts?.includes(option)) return 0
    return Math.max(0, Math.ceil(ROUND_TRIPS[option] * roundTripMs - configuredMs))
  }

  /** Records a response from a member to a request that was sent at `sentAt`. */
  record(now: number, member: MemberIndex, sentAt: number): void {
    const ms = Math.ceil(now - sentAt)
    if (this.nearMs < 0 || ms > MAX_ROUND_TRIP_MS) return
    // The first measurement is all that a new process knows about its network, so it applies to
    // other members without confirmation.
    const isFirst = !this.hasMeasured
    this.hasMeasured = true
    if (this.known === undefined && ms <= this.nearMs) return this.remember(member)
    const { peers, distant } = (this.known ??= { peers: new Map(), distant: new Set() })
    const assumedMs = this.of(member)
    let peer = peers.get(member)
    // A single pause delays the responses to all requests that were sent before it ended.
    if (peer !== undefined && sentAt < peer.at) return
    const previousMs = peer?.lastMs ?? ms
    if (ms > this.nearMs && (peer === undefined || ms > SURPRISE * previousMs))
      this.doubted = member
    if (peer === undefined) {
      peer = { lastMs: ms, at: now, estimateMs: 0, isConfirmed: isFirst }
      peers.set(member, peer)
    } else peer.isConfirmed = true
    const shorterMs = Math.min(ms, previousMs)
    const estimateMs = Math.min(Math.max(ms, previousMs), Math.ceil(MAX_JITTER * shorterMs))
    peer.lastMs = ms
    peer.at = now
    peer.estimateMs = shorterMs > this.nearMs ? estimateMs : 0
    this.isRecovering = assumedMs > 0 && ms <= this.nearMs
    if (peer.estimateMs > 0) distant.add(member)
    else distant.delete(member)
    this.remember(member)
    this.update()
    this.recheck()
  }

  forget(member: MemberIndex): void {
    if (this.doubted === member) this.doubted = NO_MEMBER
    const { recent } = this
    for (let i = 0; i < RECENT; i++) if (recent[i] === member) recent[i] = NO_MEMBER
    if (this.known === undefined) return
    this.known.peers.delete(member)
    this.known.distant.delete(member)
    this.update()
  }

  private remember(member: MemberIndex): void {
    this.recent[this.next] = member
    this.next = (this.next + 1) % RECENT
  }

  private update(): void {
    const { recent } = this
    const { peers, distant } = this.known as NonNullable<typeof this.known>
    if (distant.size === 0) this.known = undefined
    let measured = 0
    sorted.fill(0)
    for (let i = 0; i < RECENT; i++) {
      if (recent[i] === NO_MEMBER || recent.indexOf(recent[i]) < i) continue
      const peer = peers.get(recent[i])
      sorted[measured++] = peer?.isConfirmed ? peer.estimateMs : 0
    }
    sorted.sort()
    this.farthestMs = sorted[RECENT - 1]
    this.assumedMs = sorted[RECENT - 1 - Math.floor(OUTLIER_SHARE * measured)]
  }

  /**
   * Doubts the distant members in turn while all recent measurements are near, or while each one
   * disproves an estimate. An estimate from a period of overload would otherwise last until the
   * member's next probe.
   */
  private recheck(): void {
    if (this.known === undefined || this.doubted !== NO_MEMBER) return
    if (this.farthestMs > 0 && !this.isRecovering) return
    const { distant } = this.known
    const [member] = distant
    distant.delete(member)
    distant.add(member)
    this.doubted = member
  }
}
