import { ENDPOINT_BYTES_MAX, writeEndpoint, type Endpoint } from '../../../base/endpoint.js'
import { sameBytes } from '../../../base/utf8.js'
import type { MemberIndex } from './member-directory.js'
import type { State, Word } from './status-word.js'

export const MAX_META_BYTES = 1_024

/**
 * The status word (packed incarnation and state) that represents an unknown member. No real member
 * can have this value, because the incarnation that it encodes is too high to be accepted.
 */
export const NO_WORD: Word = -1

/** The location of a member's endpoint and metadata within the bytes of a packet. */
export interface AddressView {
  readonly endpointOffset: number
  readonly endpointLength: number
  readonly metaOffset: number
  readonly metaLength: number
  /** Set to 1 if the member reports that it is running slowly, and to 0 otherwise. */
  readonly degraded: number
}

/**
 * Stores one node's record of each member, indexed by `MemberIndex`. Only `Membership` and
 * `LocalMemberRecord` may change a member's state. Production uses `DenseMemberTable`, while the simulator has an
 * implementation in which nodes share identical records.
 */
export interface MemberTable {
  /** All indexes in use are below this value. Some indexes below it may be free. */
  readonly bound: number
  /** The number of members in the table, including tombstones. */
  readonly size: number
  /** True if the table has no room for another member. */
  readonly full: boolean
  /**
   * Looks up a member by the UTF-8 bytes of its id. Returns `NO_MEMBER` if the member is unknown.
   */
  find(bytes: Uint8Array, offset: number, length: number): MemberIndex
  findId(id: string): MemberIndex
  /**
   * Adds a member under the index that the directory assigned to it. Initially, its status word is
   * 0 and it has no address.
   */
  add(member: MemberIndex): void
  /** Removes a member, after which its index may be reused. */
  remove(member: MemberIndex): void
  /** Returns true if the index belongs to a member in this table. */
  has(member: number): member is MemberIndex
  id(member: MemberIndex): string
  /**
   * Returns the low 32 bits of the hash of the member's id. `hashHigh` returns the high 32 bits.
   */
  hash(member: MemberIndex): number
  hashHigh(member: MemberIndex): number
  /**
   * Returns the member's status word, which packs its incarnation and state, or `NO_WORD` if the
   * index is not in use.
   */
  word(member: MemberIndex): Word
  setWord(member: MemberIndex, word: Word): void
  endpoint(member: MemberIndex): Endpoint
  endpointLength(member: MemberIndex): number
  /**
   * Copies the member's encoded endpoint into `out` at offset `at`. Returns the offset after the
   * last byte written.
   */
  copyEndpoint(member: MemberIndex, out: Uint8Array, at: number): number
  sameEndpoint(member: MemberIndex, bytes: Uint8Array, offset: number, length: number): boolean
  meta(member: MemberIndex): Uint8Array
  /** Returns true if the member reports that it is running slowly. */
  degraded(member: MemberIndex): boolean
  /**
   * Provides the signature with which each member signed its own record. This property is undefined
   * if the cluster does not use signatures.
   */
  proofs?: { of(member: MemberIndex, state: State): Uint8Array } | undefined
  /**
   * Returns the incarnation in which the member's endpoint and metadata were published, or −1 if
   * they are not set yet.
   */
  addressIncarnation(member: MemberIndex): number
  /**
   * Sets a member's endpoint, metadata and `degraded` flag. `address` gives the location of the
   * endpoint and metadata in `bytes`.
   */
  setAddress(
    member: MemberIndex,
    incarnation: number,
    address: AddressView,
    bytes: Uint8Array,
  ): void
}

/**
 * Sets a member's endpoint, metadata and `degraded` flag from plain values rather than from a
 * packet.
 */
export function setAddress(
  table: MemberTable,
  member: MemberIndex,
  incarnation: number,
  address: { readonly endpoint: Endpoint; readonly meta: Uint8Array; readonly degraded: boolean },
): void {
  const { endpoint, meta } = address
  const bytes = new Uint8Array(ENDPOINT_BYTES_MAX + meta.length)
  const endpointLength = writeEndpoint(endpoint, bytes, 0)
  bytes.set(meta, endpointLength)
  const places = { endpointOffset: 0, metaOffset: endpointLength }
  const lengths = { endpointLength, metaLength: meta.length }
  const degraded = address.degraded ? 1 : 0
  table.setAddress(member, incarnation, { ...places, ...lengths, degraded }, bytes)
}

/** Returns true if the metadata in a packet equals the member's stored metadata. */
export function sameMeta(
  table: MemberTable,
  member: MemberIndex,
  address: AddressView,
  bytes: Uint8Array,
): boolean {
  return sameBytes(table.meta(member), bytes, address.metaOffset, address.metaLength)
}
