import type { Rng } from '../../base/hash.js'
import { NO_MEMBER, type MemberIndex } from './directory.js'
import type { MemberTable } from './member-table.js'
import { isLive } from './status-word.js'

/** The largest sample. */
export const MAX_SAMPLE_SIZE = 16
/** Draws without a hit, after which the whole table is scanned instead. */
const MAX_DRAWS = 32

/** Scratch shared by all nodes of this process; valid until the next `sample`. */
const picked = new Int32Array(MAX_SAMPLE_SIZE)

/**
 * The live members other than this node: their number, and random samples of them, for relays,
 * probes and gossip. A sample draws indexes until one is a live member's, since lists of live members would
 * take n² memory in a simulation of n nodes. Where few members are live, the table is scanned instead.
 */
export class LiveMembers {
  size = 0
  readonly picked: Int32Array = picked
  private readonly table: MemberTable
  private readonly self: MemberIndex

  constructor(table: MemberTable, self: MemberIndex) {
    this.table = table
    this.self = self
  }

  /**
   * Draws up to `k` ≤ 16 distinct members into `picked`, each with the same chance, never `except`.
   * Returns how many: fewer than `k` in a small cluster.
   */
  sample(k: number, rng: Rng, except: MemberIndex = NO_MEMBER): number {
    const excepted = except !== NO_MEMBER && this.isMember(except) ? 1 : 0
    const most = Math.min(k, this.size - excepted)
    for (let found = 0; found < most; found++) picked[found] = this.draw(found, rng, except)
    return most
  }

  private draw(found: number, rng: Rng, except: MemberIndex): number {
    for (let draws = 0; draws < MAX_DRAWS; draws++) {
      const member = rng.below(this.table.bound)
      if (this.isEligible(member, found, except)) return member
    }
    // Reservoir sampling (Vitter): each eligible member is chosen with the same chance.
    let chosen = 0
    let seen = 0
    for (let member = 0; member < this.table.bound; member++) {
      if (this.isEligible(member, found, except) && rng.below(++seen) === 0) chosen = member
    }
    return chosen
  }

  private isEligible(member: number, found: number, except: MemberIndex): boolean {
    if (member === except || !this.isMember(member)) return false
    for (let i = 0; i < found; i++) if (picked[i] === member) return false
    return true
  }

  private isMember(member: number): boolean {
    const { table } = this
    return member !== this.self && table.has(member) && isLive(table.word(member))
  }
}
