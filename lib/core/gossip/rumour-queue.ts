import type { MemberIndex } from '../view/directory.js'
import { MemberHashMap } from '../view/member-hash-map.js'

/** Upper bound of budgets: with 10⁶ members `ln` gives 24, at most doubled for loss, and `swim` 42. */
const MAX_SENDS = 64
const EMPTY = new Int32Array(0)

/** The offsets of an entry's numbers in the pool. A free entry has the next free one at NEXT. */
const NEXT = 0
const PREVIOUS = 1
const MEMBER = 2
const SENDS = 3
const ACCUSER = 4
const ENTRY = 5

/** A rumour's place in the pool: it is valid until that rumour ends. */
export type Rumour = number & { readonly brand: 'Rumour' }
export const NO_RUMOUR: Rumour = -1 as Rumour

/**
 * The queue of rumours: at most one per member, so the member table bounds it. A rumour does not
 * store the claim: what is sent is the member's current word, so a newer claim replaces an older one
 * by itself. The least sent rumour goes first, and of those the newest:
 *
 *     sends 0:  9 ⇄ 4 ⇄ 7        every rumour is in the list of its send count;
 *     sends 1:  2                a send moves it one list down;
 *     sends 2:  5 ⇄ 1            at the budget it is dropped
 *
 * Entries are in a pool, so that memory grows with the rumours in the queue, not with the table.
 */
export class RumourQueue {
  size = 0
  private pool = EMPTY
  /** The first entry of each list, or −1; then a bit for each list that is not empty. */
  private heads = EMPTY
  private listsLow = 0
  private listsHigh = 0
  private free: number = NO_RUMOUR
  private used = 0
  /** The second number of a cell is the rumour. */
  private readonly index = new MemberHashMap(2)

  /** Queues a rumour, or restarts it, as if sent `sends` times. The accuser is 0 for alive and left. */
  queue(member: MemberIndex, accuser: number, sends = 0): void {
    const known = this.find(member)
    const entry = known === NO_RUMOUR ? this.allocate(member) : known
    if (known !== NO_RUMOUR) this.unlink(known)
    this.pool[entry + ACCUSER] = accuser
    this.link(entry, sends)
  }

  /**
   * Names another accuser in the rumour about a member, if there is one: the member's word has changed. The
   * accuser of an earlier word would else be taken for one of this word.
   */
  setAccuser(member: MemberIndex, accuser: number): void {
    const rumour = this.find(member)
    if (rumour !== NO_RUMOUR) this.pool[rumour + ACCUSER] = accuser
  }

  drop(member: MemberIndex): void {
    const rumour = this.find(member)
    if (rumour !== NO_RUMOUR) this.release(rumour)
  }

  /** The rumour about a member, or NO_RUMOUR. */
  find(member: MemberIndex): Rumour {
    const at = this.index.find(member)
    return at < 0 ? NO_RUMOUR : (this.index.cells[at + 1] as Rumour)
  }

  /** Counts a send. Once the budget is reached, the rumour is dropped. */
  recordSend(rumour: Rumour, budget: number): void {
    const sends = this.pool[rumour + SENDS] + 1
    if (sends >= budget) return this.release(rumour)
    this.unlink(rumour)
    this.link(rumour, sends)
  }

  /** Sends so far of the rumour about a member; −1 if there is none. */
  sendsOf(member: MemberIndex): number {
    const rumour = this.find(member)
    return rumour === NO_RUMOUR ? -1 : this.pool[rumour + SENDS]
  }

  /** The accuser in the rumour about a member; 0 if there is no rumour. */
  accuserOf(member: MemberIndex): number {
    const rumour = this.find(member)
    return rumour === NO_RUMOUR ? 0 : this.accuser(rumour)
  }

  /** The rumour to be sent first, or NO_RUMOUR. */
  first(): Rumour {
    return this.firstFrom(0)
  }

  /** The rumour to be sent after this one, or NO_RUMOUR. */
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

  /** See `SwimNode.warm`. */
  warm(): number {
    return this.size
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

  /** Flips the bit of a list that has got its first entry, or lost its last. */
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
 * Sends of a rumour in a cluster of n members; see `ProtocolOptions.rumourBudget`. With m sends each, a part
 * e⁻ᵐ of the members misses it. So with `ln` any member does with a chance below e⁻¹⁰ from 148 members on,
 * and below (n+1)⁻² before (`gyre sim run rumour-residue`). `memberlist` misses a member now and then, which
 * then takes a sync.
 */
export function rumourBudget(formula: 'ln' | 'swim' | 'memberlist', n: number): number {
  if (formula === 'memberlist') return 4 * Math.ceil(Math.log10(n + 1))
  const swim = 3 * Math.log(n + 1)
  return Math.ceil(formula === 'swim' ? swim : Math.min(swim, Math.log(n + 1) + 10))
}
