import type { Reason, OwnershipContext } from '../model/host.js'
import type { Term } from '../model/term.js'

/** Decides which member takes over a slot that has no live owner. */
export class TakeoverPolicy {
  private readonly parts: Pick<OwnershipContext, 'id' | 'claims' | 'view'>

  constructor(parts: Pick<OwnershipContext, 'id' | 'claims' | 'view'>) {
    this.parts = parts
  }

  /**
   * Returns the member that should take over a slot, or undefined if its owner is alive and will
   * hand it off.
   */
  takerOf(now: number, slot: number): string | undefined {
    const { id, claims, view } = this.parts
    const holder = claims.holder(slot)
    if (holder === undefined || holder === id) return view.target(slot)
    return view.isGone(now, holder) ? view.successor(now, slot, holder) : undefined
  }

  /**
   * Decides what to do with a lease granted under `term`. Returns `take` to acquire the slot,
   * `drop` if this member should no longer take it (for example because the owner is alive), or
   * `outbid` if a higher claim requires a new term.
   */
  onWin(now: number, slot: number, term: Term): 'take' | 'drop' | 'outbid' {
    const { id, claims } = this.parts
    if (claims.holder(slot) !== id && this.takerOf(now, slot) !== id) return 'drop'
    return claims.admits(slot, id, term) ? 'take' : 'outbid'
  }

  /**
   * Returns the reason to report for taking over slots from `holder`, which is undefined if they
   * had no owner.
   */
  reasonOf(holder: string | undefined): Reason {
    if (holder === undefined || holder === this.parts.id) return 'join'
    return this.parts.view.hasLeft(holder) ? 'leave' : 'failure'
  }
}
