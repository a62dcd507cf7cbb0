import type { Term } from '../model/term.js'
import type { Conflict, HeldSlot, OwnershipContext } from '../model/host.js'

/**
 * How long a slot is not defended again, in ms: two members that both defend it must come to an end. Then
 * the higher term holds.
 */
const DEFEND_COOLDOWN_MS = 5_000

/** Upper bound for claims on their way from members that we have just met. */
const NEWCOMER_MS = 3_000

/** Upper bound for claims on their way once we see most of the ring again. */
const MINORITY_MEMORY_MS = 10_000

/**
 * In mode `available` each side of a partition has an owner for each slot. When it heals, the one that
 * took its slots later has the higher terms, and that is often a member that was cut off alone. So an
 * owner that has seen most of the ring all the time answers a higher claim with one that is higher still,
 * once, and goes on without a break; one that was in the minority meanwhile does not.
 *
 * Nor does a member that has begun the ring by itself, and then meets one that had it before: mostly it has
 * started again without seeds, and the other one has the state of the slots in memory.
 */
export class PartitionHealPolicy {
  /**
   * Slots that we have owned while we saw less than half of the ring; forgotten some time after we see more
   * again.
   */
  private readonly minoritySlots = new Set<number>()
  private minorityUntil = -Infinity
  /** Until when we are new to the others: from our start on, and some time after we have met the first. */
  private newUntil = Infinity
  private readonly defendedAt = new Map<number, number>()

  private readonly parts: Pick<OwnershipContext, 'held'>

  constructor(parts: Pick<OwnershipContext, 'held'>) {
    this.parts = parts
  }

  /** Notes that we see less than half of the ring, and own these slots. */
  enterMinority(slots: Iterable<number>): void {
    for (const slot of slots) this.minoritySlots.add(slot)
    this.minorityUntil = Infinity
  }

  /** Notes that we see at least half of the ring. */
  leaveMinority(now: number): void {
    if (this.minorityUntil === Infinity) this.minorityUntil = now + MINORITY_MEMORY_MS
  }

  /** Notes that we know other members. */
  recordPeerContact(now: number): void {
    if (this.newUntil === Infinity) this.newUntil = now + NEWCOMER_MS
  }

  /**
   * Whether this member has been alone since its start, or has only just met its first peer. Such a member
   * defends its slots only against members that opened the ring later.
   */
  isNew(now: number): boolean {
    return now < this.newUntil
  }

  /** A slot is no longer ours. */
  forget(slot: number): void {
    this.minoritySlots.delete(slot)
  }

  /**
   * Returns whether to outbid another member's claim on a slot that this member owns. If both members defend
   * the slot, the one that opened the ring first (`isOlder`) wins, because only that one may defend it again
   * immediately.
   */
  shouldDefend(now: number, slot: number, term: Term, isOlder: boolean): boolean {
    if (now >= this.minorityUntil) this.minoritySlots.clear()
    if (this.minoritySlots.has(slot) || term <= (this.parts.held.get(slot) as HeldSlot).term)
      return false
    if (!isOlder && now - (this.defendedAt.get(slot) ?? -Infinity) < DEFEND_COOLDOWN_MS)
      return false
    this.defendedAt.set(slot, now)
    return true
  }
}

/** How long a slot counts as contested after two claims on it have met, in gossip intervals. */
const CONTESTED_INTERVALS = 25

/** Slots on which two claims have met recently. */
export class RecentConflicts {
  private readonly until = new Map<number, number>()
  private readonly parts: Pick<OwnershipContext, 'held' | 'work' | 'options'>

  constructor(parts: Pick<OwnershipContext, 'held' | 'work' | 'options'>) {
    this.parts = parts
  }

  /** False if no slot is contested; a look-up then need not read the clock. */
  get hasAny(): boolean {
    return this.until.size > 0
  }

  has(now: number, slot: number): boolean {
    const until = this.until.get(slot)
    if (until === undefined) return false
    if (now < until) return true
    this.until.delete(slot)
    return false
  }

  /**
   * Notes another member's claim on slots that we own. A conflict that we won is reported once while the slot
   * counts as contested; one that we lost, always.
   */
  record(now: number, slots: readonly number[], met: Omit<Conflict, 'slot' | 'ours'>): void {
    const { held, work, options } = this.parts
    for (const slot of slots) {
      const isNew = !this.has(now, slot)
      this.until.set(slot, now + CONTESTED_INTERVALS * options.intervalMs)
      const { term: ours } = held.get(slot) as HeldSlot
      if (isNew || !met.won) work.conflict({ slot, ours, ...met })
    }
  }
}
