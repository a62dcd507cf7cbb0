import type { Rng } from '../../../base/rng.js'
import { NO_MEMBER, type MemberIndex } from './member-directory.js'
import type { MemberTable } from './member-table.js'
import { isLive } from './status-word.js'

/** Maximum number of members in one sample. */
export const MAX_SAMPLE_SIZE = 16
/** Number of failed random draws after which the whole table is scanned instead. */
const MAX_DRAWS = 32

/**
 * Holds the result of `sample` until the next call. All `SwimNode` instances in the process share
 * this array.
 */
const picked = new Int32Array(MAX_SAMPLE_SIZE)

/**
 * Counts the live members other than this one, and selects random live members for probes, indirect
 * pings and gossip.
 *
 * Sampling draws random table indexes until it finds a live member, because keeping a list of live
 * members per node would need O(n²) memory in a simulation of n nodes. If few members are live, the
 * whole table is scanned instead.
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
   * Draws up to `k` distinct members uniformly at random into `picked`, excluding `except`. `k`
   * must not exceed 16. Returns the number drawn, which is less than `k` in a small cluster.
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
    // Fall back to reservoir sampling, which picks each eligible member with equal probability.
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
