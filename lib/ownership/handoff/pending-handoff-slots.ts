/**
 * How long to wait for a handoff to arrive when gossip already names this member as a slot's owner,
 * in gossip intervals.
 */
const WAIT_INTERVALS = 10

/**
 * Tracks slots for which gossip names this member as the owner although the member has not acquired
 * them. Usually a handoff is still in flight with the slot's state, so the member waits before
 * taking such a slot without its state. If the claim is false, the wait gives the real owner time
 * to outbid it.
 *
 * There is no wait for a claim that arrives during the initial sync, unless a handoff was
 * announced. Such a claim was made by an earlier process with the same member id.
 */
export class PendingHandoffSlots {
  private readonly until = new Map<number, number>()
  /** Slots whose handoff to this process has been announced. */
  private readonly announced = new Set<number>()
  private readonly waitMs: number

  constructor(intervalMs: number) {
    this.waitMs = WAIT_INTERVALS * intervalMs
  }

  /** Returns the time at which the next wait expires, or Infinity if there is none. */
  dueAt(now: number): number {
    // All waits have the same length, so insertion order is also expiry order.
    for (const [slot, until] of this.until) {
      if (until > now) return until
      this.until.delete(slot)
    }
    return Infinity
  }

  /** Records that another member is about to hand off these slots to this process. */
  announce(slots: readonly number[]): void {
    for (const slot of slots) this.announced.add(slot)
  }

  /**
   * Starts waiting for the handoff of a slot for which gossip names this member as the owner.
   * `isStarting` is true during the initial sync of claims.
   */
  add(now: number, slot: number, isStarting: boolean): void {
    if (isStarting && !this.announced.has(slot)) return
    this.until.delete(slot)
    this.until.set(slot, now + this.waitMs)
  }

  /** Stops waiting for a slot, because this member or another member now owns it. */
  delete(slot: number): void {
    this.until.delete(slot)
  }

  /** Whether this member is still waiting for the slot. */
  has(now: number, slot: number): boolean {
    return (this.until.get(slot) ?? -Infinity) > now
  }
}
