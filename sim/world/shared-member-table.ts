import { sameBytes } from '../../lib/base/utf8.js'
import {
  NO_SLOT,
  NO_WORD,
  type AddressView,
  type Directory,
  type Endpoint,
  type MemberTable,
  type MemberIndex,
  type Word,
} from '../../lib/core/index.js'
import type { SharedViews } from './shared-view-store.js'

/** The member table of one engine: its part of the `SharedViews` of all engines. */
export class SharedTable implements MemberTable {
  proofs: MemberTable['proofs']
  bound: number
  size: number
  private readonly views: SharedViews
  private readonly directory: Directory
  private readonly observer: number
  private readonly sizeMax: number

  constructor(views: SharedViews, observer: number, known: number, sizeMax: number) {
    this.views = views
    this.directory = views.directory
    this.observer = observer
    this.bound = this.size = known
    this.sizeMax = sizeMax
    views.admit(observer)
  }

  get full(): boolean {
    return this.size >= this.sizeMax
  }

  find(bytes: Uint8Array, offset: number, length: number): MemberIndex {
    return this.known(this.directory.find(bytes, offset, length))
  }

  findId(id: string): MemberIndex {
    return this.known(this.directory.findId(id))
  }

  private known(slot: MemberIndex): MemberIndex {
    return slot !== NO_SLOT && this.has(slot) ? slot : NO_SLOT
  }

  add(slot: MemberIndex): void {
    this.bound = Math.max(this.bound, slot + 1)
    this.size++
    this.views.set(this.observer, slot, 0, 0)
  }

  remove(slot: MemberIndex): void {
    this.size--
    this.views.set(this.observer, slot, NO_WORD, 0)
  }

  has(slot: number): slot is MemberIndex {
    return slot < this.bound && this.views.word(this.observer, slot) !== NO_WORD
  }

  id(slot: MemberIndex): string {
    return this.directory.id(slot)
  }

  hash(slot: MemberIndex): number {
    return this.directory.hash(slot)
  }

  hashHigh(slot: MemberIndex): number {
    return this.directory.hashHigh(slot)
  }

  word(slot: MemberIndex): Word {
    return this.views.word(this.observer, slot)
  }

  setWord(slot: MemberIndex, word: Word): void {
    this.views.set(this.observer, slot, word, this.views.address(this.observer, slot))
  }

  endpoint(slot: MemberIndex): Endpoint {
    return this.views.endpoint(this.observer, slot)
  }

  endpointLength(slot: MemberIndex): number {
    return this.views.addressAt(this.observer, slot).endpoint.length
  }

  copyEndpoint(slot: MemberIndex, out: Uint8Array, at: number): number {
    const { endpoint } = this.views.addressAt(this.observer, slot)
    for (let i = 0; i < endpoint.length; i++) out[at + i] = endpoint[i]
    return at + endpoint.length
  }

  sameEndpoint(slot: MemberIndex, bytes: Uint8Array, offset: number, length: number): boolean {
    return sameBytes(this.views.addressAt(this.observer, slot).endpoint, bytes, offset, length)
  }

  meta(slot: MemberIndex): Uint8Array {
    return this.views.addressAt(this.observer, slot).meta
  }

  degraded(slot: MemberIndex): boolean {
    return this.views.addressAt(this.observer, slot).degraded === 1
  }

  addressIncarnation(slot: MemberIndex): number {
    return this.views.addressAt(this.observer, slot).incarnation
  }

  setAddress(
    slot: MemberIndex,
    incarnation: number,
    address: AddressView,
    bytes: Uint8Array,
  ): void {
    const { views, observer } = this
    const index = views.intern(slot, incarnation, address, bytes)
    views.set(observer, slot, views.word(observer, slot), index)
  }
}
