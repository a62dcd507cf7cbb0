import type { OwnershipOptions } from '../model/voters.js'
import type { ClaimSync } from '../claims/claim-sync.js'
import type { RingView, StateGuard } from '../model/host.js'

/** How long a member's reply counts towards the quorum, in gossip intervals. */
const FRESH_INTERVALS = 10
/**
 * The extra delay before a takeover if the quorum was slow to reply, in gossip intervals. A slow
 * quorum suggests that a partition has just healed, so members that still appear dead need time to
 * show that they are alive.
 */
const HEAL_INTERVALS = 50
/** How long a takeover stays allowed after it has been approved, in gossip intervals. */
const PERMIT_INTERVALS = 50

/** The key of the takeover of the slots that have no owner. No member has this id. */
const NOBODY = ''

/** A takeover of the slots of one dead member. */
interface Takeover {
  readonly requestedAt: number
  allowedAt: number
  isAllowed: boolean
}

/**
 * Implements the `minorityWaitMs` option. A dead member's slots are taken over only after at least
 * half of the ring's members have replied, or after the wait has expired. The member list alone
 * cannot show that this member is in the majority. An isolated member detects failures one at a
 * time, so most of its peers still look alive when it declares the first one dead.
 *
 * A ring with live objects waits by default, because their healthy owner discards them after any
 * takeover, even if that owner wins the conflict.
 */
export class TakeoverQuorum {
  private readonly id: string
  private readonly view: RingView
  private readonly options: OwnershipOptions
  private readonly claimSync: Pick<ClaimSync, 'requestDigest'>
  private readonly guard: StateGuard | undefined
  /**
   * The takeovers, keyed by the id of the dead owner. The size of the map is bounded by the number
   * of slot owners.
   */
  private readonly takeovers = new Map<string, Takeover>()
  /** The time of each member's last reply. The map is cleared when no takeover is waiting. */
  private readonly repliedAt = new Map<string, number>()

  constructor(
    id: string,
    view: RingView,
    options: OwnershipOptions,
    claimSync: Pick<ClaimSync, 'requestDigest'>,
    guard?: StateGuard,
  ) {
    this.id = id
    this.view = view
    this.options = options
    this.claimSync = claimSync
    this.guard = guard
  }

  get isWaiting(): boolean {
    return [...this.takeovers.values()].some(({ isAllowed }) => !isAllowed)
  }

  /**
   * Returns whether the slots of `owner` may be taken over. If not, this method starts polling the
   * other members in order to reach a quorum.
   */
  allows(now: number, owner: string = NOBODY): boolean {
    if (owner === this.id) return true
    const waitMs = this.waitMsFor(owner)
    if (waitMs === 0) return true
    const known = this.takeovers.get(owner)
    if (known !== undefined) return known.isAllowed
    const allowedAt = now + waitMs
    const takeover = { requestedAt: now, allowedAt, isAllowed: false }
    this.takeovers.set(owner, takeover)
    this.repliedAt.clear()
    this.request(now)
    // One member of a pair is a quorum by itself.
    this.decide(now)
    return takeover.isAllowed
  }

  private waitMsFor(owner: string): number {
    const { view, guard, options } = this
    const objectsWaitMs = options.mode === 'available' ? (guard?.minorityWaitMs ?? 0) : 0
    if (owner === NOBODY) return objectsWaitMs > 0 && this.mayHaveMissedFounding ? objectsWaitMs : 0
    // This member may have missed the handoffs of an owner that has left, and the replies contain them.
    if (view.hasLeft(owner)) return objectsWaitMs
    return options.minorityWaitMs || (guard?.hasExited(owner) ? 0 : objectsWaitMs)
  }

  /** Whether the other members may have founded the ring during an outage of this member. */
  private get mayHaveMissedFounding(): boolean {
    const { view, guard } = this
    const mayRun = (id: string): boolean => !view.participants.includes(id) && !guard?.hasExited(id)
    return this.takeovers.has(NOBODY) || (view.minority && [...view.baseline].some(mayRun))
  }

  /**
   * Cancels the takeover from any owner that has come back, so that a new quorum is required if
   * that owner fails again. The outage may have been this member's own, so it fetches that owner's claims.
   */
  membersChanged(): void {
    for (const id of this.view.participants)
      if (this.takeovers.delete(id) && this.guard?.hasOnlyObjects) this.claimSync.requestDigest(id)
  }

  /** Records a reply. Returns whether a takeover has become allowed. */
  replied(now: number, from: string): boolean {
    if (!this.isWaiting) return false
    this.repliedAt.set(from, now)
    return this.decide(now)
  }

  /** Withdraws the permits that are too old to prove a quorum. */
  expire(now: number): void {
    if (this.takeovers.size === 0) return
    const expiredAt = now - PERMIT_INTERVALS * this.options.intervalMs
    for (const [owner, { isAllowed, allowedAt }] of this.takeovers) {
      if (isAllowed && allowedAt <= expiredAt) this.takeovers.delete(owner)
    }
  }

  /** Repeats unanswered requests. Returns whether a takeover has become allowed. */
  round(now: number): boolean {
    this.expire(now)
    if (!this.isWaiting) {
      this.repliedAt.clear()
      return false
    }
    this.request(now)
    return this.decide(now)
  }

  private request(now: number): void {
    const { view, claimSync } = this
    for (const id of view.participants) if (!this.isFresh(now, id)) claimSync.requestDigest(id)
  }

  private decide(now: number): boolean {
    const { baseline } = this.view
    const { intervalMs } = this.options
    const hasQuorum =
      2 * [...baseline].filter((id) => this.isFresh(now, id)).length >= baseline.size
    let hasChanged = false
    for (const [owner, takeover] of this.takeovers) {
      if (takeover.isAllowed) continue
      const wasSlow = now - takeover.requestedAt > FRESH_INTERVALS * intervalMs
      const quorumAt = wasSlow ? now + HEAL_INTERVALS * intervalMs : now
      if (hasQuorum) takeover.allowedAt = Math.min(takeover.allowedAt, quorumAt)
      takeover.isAllowed = now >= takeover.allowedAt
      hasChanged ||= takeover.isAllowed
      // An outage of this member may have ended so recently that the owner has had no time to refute.
      if (takeover.isAllowed && this.repliedAt.size > 0 && this.guard?.minorityWaitMs)
        this.guard.verifySilence(owner)
    }
    return hasChanged
  }

  private isFresh(now: number, id: string): boolean {
    const ageMs = now - (this.repliedAt.get(id) ?? -Infinity)
    return id === this.id || ageMs <= FRESH_INTERVALS * this.options.intervalMs
  }
}
