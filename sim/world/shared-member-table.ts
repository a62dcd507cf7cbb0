import { sameBytes } from '../../lib/base/utf8.js'
import {
  NO_MEMBER,
  NO_WORD,
  type AddressView,
  type MemberDirectory,
  type Endpoint,
  type MemberTable,
  type MemberIndex,
  type Word,
} from '../../lib/membership/core/index.js'
import type { MembershipViewStorage } from './membership-view-storage.js'

/** The member table of one engine, backed by the `MembershipViewStorage` that all engines share. */
export class SharedMemberTable implements MemberTable {
  proofs: MemberTable['proofs']
  bound: number
  size: number
  private readonly views: MembershipViewStorage
  private readonly directory: MemberDirectory
  private readonly observer: number
  private readonly maxSize: number

  constructor(views: MembershipViewStorage, observer: number, known: number, maxSize: number) {
    this.views = views
    this.directory = views.directory
    this.observer = observer
    this.bound = this.size = known
    this.maxSize = maxSize
    views.admit(observer)
  }

  get full(): boolean {
    return this.size >= this.maxSize
  }

  find(bytes: Uint8Array, offset: number, length: number): MemberIndex {
    return this.known(this.directory.find(bytes, offset, length))
  }

  findId(id: string): MemberIndex {
    return this.known(this.directory.findId(id))
  }

  private known(member: MemberIndex): MemberIndex {
    return member !== NO_MEMBER && this.has(member) ? member : NO_MEMBER
  }

  add(member: MemberIndex): void {
    this.bound = Math.max(this.bound, member + 1)
    this.size++
    this.views.set(this.observer, member, 0, 0)
  }

  remove(member: MemberIndex): void {
    this.size--
    this.views.set(this.observer, member, NO_WORD, 0)
  }

  has(member: number): member is MemberIndex {
    return member < this.bound && this.views.word(this.observer, member) !== NO_WORD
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
    return this.views.word(this.observer, member)
  }

  setWord(member: MemberIndex, word: Word): void {
    this.views.set(this.observer, member, word, this.views.address(this.observer, member))
  }

  endpoint(member: MemberIndex): Endpoint {
    return this.views.endpoint(this.observer, member)
  }

  endpointLength(member: MemberIndex): number {
    return this.views.addressAt(this.observer, member).endpoint.length
  }

  copyEndpoint(member: MemberIndex, out: Uint8Array, at: number): number {
    const { endpoint } = this.views.addressAt(this.observer, member)
    for (let i = 0; i < endpoint.length; i++) out[at + i] = endpoint[i]
    return at + endpoint.length
  }

  sameEndpoint(member: MemberIndex, bytes: Uint8Array, offset: number, length: number): boolean {
    return sameBytes(this.views.addressAt(this.observer, member).endpoint, bytes, offset, length)
  }

  meta(member: MemberIndex): Uint8Array {
    return this.views.addressAt(this.observer, member).meta
  }

  degraded(member: MemberIndex): boolean {
    return this.views.addressAt(this.observer, member).degraded === 1
  }

  addressIncarnation(member: MemberIndex): number {
    return this.views.addressAt(this.observer, member).incarnation
  }

  setAddress(
    member: MemberIndex,
    incarnation: number,
    address: AddressView,
    bytes: Uint8Array,
  ): void {
    const { views, observer } = this
    const index = views.intern(member, incarnation, address, bytes)
    views.set(observer, member, views.word(observer, member), index)
  }
}
