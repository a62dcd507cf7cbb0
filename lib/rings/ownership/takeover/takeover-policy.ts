import type { ClaimTable } from '../model/claim-table.js'
import type { Reason, RingView } from '../model/host.js'
import type { Term } from '../model/term.js'

/** Decides which member takes over a slot that has no live owner. */
export class TakeoverPolicy {
  private readonly id: string
  private readonly claims: ClaimTable
  private readonly view: RingView

  constructor(id: string, claims: ClaimTable, view: RingView) {
    this.id = id
    this.claims = claims
    this.view = view
  }

  /**
   * Returns the member that should take over a slot, or undefined if its owner is alive and will
   * hand it off.
   */
  takerOf(now: number, slot: number): string | undefined {
    const { id, claims, view } = this
    const holder = claims.holder(slot)
    // No other member takes a slot that is claimed for this member, so a pin may keep the slot here.
    if (holder === id && view.target(slot) === id) return id
    // A member that declined its assignment would leave the slot to members that may disagree.
    if (holder === id && claims.isAssigned(slot) && view.participants.includes(id)) return id
    if (holder === undefined || holder === id) return view.unpinnedTarget(slot)
    return view.isGone(now, holder) ? view.successor(now, slot, holder) : undefined
  }

  /**
   * Decides what to do with a lease granted under `term`. Returns `take` to acquire the slot,
   * `drop` if this member should no longer take it (for example because the owner is alive), or
   * `outbid` if a higher claim requires a new term.
   */
  onWin(now: number, slot: number, term: Term): 'take' | 'drop' | 'outbid' {
    const { id, claims } = this
    if (claims.holder(slot) !== id && this.takerOf(now, slot) !== id) return 'drop'
    return claims.admits(slot, id, term) ? 'take' : 'outbid'
  }

  /**
   * Returns the reason to report when taking over slots from `holder`. `holder` is undefined if the
   * slots had no owner.
   */
  reasonOf(holder: string | undefined): Reason {
    if (holder === undefined || holder === this.id) return 'join'
    return this.view.hasLeft(holder) ? 'leave' : 'failure'
  }
}
