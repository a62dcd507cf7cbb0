import { readEndpoint, type Endpoint } from '../../base/endpoint.js'
import { hash32 } from '../../base/hash.js'
import { sameBytes, utf8Equals, utf8Length, utf8Read, utf8Write } from '../../base/utf8.js'

/** A member's index in this process's tables. Never sent; reused once the member is forgotten. */
export type MemberIndex = number & { readonly brand: 'MemberIndex' }
/** Stands for no member. */
export const NO_MEMBER: MemberIndex = -1 as MemberIndex

/** @deprecated Use `NO_MEMBER`. */
export const NO_SLOT: MemberIndex = NO_MEMBER

/** The seeds of the two hashes of an id (proto/gyre.proto). */
const ID_SEED = 0x67797265
const ID_SEED_HIGH = 0x72696e67

export const MAX_ID_BYTES = 128

/** A cell of the index: member + 1, the lower hash, the length, and as much of the id as there is room. */
const CELL = 8
const HASH = 1
const LENGTH = 2
const TEXT = 3
const TEXT_BYTES = 4 * (CELL - TEXT)

/**
 * Maps ids to indexes in the member table, and back. An id in a packet is looked up by its bytes, without
 * decoding them.
 *
 *     id bytes ── hash32 ──► cell [member + 1, hash, length, id …] ──► member ──► id, hashes
 *
 * An id of up to 20 bytes is compared within its cell, so that a look-up reads one cache line; each
 * packet takes one or more look-ups. Open addressing; a cell whose first number is 0 is empty.
 *
 * The content is the same for all nodes, so the engines of a simulation share one directory. A shared
 * directory never forgets a member, since another engine may still know it.
 */
export class Directory {
  /** Indexes in use are below this; a freed one in between has no id. */
  bound = 0
  readonly shared: boolean
  private capacity = 16
  private readonly free: MemberIndex[] = []
  private readonly ids: (string | undefined)[] = []
  private readonly endpoints: (KnownEndpoint | undefined)[] = []
  /** Hashes of each member's id, low and high side by side. */
  private hashes = new Int32Array(32)
  /** A power of two cells, at most three quarters full. */
  private index = new Int32Array(32 * CELL)

  constructor(shared = false) {
    this.shared = shared
  }

  /** The member with an id, by its bytes; NO_MEMBER if it is not known. */
  find(bytes: Uint8Array, offset: number, length: number): MemberIndex {
    const hash = hash32(bytes, offset, length, ID_SEED)
    const { index } = this
    const mask = index.length - 1
    for (let at = homeOf(hash, mask); index[at] !== 0; at = (at + CELL) & mask) {
      const may = index[at + HASH] === hash && index[at + LENGTH] === length
      if (may && this.isAt(at, bytes, offset, length)) return (index[at] - 1) as MemberIndex
    }
    return NO_MEMBER
  }

  private isAt(at: number, bytes: Uint8Array, offset: number, length: number): boolean {
    for (let from = 0; from < Math.min(length, TEXT_BYTES); from += 4) {
      if (this.index[at + TEXT + (from >> 2)] !== wordAt(bytes, offset, from, length)) return false
    }
    if (length <= TEXT_BYTES) return true
    return utf8Equals(this.id((this.index[at] - 1) as MemberIndex), bytes, offset, length)
  }

  /** The member with an id, by its text; NO_MEMBER if it is not known, or not a valid id. */
  findId(id: string): MemberIndex {
    const length = utf8Length(id)
    if (length < 1 || length > MAX_ID_BYTES) return NO_MEMBER
    utf8Write(id, scratch, 0)
    return this.find(scratch, 0, length)
  }

  /** The member with an id, by its valid bytes; a new index if the id is not known yet. */
  enter(bytes: Uint8Array, offset: number, length: number): MemberIndex {
    const known = this.find(bytes, offset, length)
    if (known !== NO_MEMBER) return known
    const member = this.free.pop() ?? (this.bound++ as MemberIndex)
    if (this.bound > this.capacity) this.grow()
    if (4 * (this.bound + 1) * CELL > 3 * this.index.length) this.growIndex()
    this.ids[member] = utf8Read(bytes, offset, length)
    this.insert(member, bytes, offset, length)
    return member
  }

  /** Enters an id by its valid text. */
  enterId(id: string): MemberIndex {
    return this.enter(scratch, 0, utf8Write(id, scratch, 0))
  }

  /** Gives a member another id, before any engine has used it. */
  rename(member: MemberIndex, id: string): void {
    const length = utf8Write(id, scratch, 0)
    this.unindex(member)
    this.ids[member] = id
    this.insert(member, scratch, 0, length)
  }

  /** Forgets an id, unless the directory is shared. */
  leave(member: MemberIndex): void {
    if (this.shared) return
    this.unindex(member)
    this.ids[member] = undefined
    this.free.push(member)
  }

  /**
   * The text of a member's endpoint, which is given in wire form. The last one of each member is cached,
   * since the same endpoint is asked for again and again.
   */
  endpoint(member: MemberIndex, bytes: Uint8Array, offset: number, length: number): Endpoint {
    return this.knownEndpoint(member, bytes, offset, length).text
  }

  /** Returns the same as `endpoint`, and a copy of the bytes. */
  knownEndpoint(
    member: MemberIndex,
    bytes: Uint8Array,
    offset: number,
    length: number,
  ): KnownEndpoint {
    const known = this.endpoints[member]
    if (known !== undefined && sameBytes(known.bytes, bytes, offset, length)) return known
    const text = readEndpoint(bytes, offset, length)
    return (this.endpoints[member] = { bytes: bytes.slice(offset, offset + length), text })
  }

  id(member: MemberIndex): string {
    return this.ids[member] as string
  }

  /** The lower hash of the id. Updates also name accusers by it. */
  hash(member: MemberIndex): number {
    return this.hashes[2 * member]
  }

  hashHigh(member: MemberIndex): number {
    return this.hashes[2 * member + 1]
  }

  /** Reads the cell where the look-up of this id starts, ahead of time. See `SwimNode.warm`. */
  warm(member: MemberIndex): number {
    return this.index[homeOf(this.hashes[2 * member], this.index.length - 1)]
  }

  private grow(): void {
    this.capacity *= 2
    const hashes = new Int32Array(2 * this.capacity)
    hashes.set(this.hashes)
    this.hashes = hashes
  }

  private growIndex(): void {
    const old = this.index
    const mask = 2 * old.length - 1
    this.index = new Int32Array(2 * old.length)
    for (let from = 0; from < old.length; from += CELL) {
      if (old[from] === 0) continue
      let at = homeOf(old[from + HASH], mask)
      while (this.index[at] !== 0) at = (at + CELL) & mask
      this.index.set(old.subarray(from, from + CELL), at)
    }
  }

  private insert(member: MemberIndex, bytes: Uint8Array, offset: number, length: number): void {
    const { index, hashes } = this
    hashes[2 * member] = hash32(bytes, offset, length, ID_SEED)
    hashes[2 * member + 1] = hash32(bytes, offset, length, ID_SEED_HIGH)
    const mask = index.length - 1
    let at = homeOf(this.hash(member), mask)
    while (index[at] !== 0) at = (at + CELL) & mask
    index[at] = member + 1
    index[at + HASH] = this.hash(member)
    index[at + LENGTH] = length
    for (let from = 0; from < TEXT_BYTES; from += 4) {
      index[at + TEXT + (from >> 2)] = wordAt(bytes, offset, from, length)
    }
  }

  /** Removes a member's cell. Later cells of its chain move up, so that no look-up ends at the hole. */
  private unindex(member: MemberIndex): void {
    const { index } = this
    const mask = index.length - 1
    let hole = homeOf(this.hash(member), mask)
    while (index[hole] !== member + 1) hole = (hole + CELL) & mask
    for (let at = (hole + CELL) & mask; index[at] !== 0; at = (at + CELL) & mask) {
      const home = homeOf(index[at + HASH], mask)
      if (((at - home) & mask) < ((at - hole) & mask)) continue
      index.copyWithin(hole, at, at + CELL)
      hole = at
    }
    index[hole] = 0
  }
}

/** The place where the look-up of an id with this hash starts in the index. */
function homeOf(hash: number, mask: number): number {
  return Math.imul(hash, CELL) & mask
}

/** Four bytes of an id as one number; zeros behind its end. */
function wordAt(bytes: Uint8Array, offset: number, from: number, length: number): number {
  const at = offset + from
  const rest = length - from
  if (rest >= 4) {
    return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)
  }
  let word = 0
  for (let i = 0; i < rest; i++) word |= bytes[at + i] << (8 * i)
  return word
}

/** An endpoint in wire form and as text. */
export interface KnownEndpoint {
  readonly bytes: Uint8Array
  readonly text: Endpoint
}

const scratch = new Uint8Array(MAX_ID_BYTES)
