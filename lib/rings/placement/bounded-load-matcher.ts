import { type Contender, type Handle, NO_HANDLE, type Ranking } from './score.js'

/**
 * Returns the maximum number of slots that each member may own, indexed by handle: ⌈loadBound ·
 * weight / Σ weights · slots⌉, capped at the number of slots. The weights are summed in id order so
 * that every member gets the same floating-point result.
 */
export function capacities(
  contenders: readonly (Contender | undefined)[],
  slots: number,
  loadBound: number,
): Int32Array {
  const present = contenders.filter((who) => who !== undefined)
  present.sort((a, b) => (a.id < b.id ? -1 : 1))
  const total = present.reduce((sum, who) => sum + who.weight, 0)
  const limits = new Int32Array(contenders.length)
  contenders.forEach((who, handle) => {
    if (who === undefined) return
    const limit = Math.ceil((loadBound * who.weight * slots) / total)
    limits[handle] = Math.min(slots, limit)
  })
  return limits
}

/**
 * Assigns each slot to a member without exceeding any member's capacity, using deferred acceptance
 * (Gale and Shapley, 1962). Each slot proposes to the members in ranking order, and a member that
 * is over capacity keeps its lowest-cost slots and rejects the rest. The result does not depend on
 * the order of the proposals.
 */
export class BoundedLoadMatcher {
  readonly owners: Uint16Array
  private readonly ranking: Pick<Ranking, 'size' | 'at' | 'costOf'>
  private readonly slots: number
  private readonly limits: Int32Array
  /** For each slot, the rank of the member to which it has most recently proposed. */
  private readonly proposed: Uint16Array
  /**
   * The slots of each member form a linked list that starts at `heads[handle]`, continues through
   * `next[slot]` and ends with -1.
   */
  private readonly next: Int32Array
  private readonly heads: Int32Array
  private readonly counts: Int32Array
  private readonly overloaded = new Set<Handle>()

  constructor(ranking: Pick<Ranking, 'size' | 'at' | 'costOf'>, slots: number, limits: Int32Array) {
    this.ranking = ranking
    this.slots = slots
    this.limits = limits
    this.owners = new Uint16Array(slots).fill(NO_HANDLE)
    this.proposed = new Uint16Array(slots)
    this.next = new Int32Array(slots)
    this.heads = new Int32Array(limits.length).fill(-1)
    this.counts = new Int32Array(limits.length)
  }

  /**
   * Computes the owner of every slot. The generator yields each time it has processed about `slice`
   * slots.
   */
  *run(slice: number): Generator<void, Uint16Array> {
    if (this.ranking.size === 0) return this.owners
    for (let from = 0; from < this.slots; from += slice) {
      this.proposeAll(from, Math.min(this.slots, from + slice))
      yield
    }
    let work = 0
    // Iterating over a `Set` also visits the elements that are added during the iteration.
    for (const handle of this.overloaded) {
      this.overloaded.delete(handle)
      for (const slot of this.reject(handle, this.limits[handle])) this.propose(slot)
      work += this.limits[handle]
      if (work < slice) continue
      work = 0
      yield
    }
    return this.owners
  }

  /**
   * Makes the first proposal for each slot in a range. This loop is a separate method because V8
   * optimises an ordinary method much sooner than a loop inside the `run` generator.
   */
  private proposeAll(from: number, to: number): void {
    for (let slot = from; slot < to; slot++) this.propose(slot)
  }

  private propose(slot: number): void {
    const handle = this.ranking.at(slot, this.proposed[slot])
    this.owners[slot] = handle
    this.next[slot] = this.heads[handle]
    this.heads[handle] = slot
    if (++this.counts[handle] > this.limits[handle]) this.overloaded.add(handle)
  }

  /**
   * Trims a member to its `limit` lowest-cost slots, and returns the slots that were removed. Each
   * removed slot will propose to the next member in its ranking.
   */
  private reject(handle: Handle, limit: number): number[] {
    const held: { slot: number; cost: number }[] = []
    for (let slot = this.heads[handle]; slot >= 0; slot = this.next[slot]) {
      held.push({ slot, cost: this.ranking.costOf(handle, slot) })
    }
    held.sort((a, b) => a.cost - b.cost || a.slot - b.slot)
    this.heads[handle] = -1
    for (const { slot } of held.slice(0, limit)) {
      this.next[slot] = this.heads[handle]
      this.heads[handle] = slot
    }
    this.counts[handle] = limit
    const rejected = held.slice(limit).map((entry) => entry.slot)
    for (const slot of rejected) this.proposed[slot]++
    return rejected
  }
}
