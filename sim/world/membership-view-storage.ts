import { sameBytes } from '../../lib/base/utf8.js'
import {
  ENDPOINT_BYTES_MAX,
  NO_WORD,
  ViewHash,
  writeEndpoint,
  type AddressView,
  type MemberDirectory,
  type Endpoint,
  type KnownView,
  type MemberIndex,
  type Word,
} from '../../lib/membership/core/index.js'

/**
 * The number of members per block. A member is stored in a block only while the observers disagree
 * about it. One observer's entries in a block fill two cache lines.
 */
const BLOCK = 16

/** The endpoint and metadata of a member, stored once for all observers that know them. */
interface Address {
  readonly incarnation: number
  readonly endpoint: Uint8Array
  readonly text: Endpoint
  readonly meta: Uint8Array
  readonly degraded: number
}

const NO_BYTES = new Uint8Array(0)
const NO_ADDRESS: Address = {
  incarnation: -1,
  endpoint: NO_BYTES,
  text: '' as Endpoint,
  meta: NO_BYTES,
  degraded: 0,
}

/**
 * Stores the membership views of all simulated nodes, using memory in proportion to their
 * disagreements instead of n². If all observers agree about a member (the subject), only one status
 * word (packed incarnation and state) and one address are stored. A disputed subject gets a place
 * in a block, which has one entry per observer.
 *
 *     subject      0      1      2      3                 block 0: observer 0   1   2   3
 *     word         a      a      ·      a                 subject 2         s   a   a   ·
 *     disputed     −      −      0      −
 *
 * The subject leaves its block when all observers agree again.
 *
 * With separate tables, 10,000 nodes would need more than 600 MB, and every event would cause cache
 * misses. The id directory never removes an id, so a simulation must not create an unbounded number
 * of ids.
 */
export class MembershipViewStorage {
  readonly directory: MemberDirectory
  private readonly nodes: number
  /**
   * A flag for each observer that indicates whether its member table is in use. `active` is the
   * number of tables in use.
   */
  private readonly inUse: Uint8Array
  private active = 0
  private words: Int32Array
  /**
   * For each member about which all observers agree, the index of its current address in
   * `addresses`.
   */
  private addressOf: Int32Array
  /** For each member about which all observers agree, its current address. */
  private readonly agreed: Address[] = []
  /**
   * The endpoint strings from `agreed`, kept in a separate array because every datagram needs one.
   */
  private readonly agreedTexts: Endpoint[] = []
  private readonly addresses: Address[][] = []
  /** For each member, its place in the blocks, or -1 if all observers agree about it. */
  private places: Int32Array
  private readonly free: number[] = []
  private readonly blocks: Int32Array[] = []
  private placesUsed = 0
  /**
   * Three values for each member about which the observers disagree: the highest status word
   * (packed incarnation and state) that any observer holds, the number of observers that hold that
   * word, and the number of observers that do not know the member.
   */
  private latest: Int32Array
  private holders: Int32Array
  private absent: Int32Array

  constructor(nodes: number, directory: MemberDirectory) {
    this.nodes = nodes
    this.directory = directory
    this.inUse = new Uint8Array(nodes)
    this.words = new Int32Array(nodes).fill(NO_WORD)
    this.addressOf = new Int32Array(nodes)
    this.places = new Int32Array(nodes).fill(-1)
    this.latest = new Int32Array(nodes)
    this.holders = new Int32Array(nodes)
    this.absent = new Int32Array(nodes)
  }

  /** The number of members about which the observers disagree. */
  get disputes(): number {
    return this.placesUsed - this.free.length
  }

  /** Sets the initial view of all observers, in which node i is alive at `endpoints[i]`. */
  begin(endpoints: readonly Endpoint[], word: Word): KnownView {
    const bytes = new Uint8Array(ENDPOINT_BYTES_MAX)
    const view = new ViewHash()
    for (const [subject, endpoint] of endpoints.entries()) {
      const endpointLength = writeEndpoint(endpoint, bytes, 0)
      const none = { endpointOffset: 0, metaOffset: 0, metaLength: 0, degraded: 0 }
      this.words[subject] = word
      this.addressOf[subject] = this.intern(subject, word >>> 2, { ...none, endpointLength }, bytes)
      this.agree(subject, this.addresses[subject][this.addressOf[subject]])
      const { directory } = this
      view.add(
        directory.hash(subject as MemberIndex),
        directory.hashHigh(subject as MemberIndex),
        word,
      )
    }
    return { live: endpoints.length, viewLow: view.low, viewHigh: view.high }
  }

  /**
   * Marks an observer's table as in use. This is allowed only until the observers first disagree
   * about a member.
   */
  admit(observer: number): void {
    this.inUse[observer] = 1
    this.active++
  }

  /**
   * Marks an observer's table as unused. If the remaining observers all agree about a member, their
   * entries for it are merged into one.
   */
  retire(observer: number): void {
    if (this.inUse[observer] !== 1) return
    this.inUse[observer] = 0
    this.active--
    for (let subject = 0; subject < this.places.length; subject++) {
      if (this.places[subject] < 0) continue
      this.recount(subject)
      this.settle(subject)
    }
  }

  word(observer: number, subject: number): Word {
    const place = this.places[subject]
    return place < 0 ? this.words[subject] : this.blocks[place >> 4][cellOf(observer, place)]
  }

  address(observer: number, subject: number): number {
    const place = this.places[subject]
    if (place < 0) return this.addressOf[subject]
    return this.blocks[place >> 4][cellOf(observer, place) + BLOCK]
  }

  addressAt(observer: number, subject: number): Address {
    if (this.places[subject] < 0) return this.agreed[subject]
    return this.addresses[subject]?.[this.address(observer, subject)] ?? NO_ADDRESS
  }

  endpoint(observer: number, subject: number): Endpoint {
    return this.places[subject] < 0
      ? this.agreedTexts[subject]
      : this.addressAt(observer, subject).text
  }

  private agree(subject: number, address: Address): void {
    this.agreed[subject] = address
    this.agreedTexts[subject] = address.text
  }

  set(observer: number, subject: number, word: Word, address: number): void {
    if (subject >= this.places.length) this.grow(subject)
    if (this.places[subject] < 0) this.dispute(subject)
    const place = this.places[subject]
    const block = this.blocks[place >> 4]
    const cell = cellOf(observer, place)
    const old = block[cell]
    block[cell] = word
    block[cell + BLOCK] = address
    if (old !== word) this.count(subject, old, word)
    this.settle(subject)
  }

  /**
   * Returns the index of an address in the member's list of known addresses, adding the address if
   * it is new.
   */
  intern(subject: number, incarnation: number, view: AddressView, bytes: Uint8Array): number {
    const { endpointOffset, endpointLength, metaOffset, metaLength, degraded } = view
    const known = this.addresses[subject] ?? []
    const held = known.findLastIndex((one) => {
      const same = sameBytes(one.endpoint, bytes, endpointOffset, endpointLength)
      return (
        same &&
        one.incarnation === incarnation &&
        one.degraded === degraded &&
        sameBytes(one.meta, bytes, metaOffset, metaLength)
      )
    })
    if (held > 0) return held
    const where = [bytes, endpointOffset, endpointLength] as const
    const { bytes: endpoint, text } = this.directory.knownEndpoint(subject as MemberIndex, ...where)
    const meta = metaLength === 0 ? NO_BYTES : bytes.slice(metaOffset, metaOffset + metaLength)
    const address = { incarnation, endpoint, text, meta, degraded }
    if (known.length > 0) return known.push(address) - 1
    this.addresses[subject] = [NO_ADDRESS, address]
    return 1
  }

  private count(subject: number, old: Word, word: Word): void {
    if (old === NO_WORD) this.absent[subject]--
    else if (old === this.latest[subject]) this.holders[subject]--
    if (word === NO_WORD) this.absent[subject]++
    else if (word === this.latest[subject]) this.holders[subject]++
    else if (this.latest[subject] === NO_WORD || word >>> 0 > this.latest[subject] >>> 0) {
      this.latest[subject] = word
      this.holders[subject] = 1
    }
  }

  private recount(subject: number): void {
    this.latest[subject] = NO_WORD
    this.holders[subject] = this.absent[subject] = 0
    for (let observer = 0; observer < this.nodes; observer++) {
      if (this.inUse[observer] === 0) continue
      const word = this.word(observer, subject)
      if (word === NO_WORD) this.absent[subject]++
      else if (word === this.latest[subject]) this.holders[subject]++
      else if (this.latest[subject] === NO_WORD || word >>> 0 > this.latest[subject] >>> 0) {
        this.latest[subject] = word
        this.holders[subject] = 1
      }
    }
  }

  private dispute(subject: number): void {
    const place = this.free.pop() ?? this.placesUsed++
    const block = (this.blocks[place >> 4] ??= new Int32Array(2 * BLOCK * this.nodes))
    for (let observer = 0; observer < this.nodes; observer++) {
      const cell = cellOf(observer, place)
      block[cell] = this.words[subject]
      block[cell + BLOCK] = this.addressOf[subject]
    }
    this.places[subject] = place
    this.latest[subject] = this.words[subject]
    const known = this.words[subject] !== NO_WORD
    this.holders[subject] = known ? this.active : 0
    this.absent[subject] = known ? 0 : this.active
  }

  /**
   * Merges the per-observer entries for a member into one if all observers now hold the same status
   * and address for it.
   */
  private settle(subject: number): void {
    const { active } = this
    const agreed = this.holders[subject] === active || this.absent[subject] === active
    if (!agreed || active === 0) return
    const first = this.inUse.indexOf(1)
    const address = this.address(first, subject)
    for (let observer = first + 1; observer < this.nodes; observer++) {
      if (this.inUse[observer] === 1 && this.address(observer, subject) !== address) return
    }
    this.words[subject] = this.word(first, subject)
    // All observers hold the same address, so the member's other addresses can be discarded.
    this.agree(subject, this.addresses[subject]?.[address] ?? NO_ADDRESS)
    this.addresses[subject] = [NO_ADDRESS, this.agreed[subject]]
    this.addressOf[subject] = 1
    this.free.push(this.places[subject])
    this.places[subject] = -1
  }

  /**
   * Grows the arrays to make room for new member ids, such as those in forged or corrupted packets.
   */
  private grow(subject: number): void {
    const capacity = Math.max(subject + 1, 2 * this.places.length)
    const larger = (old: Int32Array, fill: number): Int32Array => {
      const array = new Int32Array(capacity).fill(fill, old.length)
      array.set(old)
      return array
    }
    this.words = larger(this.words, NO_WORD)
    this.addressOf = larger(this.addressOf, 0)
    this.places = larger(this.places, -1)
    this.latest = larger(this.latest, 0)
    this.holders = larger(this.holders, 0)
    this.absent = larger(this.absent, 0)
  }
}

/**
 * Returns the offset of an observer's entry in a block. Each observer has one cache line of 16
 * status words, followed by one of 16 address indexes.
 */
function cellOf(observer: number, place: number): number {
  return observer * 2 * BLOCK + (place & (BLOCK - 1))
}
