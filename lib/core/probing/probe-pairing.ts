import type { WallClock } from '../time/wall-clock.js'
import { NO_MEMBER, type Directory, type MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import { isLive } from '../view/status-word.js'
import type { ViewHash } from '../view/view-hash.js'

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
  private readonly periodMs: number
  private readonly circles: HashOrderedMembers[]
  private readonly deps: ProbePairingDeps

  constructor(deps: ProbePairingDeps, periodMs: number) {
    this.deps = deps
    this.periodMs = periodMs
    this.circles = circlesOf.get(deps.directory) ?? []
    circlesOf.set(deps.directory, this.circles)
  }

  /** Finds the first meeting after `now`. `live`: the number of live members, this one included. */
  next(now: number, live: number): void {
    const { periodMs } = this
    const { table, self, clock } = this.deps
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
  readonly directory: Directory
  readonly self: MemberIndex
  readonly view: ViewHash
  readonly clock: WallClock
}
