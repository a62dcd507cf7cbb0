import { ENDPOINT_BYTES_MAX, writeEndpoint, type Endpoint } from '../../base/endpoint.js'
import type { MemberIndex } from './directory.js'
import type { State, Word } from './status-word.js'

export const MAX_META_BYTES = 1_024

/** Stands for a member that is not known. No real word equals it: no incarnation gets that high. */
export const NO_WORD: Word = -1

/** Offsets of an endpoint and metadata in the bytes of a packet. */
export interface AddressView {
  readonly endpointOffset: number
  readonly endpointLength: number
  readonly metaOffset: number
  readonly metaLength: number
  /** 1: the member reports that it is slow. */
  readonly degraded: number
}

/**
 * Knowledge of one node about each member, by `MemberIndex`. Only `Membership` and `OwnRecord` set words.
 * Production uses `DenseTable`. The simulator has its own table, in which many nodes share what they
 * agree on.
 */
export interface MemberTable {
  /** Indexes in use are below this; not every one below it is in use. */
  readonly bound: number
  /** Members known. */
  readonly size: number
  /** Whether there is no room for another member. */
  readonly full: boolean
  /** The index of a member, by the bytes or the text of its id; NO_MEMBER if it is not known. */
  find(bytes: Uint8Array, offset: number, length: number): MemberIndex
  findId(id: string): MemberIndex
  /** Adds a member by its index in the directory. Until set, its word is 0, and it has no address. */
  add(member: MemberIndex): void
  /** Forgets a member; its index may be used again. */
  remove(member: MemberIndex): void
  /** Whether the index is in use. */
  has(member: number): member is MemberIndex
  id(member: MemberIndex): string
  /** The lower and the higher hash of the id. */
  hash(member: MemberIndex): number
  hashHigh(member: MemberIndex): number
  /** NO_WORD if the index is not in use. */
  word(member: MemberIndex): Word
  setWord(member: MemberIndex, word: Word): void
  endpoint(member: MemberIndex): Endpoint
  endpointLength(member: MemberIndex): number
  /** Copies the endpoint's wire form to `out`; returns the position after it. */
  copyEndpoint(member: MemberIndex, out: Uint8Array, at: number): number
  sameEndpoint(member: MemberIndex, bytes: Uint8Array, offset: number, length: number): boolean
  meta(member: MemberIndex): Uint8Array
  /** Whether the member reports that it is slow. */
  degraded(member: MemberIndex): boolean
  /** The members' signatures of their own records; undefined: records are not signed. */
  proofs?: { of(member: MemberIndex, state: State): Uint8Array } | undefined
  /** The incarnation that its endpoint and metadata belong to; −1: none yet. */
  addressIncarnation(member: MemberIndex): number
  /** Copies endpoint and metadata out of `bytes`, where `address` says that they are; and `degraded`. */
  setAddress(
    member: MemberIndex,
    incarnation: number,
    address: AddressView,
    bytes: Uint8Array,
  ): void
}

/** Sets an address that is not in the bytes of a packet. */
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
