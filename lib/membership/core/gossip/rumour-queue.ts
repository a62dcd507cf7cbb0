import type { MemberIndex } from '../view/member-directory.js'
import { MemberHashMap } from '../view/member-hash-map.js'

/**
 * Upper bound on how many times a rumour is retransmitted. Even with a million members, the `swim`
 * formula gives only 42 transmissions. The `ln` formula gives 24, or up to twice as many when
 * packets are being lost.
 */
const MAX_SENDS = 64
const EMPTY = new Int32Array(0)

/**
 * Offsets of the fields within a pool entry. In a free entry, `NEXT` points to the next free entry.
 */
const NEXT = 0
const PREVIOUS = 1
const MEMBER = 2
const SENDS = 3
const ACCUSER = 4
const ENTRY = 5

/**
 * A handle to a queued rumour. The handle is the rumour's offset in the pool, and is valid until
 * the rumour is removed.
 */
export type Rumour = number & { readonly brand: 'Rumour' }
export const NO_RUMOUR: Rumour = -1 as Rumour

/**
 * The queue of rumours (membership updates) that are waiting to be gossiped.
 *
 * The queue holds at most one rumour per member, so the member table bounds its size. An entry only
 * identifies the member, whose current state is read at send time, so newer updates replace older
 * ones automatically. The least-sent rumour goes first, and the newest wins a tie:
 *
 *    sends 0:  9 ⇄ 4 ⇄ 7        There is one linked list for each send count.
 *    sends 1:  2                Sending a rumour moves it to the next list.
 *    sends 2:  5 ⇄ 1            At the retransmit limit, it is removed.
 *
 * Entries are pooled, so memory use depends on the queue length rather than on the cluster size.
 */
export class RumourQueue {
  size = 0
  private pool = EMPTY
  /**
   * The first entry of the linked list for each send count, or −1 if that list is empty. The two
   * bitmasks below mark the non-empty lists.
   */
  private heads = EMPTY
  private listsLow = 0
  private listsHigh = 0
  private free: number = NO_RUMOUR
  private used = 0
  /** Maps each member to the pool offset of its rumour. */
  private readonly index = new MemberHashMap(2)

  /**
   * Queues a rumour about a member, replacing any existing one. `sends` is the initial send count.
   * `accuser` is 0 if the member is alive or has left.
   */
  queue(member: MemberIndex, accuser: number, sends = 0): void {
    const known = this.find(member)
    const entry = known === NO_RUMOUR ? this.allocate(member) : known
    if (known !== NO_RUMOUR) this.unlink(known)
    this.pool[entry + ACCUSER] = accuser
    this.link(entry, sends)
  }

  /**
   * Updates the accuser in the queued rumour about a member, if there is one. Call this when the
   * member's state changes, so that the new state is not gossiped with the previous accuser.
   */
  setAccuser(member: MemberIndex, accuser: number): void {
    const rumour = this.find(member)
    if (rumour !== NO_RUMOUR) this.pool[rumour + ACCUSER] = accuser
  }

  drop(member: MemberIndex): void {
    const rumour = this.find(member)
    if (rumour !== NO_RUMOUR) this.release(rumour)
  }

  /** Returns the rumour about a member, or `NO_RUMOUR` if none is queued. */
  find(member: MemberIndex): Rumour {
    const at = this.index.find(member)
    return at < 0 ? NO_RUMOUR : (this.index.cells[at + 1] as Rumour)
  }

  /** Counts one transmission, and removes the rumour once it has been sent `budget` times. */
  recordSend(rumour: Rumour, budget: number): void {
    const sends = this.pool[rumour + SENDS] + 1
    if (sends >= budget) return this.release(rumour)
    this.unlink(rumour)
    this.link(rumour, sends)
  }

  /** Returns how often the rumour about a member has been sent, or −1 if none is queued. */
  sendsOf(member: MemberIndex): number {
    const rumour = this.find(member)
    return rumour === NO_RUMOUR ? -1 : this.pool[rumour + SENDS]
  }

  /** Returns the accuser named in the rumour about a member, or 0 if none is queued. */
  accuserOf(member: MemberIndex): number {
    const rumour = this.find(member)
    return rumour === NO_RUMOUR ? 0 : this.accuser(rumour)
  }

  /** Returns the rumour with the highest priority, or `NO_RUMOUR` if the queue is empty. */
  first(): Rumour {
    return this.firstFrom(0)
  }

  /** Returns the next rumour in priority order, or `NO_RUMOUR` at the end of the queue. */
  after(rumour: Rumour): Rumour {
    const next = this.pool[rumour + NEXT]
    return next >= 0 ? (next as Rumour) : this.firstFrom(this.pool[rumour + SENDS] + 1)
  }

  memberOf(rumour: Rumour): MemberIndex {
    return this.pool[rumour + MEMBER] as MemberIndex
  }

  accuser(rumour: Rumour): number {
    return this.pool[rumour + ACCUSER]
  }

  private firstFrom(sends: number): Rumour {
    const low = sends < 32 ? this.listsLow & (-1 << sends) : 0
    if (low !== 0) return this.heads[lowestBit(low)] as Rumour
    const high = sends < 32 ? this.listsHigh : this.listsHigh & (-1 << (sends - 32))
    return (high === 0 ? NO_RUMOUR : this.heads[32 + lowestBit(high)]) as Rumour
  }

  private release(entry: number): void {
    this.size--
    this.unlink(entry)
    this.index.remove(this.index.find(this.pool[entry + MEMBER]))
    this.pool[entry + NEXT] = this.free
    this.free = entry
  }

  private link(entry: number, sends: number): void {
    const { pool, heads } = this
    const head = heads[sends]
    pool[entry + SENDS] = sends
    pool[entry + PREVIOUS] = -1
    pool[entry + NEXT] = head
    if (head >= 0) pool[head + PREVIOUS] = entry
    else this.toggleListBit(sends)
    heads[sends] = entry
  }

  private unlink(entry: number): void {
    const { pool } = this
    const next = pool[entry + NEXT]
    const previous = pool[entry + PREVIOUS]
    if (next >= 0) pool[next + PREVIOUS] = previous
    if (previous >= 0) pool[previous + NEXT] = next
    else {
      const sends = pool[entry + SENDS]
      this.heads[sends] = next
      if (next < 0) this.toggleListBit(sends)
    }
  }

  /** Updates the bitmask when the list for `sends` becomes empty or non-empty. */
  private toggleListBit(sends: number): void {
    if (sends < 32) this.listsLow ^= 1 << sends
    else this.listsHigh ^= 1 << (sends - 32)
  }

  private allocate(member: MemberIndex): number {
    let entry = this.free
    if (entry >= 0) this.free = this.pool[entry + NEXT]
    else {
      if (this.used === this.pool.length) this.grow()
      entry = this.used
      this.used += ENTRY
    }
    this.size++
    this.pool[entry + MEMBER] = member
    const at = this.index.add(member)
    this.index.cells[at + 1] = entry
    return entry
  }

  private grow(): void {
    if (this.heads.length === 0) this.heads = new Int32Array(MAX_SENDS).fill(-1)
    const larger = new Int32Array(Math.max(3 * ENTRY, 2 * this.pool.length))
    larger.set(this.pool)
    this.pool = larger
  }
}

function lowestBit(bits: number): number {
  return 31 - Math.clz32(bits & -bits)
}

/**
 * Returns how many times each member retransmits an update in a cluster of `n` members. See
 * `EngineOptions.rumourBudget` for the formulas.
 *
 * With `ln`, the probability that any member misses an update is below e⁻¹⁰ in clusters of 148 or
 * more members, and below (n+1)⁻² in smaller clusters (`npm run sim -- run rumour-residue`). With
 * `memberlist`, a member occasionally misses an update and receives it only in a later sync.
 */
export function rumourBudget(formula: 'ln' | 'swim' | 'memberlist', n: number): number {
  if (formula === 'memberlist') return 4 * Math.ceil(Math.log10(n + 1))
  const swim = 3 * Math.log(n + 1)
  return Math.ceil(formula === 'swim' ? swim : Math.min(swim, Math.log(n + 1) + 10))
}
