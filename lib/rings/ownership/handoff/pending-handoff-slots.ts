import { SlotSet } from '../../../base/slot-set.js'
/**
 * Number of gossip intervals to wait for a slot's handoff after gossip has named this member as the
 * slot's owner.
 */
const WAIT_INTERVALS = 10

/**
 * Tracks slots that this member owns according to gossip, but has not actually acquired. Usually, a
 * handoff that carries the slot's state is still in flight, so the member waits for it instead of
 * taking the slot immediately. If the gossiped claim is false, the wait gives the real owner time
 * to outbid it.
 *
 * A claim that arrives during the initial sync comes from an earlier process with the same member
 * id. The member does not wait in that case, unless a handoff was announced.
 */
export class PendingHandoffSlots {
  private readonly until = new Map<number, number>()
  /** Slots whose handoff to this process has been announced. */
  private readonly announced = new SlotSet()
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
