import type { Term } from '../model/term.js'
import type { Holding } from '../model/host.js'

/**
 * Minimum time before a member may outbid a competing claim on the same slot again. Without this
 * cooldown, two owners would outbid each other forever. During the cooldown, the claim with the
 * higher term wins.
 */
const DEFEND_COOLDOWN_MS = 5_000

/**
 * How long this member is treated as a newcomer after it first contacts a peer. This allows time
 * for the peers' claims to arrive.
 */
const NEWCOMER_MS = 3_000

/**
 * After a partition heals, a member remembers for this long that it was in the minority. This
 * allows time for the majority's claims to arrive.
 */
const MINORITY_MEMORY_MS = 10_000

/**
 * Decides which owner keeps a slot when a partition heals. In `available` mode, the slot has an
 * owner on each side of the partition. The side that took the slot later has the higher term, but
 * that side is often a single isolated member. An owner that stayed in the majority therefore
 * defends its slot by claiming an even higher term, and keeps working without interruption. An
 * owner that was in the minority gives up the slot.
 *
 * A member that bootstrapped the ring alone also yields to a member that opened the ring earlier.
 * The lone member has usually restarted without seeds, whereas the older member still has the
 * slots' state in memory.
 */
export class PartitionHealPolicy {
  /**
   * Slots that this member owned while it could reach fewer than half of the ring's members. The
   * set is cleared some time after the partition heals.
   */
  private readonly minoritySlots = new Set<number>()
  private minorityUntil = -Infinity
  /**
   * The time until which this member counts as a newcomer. It is Infinity until the first peer is
   * seen.
   */
  private newUntil = Infinity
  private readonly defendedAt = new Map<number, number>()

  private readonly held: ReadonlyMap<number, Holding>

  constructor(held: ReadonlyMap<number, Holding>) {
    this.held = held
  }

  /**
   * Records that this member owns the given slots while it can reach fewer than half of the ring's
   * members.
   */
  enterMinority(slots: Iterable<number>): void {
    for (const slot of slots) this.minoritySlots.add(slot)
    this.minorityUntil = Infinity
  }

  /** Records that this member can reach at least half of the ring's members. */
  leaveMinority(now: number): void {
    if (this.minorityUntil === Infinity) this.minorityUntil = now + MINORITY_MEMORY_MS
  }

  /** Records that this member has seen at least one peer. */
  recordPeerContact(now: number): void {
    if (this.newUntil === Infinity) this.newUntil = now + NEWCOMER_MS
  }

  /**
   * Whether this member has been alone since it started, or has only just contacted its first peer.
   * Such a member contests a competing claim only if the claimant opened the ring later.
   */
  isNew(now: number): boolean {
    return now < this.newUntil
  }

  /** Forgets a slot that this member no longer owns. */
  forget(slot: number): void {
    this.minoritySlots.delete(slot)
  }

  /**
   * Returns whether this member should defend a slot that it owns by outbidding another member's
   * claim. `isOlder` is true if this member opened the ring before the other member. The older
   * member is exempt from the cooldown, so it wins if both members defend the slot.
   */
  shouldDefend(now: number, slot: number, term: Term, isOlder: boolean): boolean {
    if (now >= this.minorityUntil) this.minoritySlots.clear()
    if (this.minoritySlots.has(slot) || term <= (this.held.get(slot) as Holding).term) return false
    if (!isOlder && now - (this.defendedAt.get(slot) ?? -Infinity) < DEFEND_COOLDOWN_MS)
      return false
    this.defendedAt.set(slot, now)
    return true
  }
}
