import { ENDPOINT_BYTES_MAX, type Endpoint, writeEndpoint } from '../../base/endpoint.js'
import { assert } from '../../base/error.js'
import { NO_MEMBER, type Directory, type MemberIndex } from './member-ids.js'
import type { State, Word } from './incarnation-word.js'

export const MAX_META_BYTES = 1_024

/** Stands for a member that is not known. No real word equals it: no incarnation gets that high. */
export const NO_WORD: Word = -1

const NO_META = new Uint8Array(0)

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

/** A struct of arrays over the members of a directory: 27 bytes each. */
export class DenseTable implements MemberTable {
  proofs: MemberTable['proofs']
  bound = 0
  size = 0
  private capacity = 16
  private words = new Int32Array(16).fill(NO_WORD)
  private addressIncarnations = new Int32Array(16)
  private endpointBytes = new Uint8Array(16 * ENDPOINT_BYTES_MAX)
  private endpointLengths = new Uint8Array(16)
  /** Members that report that they are slow. */
  private readonly degradedMembers = new Set<MemberIndex>()
  /** Metadata that is not empty. */
  private readonly metas = new Map<MemberIndex, Uint8Array>()
  private readonly directory: Directory
  private readonly sizeMax: number

  constructor(sizeMax: number, directory: Directory) {
    this.sizeMax = sizeMax
    this.directory = directory
  }

  get full(): boolean {
    return this.size >= this.sizeMax
  }

  find(bytes: Uint8Array, offset: number, length: number): MemberIndex {
    const member = this.directory.find(bytes, offset, length)
    return member !== NO_MEMBER && this.has(member) ? member : NO_MEMBER
  }

  findId(id: string): MemberIndex {
    const member = this.directory.findId(id)
    return member !== NO_MEMBER && this.has(member) ? member : NO_MEMBER
  }

  add(member: MemberIndex): void {
    assert(!this.full, 'room in the member table')
    while (member >= this.capacity) this.grow()
    this.bound = Math.max(this.bound, member + 1)
    this.size++
    this.words[member] = 0
    this.addressIncarnations[member] = -1
    this.endpointLengths[member] = 0
  }

  remove(member: MemberIndex): void {
    this.words[member] = NO_WORD
    this.size--
    this.metas.delete(member)
    this.degradedMembers.delete(member)
    this.directory.leave(member)
  }

  has(member: number): member is MemberIndex {
    return member < this.capacity && this.words[member] !== NO_WORD
  }

  id(member: MemberIndex): string {
    return this.directory.id(member)
  }

  hash(member: MemberIndex): number {
    return this.directory.hash(member)
  }

  hashHigh(member: MemberIndex): number {
    return this.directory.hashHigh(member)
  }

  word(member: MemberIndex): Word {
    return this.words[member]
  }

  setWord(member: MemberIndex, word: Word): void {
    this.words[member] = word
  }

  endpoint(member: MemberIndex): Endpoint {
    const at = member * ENDPOINT_BYTES_MAX
    return this.directory.endpoint(member, this.endpointBytes, at, this.endpointLengths[member])
  }

  endpointLength(member: MemberIndex): number {
    return this.endpointLengths[member]
  }

  copyEndpoint(member: MemberIndex, out: Uint8Array, at: number): number {
    const from = member * ENDPOINT_BYTES_MAX
    const length = this.endpointLengths[member]
    for (let i = 0; i < length; i++) out[at + i] = this.endpointBytes[from + i]
    return at + length
  }

  sameEndpoint(member: MemberIndex, bytes: Uint8Array, offset: number, length: number): boolean {
    if (length !== this.endpointLengths[member]) return false
    const from = member * ENDPOINT_BYTES_MAX
    for (let i = 0; i < length; i++) {
      if (this.endpointBytes[from + i] !== bytes[offset + i]) return false
    }
    return true
  }

  meta(member: MemberIndex): Uint8Array {
    return this.metas.get(member) ?? NO_META
  }

  degraded(member: MemberIndex): boolean {
    return this.degradedMembers.has(member)
  }

  addressIncarnation(member: MemberIndex): number {
    return this.addressIncarnations[member]
  }

  setAddress(
    member: MemberIndex,
    incarnation: number,
    address: AddressView,
    bytes: Uint8Array,
  ): void {
    const { endpointOffset, endpointLength, metaOffset, metaLength } = address
    const at = member * ENDPOINT_BYTES_MAX
    for (let i = 0; i < endpointLength; i++) {
      this.endpointBytes[at + i] = bytes[endpointOffset + i]
    }
    this.endpointLengths[member] = endpointLength
    this.addressIncarnations[member] = incarnation
    if (address.degraded === 1) this.degradedMembers.add(member)
    else this.degradedMembers.delete(member)
    if (metaLength === 0) this.metas.delete(member)
    else this.metas.set(member, bytes.slice(metaOffset, metaOffset + metaLength))
  }

  private grow(): void {
    const used = this.capacity
    this.capacity *= 2
    this.words = grown(this.words, new Int32Array(this.capacity)).fill(NO_WORD, used)
    this.addressIncarnations = grown(this.addressIncarnations, new Int32Array(this.capacity))
    const bytes = new Uint8Array(this.capacity * ENDPOINT_BYTES_MAX)
    this.endpointBytes = grown(this.endpointBytes, bytes)
    this.endpointLengths = grown(this.endpointLengths, new Uint8Array(this.capacity))
  }
}

function grown<T extends Int32Array | Uint8Array>(old: T, larger: T): T {
  larger.set(old)
  return larger
}
