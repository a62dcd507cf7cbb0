import type { Rng } from '../../base/hash.js'
import { NO_MEMBER, type MemberIndex } from './directory.js'
import type { MemberTable } from './member-table.js'
import { Permutation } from './permutation.js'
import { ALIVE, isLive, stateOf } from './status-word.js'

/** Shared by all nodes: size and key are set before each use, and are all that an order consists of. */
const order = new Permutation()

/**
 * Goes through the live members in random order, each once a pass. The order is one of indexes in the table,
 * not of positions in a list of live members: so a death during a pass does not shift the others. A
 * member that joins at a new index during a pass does not wait for the next one. One that gets the index of a
 * forgotten member has that one's turn: if it is over, the next pass reaches it.
 */
export class ProbeOrder {
  /** Indexes in the current order. Those from `size` to `bound` joined later, and have had their turn. */
  private size = 0
  private bound = 0
  private key = 0
  private position = 0
  /** Bits of the members that have had their turn in this pass; kept only where turns are shuffled. */
  private visited = new Int32Array(0)
  private readonly table: MemberTable
  private readonly self: MemberIndex
  private readonly rng: Rng
  /** True: each pass has a new order. False: only a table that has grown gets a new one. */
  private readonly shuffled: boolean

  constructor(table: MemberTable, self: MemberIndex, rng: Rng, shuffled: boolean) {
    this.table = table
    this.self = self
    this.rng = rng
    this.shuffled = shuffled
  }

  /**
   * The next live member: `wished`, a live one, unless that has had its turn in this pass. There must be
   * one besides this node.
   */
  next(preferred: MemberIndex = NO_MEMBER): MemberIndex {
    const { table, self } = this
    // With more newcomers than members in the order, a new order that includes them begins.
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

  /** The next member in this pass that nobody suspects; `NO_MEMBER`: all have had their turn. */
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

  /** Notes a member's turn. False: it has had one in this pass. */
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

  /** See `SwimNode.warm`. */
  warm(): number {
    return this.size
  }

  private step(): number {
    const left = this.size - this.position
    const joined = this.table.bound - this.bound
    // A newcomer gets a random place among the remaining ones, as if it had been in the order.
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
