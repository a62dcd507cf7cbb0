import { type Directory, type MemberIndex, NO_MEMBER } from './member-ids.js'
import type { MemberTable } from './member-table.js'
import type { ViewHash } from './view-hash.js'
import { ALIVE, isLive, stateOf, type WallClock } from './incarnation-word.js'
import { type Rng, fmix32 } from '../../base/hash.js'

/**
 * A keyed pseudo-random permutation of 0 … size − 1 in O(1) memory: a four-round Feistel network
 * over the next even power of two, applied again until the result is below `size` (cycle walking:
 * Black and Rogaway, CT-RSA 2002). It gives the order of probes and gossip; a shuffled list per
 * node would take n² memory in a simulation of n nodes.
 */
export class Permutation {
  size = 0
  private key = 0
  private halfBits = 1
  private mask = 1

  /** Sets size and key; each key gives another order. */
  reset(size: number, key: number): void {
    this.size = size
    this.key = key
    // The network permutes at most 4 × size values, so `at` needs at most 4 steps on average.
    this.halfBits = Math.max(1, (32 - Math.clz32(Math.max(1, size - 1)) + 1) >> 1)
    this.mask = (1 << this.halfBits) - 1
  }

  /** The element at a position below `size`. */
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

  constructor(
    parts: { readonly table: MemberTable; readonly self: MemberIndex; readonly rng: Rng },
    { shuffled }: { readonly shuffled: boolean },
  ) {
    this.table = parts.table
    this.self = parts.self
    this.rng = parts.rng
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

/** Factor of the hash in a key of `Circle`; the rest is the member's index. */
const HASH_UNIT = 2 ** 21

/** The live members of one view, in the order of their id hashes: members with equal views agree on it. */
class HashOrderedMembers {
  size = 0
  private low = 0
  private high = 0
  /** Hash and index of each member as one number, so that they are sorted without allocating. */
  private keys = new Float64Array(0)

  isOf({ low, high }: ViewHash): boolean {
    return this.size > 0 && low === this.low && high === this.high
  }

  fill(table: MemberTable, { low, high }: ViewHash, live: number): void {
    if (this.keys.length < live) this.keys = new Float64Array(2 * live)
    this.low = low
    this.high = high
    this.size = 0
    for (let member = 0; member < table.bound; member++) {
      if (table.has(member) && isLive(table.word(member)))
        this.keys[this.size++] = keyOf(table, member)
    }
    this.keys.subarray(0, this.size).sort()
  }

  /** The place of a member that is on the circle. */
  positionOf(table: MemberTable, member: MemberIndex): number {
    const key = keyOf(table, member)
    let low = 0
    let high = this.size - 1
    while (low < high) {
      const middle = (low + high) >> 1
      if (this.keys[middle] < key) low = middle + 1
      else high = middle
    }
    return low
  }

  at(place: number): MemberIndex {
    return (this.keys[place] % HASH_UNIT) as MemberIndex
  }
}

function keyOf(table: MemberTable, member: MemberIndex): number {
  return (table.hash(member) >>> 0) * HASH_UNIT + member
}

/** Circles that are kept for each directory: while news spreads, the engines of a simulation differ. */
const MAX_CIRCLES = 4
const circlesOf = new WeakMap<Directory, HashOrderedMembers[]>()

/**
 * Pairs the members that hold the same view, anew in each period, so that one ping tests both of a pair:
 *
 *     place on the circle of id hashes   0  1  2  3  4  5
 *     period 3                           0–3   1–2   4–5       place p meets 3 − p (mod 5),
 *     period 4                           0–4   1–3   2–5       and the last one who would meet itself
 *
 * So each member meets every other once before it meets one again. Periods begin by the wall clock; pairs
 * meet at different times in the first half of each. Where the number of members is odd, one of them rests.
 */
export class ProbePairing {
  /** The member that we meet next. */
  partner: MemberIndex = NO_MEMBER
  /** Whether it is on us to ping. The two take turns at that. */
  isOurTurn = true
  /** Time of the meeting. */
  at = 0
  private period = 0
  private readonly parts: ProbePairingDeps
  private readonly periodMs: number
  private readonly circles: HashOrderedMembers[]

  constructor(parts: ProbePairingDeps, { periodMs }: { readonly periodMs: number }) {
    this.parts = parts
    this.periodMs = periodMs
    this.circles = circlesOf.get(parts.directory) ?? []
    circlesOf.set(parts.directory, this.circles)
  }

  /** Finds the first meeting after `now`. `live`: the number of live members, this one included. */
  next(now: number, live: number): void {
    const { periodMs } = this
    const { table, self, clock } = this.parts
    const wallMs = clock.wallMs(now)
    const current = Math.floor(wallMs / periodMs)
    // A clock that was set back by more than a period begins anew.
    const isKnown = this.period <= current + 1
    this.period = isKnown ? Math.max(this.period + 1, current) : current
    const circle = this.circle(live)
    // The rounds of a tournament: where the number is even, the last on the circle meets who would rest.
    const last = circle.size % 2 === 0 ? circle.size - 1 : -1
    const rounds = last === -1 ? circle.size : last
    const place = circle.positionOf(table, self)
    for (; ; this.period++) {
      const round = this.period % rounds
      const resting = (round * ((rounds + 1) / 2)) % rounds
      let other = place === last ? resting : (round - place + rounds) % rounds
      if (place === resting) other = last
      // Each member's time moves little from one period to the next, so its meetings are evenly spaced.
      const apart = place === last ? 0 : (2 * place - round + rounds) % rounds
      const lateMs = Math.floor((Math.min(apart, rounds - apart) * periodMs) / rounds)
      this.at = now + this.period * periodMs - wallMs + lateMs
      if (this.at <= now || other === -1) continue
      this.partner = circle.at(other)
      const isLower = place < other ? 1 : 0
      this.isOurTurn = ((round + Math.floor(this.period / rounds) + isLower) & 1) === 0
      return
    }
  }

  private circle(live: number): HashOrderedMembers {
    const { circles } = this
    const { table, view } = this.parts
    for (let i = 0; i < circles.length; i++) if (circles[i].isOf(view)) return circles[i]
    const circle =
      circles.length < MAX_CIRCLES
        ? new HashOrderedMembers()
        : (circles.shift() as HashOrderedMembers)
    circle.fill(table, view, live)
    circles.push(circle)
    return circle
  }
}

interface ProbePairingDeps {
  readonly table: MemberTable
  readonly directory: Directory
  readonly self: MemberIndex
  readonly view: ViewHash
  readonly clock: WallClock
}
