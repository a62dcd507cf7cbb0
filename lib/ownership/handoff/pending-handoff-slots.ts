/** How long to wait for a slot that other members attribute to this member, in gossip intervals. */
const WAIT_INTERVALS = 10

/**
 * Slots that other members attribute to this member although it does not hold them. If this process has
 * accepted a handoff of such a slot, the handoff is probably still in flight with the slot's state, so the
 * member waits before it takes the slot by itself. The wait also lets the real owner outbid a false claim.
 * Other claims that arrive in the first sync belong to an earlier process with this id, and need no wait.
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
   * Starts to wait for a slot that is attributed to this member. `isStarting` is true during the
   * initial sync of claims.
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
