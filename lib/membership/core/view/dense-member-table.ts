import { ENDPOINT_BYTES_MAX, type Endpoint } from '../../../base/endpoint.js'
import { assert } from '../../../base/error.js'
import { NO_MEMBER, type MemberDirectory, type MemberIndex } from './member-directory.js'
import { NO_WORD, type AddressView, type MemberTable } from './member-table.js'
import type { Word } from './status-word.js'

const NO_META = new Uint8Array(0)

/**
 * The default `MemberTable`. It stores each field in a typed array indexed by member, which takes
 * 27 bytes per member.
 */
export class DenseMemberTable implements MemberTable {
  proofs: MemberTable['proofs']
  bound = 0
  size = 0
  private capacity = 16
  private words = new Int32Array(16).fill(NO_WORD)
  private addressIncarnations = new Int32Array(16)
  private endpointBytes = new Uint8Array(16 * ENDPOINT_BYTES_MAX)
  private endpointLengths = new Uint8Array(16)
  /** The members that report that they are running slowly. */
  private readonly degradedMembers = new Set<MemberIndex>()
  /** The metadata of each member that has any. */
  private readonly metas = new Map<MemberIndex, Uint8Array>()
  private readonly directory: MemberDirectory
  private readonly sizeMax: number

  constructor(sizeMax: number, directory: MemberDirectory) {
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
    assert(!this.full, 'the member table to have room for another member')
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
