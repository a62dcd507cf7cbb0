import type { WallClock } from '../time/wall-clock.js'
import { NO_MEMBER, type MemberDirectory, type MemberIndex } from '../view/member-directory.js'
import type { MemberTable } from '../view/member-table.js'
import { isLive } from '../view/status-word.js'
import type { ViewHash } from '../view/view-hash.js'

/** The multiplier used to build sort keys. Each key is `idHash * HASH_UNIT + memberIndex`. */
const HASH_UNIT = 2 ** 21

/**
 * The live members sorted by the hashes of their ids. Nodes with the same membership list compute
 * the same order.
 */
class HashOrderedMembers {
  size = 0
  private low = 0
  private high = 0
  /**
   * Each key packs a member's hash and index into one number, so that the members can be sorted
   * without allocating.
   */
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

  /** Finds the position of a live member by binary search. */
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

/**
 * Number of sorted member lists that are cached for each `MemberDirectory`. Several lists are
 * needed because simulated nodes share one directory, and their membership lists differ while
 * updates are spreading.
 */
const MAX_CIRCLES = 4
const circlesOf = new WeakMap<MemberDirectory, HashOrderedMembers[]>()

/**
 * Pairs up the members in each probe period, so that a single ping tests both partners. Members
 * with the same membership list compute the same pairs, using a round-robin tournament over the
 * members sorted by id hash. With n members, position p is paired with (period − p) mod (n − 1).
 * The position that would be paired with itself is paired with the last position instead. For
 * example, six members form these pairs:
 *
 *    period 3:   0–3   1–2   4–5
 *    period 4:   0–4   1–3   2–5
 *
 * Each member is paired with every other member once before any pair repeats. Periods are aligned
 * to the wall clock, and the pings are spread over the first half of each period. If the number of
 * members is odd, one member sits out each period.
 */
export class ProbePairing {
  /** Our partner for the next paired probe. */
  partner: MemberIndex = NO_MEMBER
  /** True if we send the ping, and false if the partner does. The two partners alternate. */
  isOurTurn = true
  /** When the next paired probe is due. */
  at = 0
  private period = 0
  private readonly periodMs: number
  private readonly circles: HashOrderedMembers[]
  private readonly deps: ProbePairingDeps

  constructor(deps: ProbePairingDeps, periodMs: number) {
    this.deps = deps
    this.periodMs = periodMs
    this.circles = circlesOf.getOrInsert(deps.directory, [])
  }

  /**
   * Computes the partner and the time of the first paired probe after `now`. `live` is the number
   * of live members, including this one.
   */
  next(now: number, live: number): void {
    const { periodMs } = this
    const { table, self, clock } = this.deps
    const wallMs = clock.wallMs(now)
    const current = Math.floor(wallMs / periodMs)
    // If the wall clock was set back by more than one period, restart from the current period.
    const isKnown = this.period <= current + 1
    this.period = isKnown ? Math.max(this.period + 1, current) : current
    const circle = this.circle(live)
    // If the number of members is even, the last member is paired with whichever member is left
    // over.
    const last = circle.size % 2 === 0 ? circle.size - 1 : -1
    const rounds = last === -1 ? circle.size : last
    const place = circle.positionOf(table, self)
    for (; ; this.period++) {
      const round = this.period % rounds
      const resting = (round * ((rounds + 1) / 2)) % rounds
      let other = place === last ? resting : (round - place + rounds) % rounds
      if (place === resting) other = last
      // Each member is probed at nearly the same offset within consecutive periods, so its probes
      // are evenly spaced.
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
    const { table, view } = this.deps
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
  readonly directory: MemberDirectory
  readonly self: MemberIndex
  readonly view: ViewHash
  readonly clock: WallClock
}
