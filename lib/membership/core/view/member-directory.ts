import { readEndpoint, type Endpoint } from '../../../base/endpoint.js'
import { hash32 } from '../../../base/hash.js'
import { sameBytes, utf8Equals, utf8Length, utf8Read, utf8Write } from '../../../base/utf8.js'

/**
 * A member's index in the member table. Indexes are local to one process, and are reused after a
 * member is removed.
 */
export type MemberIndex = number & { readonly brand: 'MemberIndex' }
/** The `MemberIndex` value that means "no member". */
export const NO_MEMBER: MemberIndex = -1 as MemberIndex

/** The seeds for the two hashes of a member id, as specified in proto/gyre.proto. */
const ID_SEED = 0x67797265
const ID_SEED_HIGH = 0x72696e67

export const MAX_ID_BYTES = 128

/**
 * Layout of a hash table cell: the member index plus one, the id's low hash, the id's length, and
 * the first bytes of the id.
 */
const CELL = 8
const HASH = 1
const LENGTH = 2
const TEXT = 3
const TEXT_BYTES = 4 * (CELL - TEXT)

/**
 * Maps member ids to member indexes and back. An id in a packet is looked up directly by its bytes,
 * without decoding it:
 *
 *    id bytes ── hash32 ──► cell [member + 1, hash, length, id …] ──► member ──► id, hashes
 *
 * The hash table uses open addressing, and a cell that starts with 0 is empty. Ids of up to 20
 * bytes are stored inline, so that the lookups for each packet usually read only one cache line
 * each.
 *
 * All engines in a simulation share one directory. A shared directory never removes a member,
 * because another engine may still refer to it.
 */
export class MemberDirectory {
  /** All indexes in use are below this value. Some indexes below it may be free. */
  bound = 0
  readonly shared: boolean
  private capacity = 16
  private readonly free: MemberIndex[] = []
  private readonly ids: (string | undefined)[] = []
  private readonly endpoints: (KnownEndpoint | undefined)[] = []
  /** The low and high hashes of each member's id, interleaved. */
  private hashes = new Int32Array(32)
  /**
   * The hash table. Its number of cells is a power of two, and at most three quarters are occupied.
   */
  private index = new Int32Array(32 * CELL)

  constructor(shared = false) {
    this.shared = shared
  }

  /** Looks up a member by the UTF-8 bytes of its id. Returns `NO_MEMBER` if the id is unknown. */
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

  /** Looks up a member by its id. Returns `NO_MEMBER` if the id is unknown or invalid. */
  findId(id: string): MemberIndex {
    const length = utf8Length(id)
    if (length < 1 || length > MAX_ID_BYTES) return NO_MEMBER
    utf8Write(id, scratch, 0)
    return this.find(scratch, 0, length)
  }

  /**
   * Returns the index for an id, assigning a new index if the id is unknown. The bytes must be a
   * valid id.
   */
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

  /** Works like `enter`, but takes the id as a string. */
  enterId(id: string): MemberIndex {
    return this.enter(scratch, 0, utf8Write(id, scratch, 0))
  }

  /** Changes the id of a member. This is allowed only before any `SwimNode` has used the member. */
  rename(member: MemberIndex, id: string): void {
    const length = utf8Write(id, scratch, 0)
    this.unindex(member)
    this.ids[member] = id
    this.insert(member, scratch, 0, length)
  }

  /** Removes an id and frees its index. Does nothing if the directory is shared. */
  leave(member: MemberIndex): void {
    if (this.shared) return
    this.unindex(member)
    this.ids[member] = undefined
    this.free.push(member)
  }

  /**
   * Decodes a member's endpoint from its wire format. The last result for each member is cached,
   * because endpoints rarely change.
   */
  endpoint(member: MemberIndex, bytes: Uint8Array, offset: number, length: number): Endpoint {
    return this.knownEndpoint(member, bytes, offset, length).text
  }

  /** Works like `endpoint`, but also returns a copy of the encoded bytes. */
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

  /**
   * Returns the low 32 bits of the hash of the member's id. Updates use this value to identify the
   * member as an accuser.
   */
  hash(member: MemberIndex): number {
    return this.hashes[2 * member]
  }

  hashHigh(member: MemberIndex): number {
    return this.hashes[2 * member + 1]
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

  /**
   * Removes a member's cell, and shifts the following cells back so that lookups do not stop at the
   * gap.
   */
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

/** Returns the offset in the hash table at which the lookup for a hash starts. */
function homeOf(hash: number, mask: number): number {
  return Math.imul(hash, CELL) & mask
}

/**
 * Reads four bytes of an id as a little-endian integer, padding with zeros past the end of the id.
 */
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

/** An endpoint in both its wire format and its string form. */
export interface KnownEndpoint {
  readonly bytes: Uint8Array
  readonly text: Endpoint
}

const scratch = new Uint8Array(MAX_ID_BYTES)
