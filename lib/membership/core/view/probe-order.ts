import type { Rng } from '../../../base/rng.js'
import { NO_MEMBER, type MemberIndex } from './member-directory.js'
import type { MemberTable } from './member-table.js'
import { ALIVE, isLive, stateOf } from './status-word.js'
import { fmix32 } from '../../../base/hash.js'

/**
 * A keyed pseudo-random permutation of the integers from 0 to `size` − 1 that uses constant memory.
 * It determines the order of probes and gossip. A shuffled list per node would instead need O(n²)
 * memory in a simulation of n nodes.
 *
 * Each element is computed by applying a four-round Feistel network repeatedly until the result is
 * below `size` (cycle walking, from Black and Rogaway, CT-RSA 2002).
 */
export class Permutation {
  size = 0
  private key = 0
  private halfBits = 1
  private mask = 1

  /** Selects a permutation of the given size. Each key produces a different order. */
  reset(size: number, key: number): void {
    this.size = size
    this.key = key
    // The Feistel network permutes at most 4 × `size` values, so `at` needs at most four iterations
    // on average.
    this.halfBits = Math.max(1, (32 - Math.clz32(Math.max(1, size - 1)) + 1) >> 1)
    this.mask = (1 << this.halfBits) - 1
  }

  /** Returns the element at `position`, which must be less than `size`. */
  at(position: number): number {
    let value = position
    do value = this.shuffle(value)
    while (value >= this.size)
    return value
  }

  private shuffle(value: number): number {
    let left = value >>> this.halfBits
    let right = value & this.mask
    for (let round = 1; round <= 4; round++) {
      const mixed = left ^ (fmix32(right ^ this.key ^ Math.imul(round, 0x9e3779b1)) & this.mask)
      left = right
      right = mixed
    }
    return (left << this.halfBits) | right
  }
}

/**
 * All `SwimNode` instances share one permutation. This is safe because the permutation's only state
 * is its size and its key, and both are set before each use.
 */
const order = new Permutation()

/**
 * Iterates over the live members in random order, visiting each member once per pass.
 *
 * The order is a permutation of table indexes rather than of a list of live members, so a failure
 * during a pass does not shift the remaining members. A member that joins with a new index is
 * visited in the current pass. A member that reuses an index is visited when that index comes up,
 * which may be in the next pass.
 */
export class ProbeOrder {
  /**
   * Number of indexes in the current permutation. Indexes from `size` up to `bound` were added
   * during this pass and have already been visited.
   */
  private size = 0
  private bound = 0
  private key = 0
  private position = 0
  /** A bitmap of the members visited in this pass. It is only maintained if `shuffled` is true. */
  private visited = new Int32Array(0)
  private readonly table: MemberTable
  private readonly self: MemberIndex
  private readonly rng: Rng
  /**
   * If true, every pass uses a new order. If false, the order changes only when the table grows.
   */
  private readonly shuffled: boolean

  constructor(table: MemberTable, self: MemberIndex, rng: Rng, shuffled: boolean) {
    this.table = table
    this.self = self
    this.rng = rng
    this.shuffled = shuffled
  }

  /**
   * Returns the member to visit next. This is `preferred` if that member has not been visited in
   * this pass, and otherwise the next live member in the order. `preferred` must be live if it is
   * given, and there must be at least one live member besides this node.
   */
  next(preferred: MemberIndex = NO_MEMBER): MemberIndex {
    const { table, self } = this
    // Start a new pass if the table has outgrown the current order, so that new members are
    // included.
    const grown = this.shuffled ? table.bound - this.bound > this.size : this.size !== table.bound
    if (grown) this.startPass()
    if (preferred !== NO_MEMBER && this.visit(preferred)) return preferred
    order.reset(this.size, this.key)
    for (;;) {
      if (this.position === this.size && this.bound === table.bound) {
        if (this.shuffled) this.startPass()
        else this.position = 0
        if (preferred !== NO_MEMBER && this.visit(preferred)) return preferred
        order.reset(this.size, this.key)
      }
      const member = this.step()
      const isMember = member !== self && table.has(member) && isLive(table.word(member))
      if (isMember && this.visit(member)) return member
    }
  }

  /**
   * Returns the next unsuspected member in this pass, or `NO_MEMBER` if all of them have been
   * visited.
   */
  nextAlive(): MemberIndex {
    const { table, self } = this
    order.reset(this.size, this.key)
    for (let place = this.position; place < this.size; place++) {
      const member = order.at(place) as MemberIndex
      const isAlive = member !== self && table.has(member) && stateOf(table.word(member)) === ALIVE
      if (isAlive && this.visit(member)) return member
    }
    return NO_MEMBER
  }

  /** Marks a member as visited. Returns false if it was already visited in this pass. */
  private visit(member: MemberIndex): boolean {
    if (!this.shuffled) return true
    if (member >> 5 >= this.visited.length) this.growVisited()
    const bits = this.visited[member >> 5]
    this.visited[member >> 5] = bits | (1 << (member & 31))
    return this.visited[member >> 5] !== bits
  }

  private growVisited(): void {
    const more = new Int32Array((2 * this.table.bound + 32) >> 5)
    more.set(this.visited)
    this.visited = more
  }

  private step(): number {
    const left = this.size - this.position
    const joined = this.table.bound - this.bound
    // Give each new member a random position among the remaining members, as if it had been part of
    // the permutation.
    const chosen = joined > 0 && this.rng.below(left + joined) < joined
    return chosen ? this.bound++ : order.at(this.position++)
  }

  private startPass(): void {
    this.size = this.bound = this.table.bound
    this.key = this.rng.next()
    this.position = 0
    this.visited.fill(0)
  }
}
