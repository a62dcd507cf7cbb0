import { assert } from '../../base/error.js'
import { fmix32 } from '../../base/hash.js'
import { NO_TERM, type Term } from './term.js'

/** A member's claim to own some slots, and its term; holder undefined: no member owns them any more. */
export interface Claim {
  readonly holder: string | undefined
  readonly term: Term
  readonly slots: readonly number[]
}

/** The slots are divided into this many parts, which members compare by their hashes. */
export const DIGEST_PARTS = 64

/** Most holders kept at a time. When they are used up, those without slots are dropped. */
const MAX_HOLDERS = 0xffff

/**
 * The highest claim known for each slot. Of two claims the one with the higher term wins, in whatever
 * order they arrive, so all members end up with the same table.
 */
export class ClaimTable {
  readonly slots: number
  private readonly terms: BigInt64Array
  private readonly holders: Uint16Array
  /** Holders' ids by index; index 0 stands for no holder. */
  private readonly ids: (string | undefined)[] = [undefined]
  private readonly indexes = new Map<string, number>()
  private readonly hashes = new Int32Array(DIGEST_PARTS)
  /** How many claims have been merged: tells whether a cached answer still holds. */
  changes = 0

  constructor(slots: number) {
    this.slots = slots
    this.terms = new BigInt64Array(slots)
    this.holders = new Uint16Array(slots)
  }

  /** The term of a slot's claim; `NO_TERM` if we know of none. */
  term(slot: number): Term {
    return this.terms[slot]
  }

  holder(slot: number): string | undefined {
    return this.ids[this.holders[slot]]
  }

  /**
   * Whether a claim may be taken up: it is higher than the one that is known, or that one. Another member
   * under the same term would mean that the slot went elsewhere.
   */
  admits(slot: number, holder: string, term: Term): boolean {
    const known = this.term(slot)
    return known < term || (known === term && this.holder(slot) === holder)
  }

  /** Takes in a claim. False: we know that one already, or a higher one. */
  merge(slot: number, holder: string | undefined, term: Term): boolean {
    // Typed arrays would swallow it.
    assert(slot < this.slots, 'a slot of the ring', slot)
    if (term <= this.terms[slot]) return false
    const index = this.indexOf(holder)
    // More holders than a ring can have: some do not exist.
    if (index === MAX_HOLDERS) return false
    this.changes++
    this.hashes[this.partOf(slot)] ^= this.hashOf(slot)
    this.terms[slot] = term
    this.holders[slot] = index
    this.hashes[this.partOf(slot)] ^= this.hashOf(slot)
    return true
  }

  /** A hash over the claims of each part. */
  digest(): number[] {
    return [...this.hashes]
  }

  /** A hash over the claims on all slots. */
  get hash(): number {
    return this.hashes.reduce((all, part, i) => all ^ fmix32(part ^ i), 0)
  }

  partOf(slot: number): number {
    return Math.floor((slot * DIGEST_PARTS) / this.slots)
  }

  /** The claims on these slots, grouped by term. */
  claimsOn(slots: Iterable<number>): Claim[] {
    const groups: Claim[] = []
    // By holder, since two members can have minted one term: see `Term`.
    const byHolder = new Map<number, Map<Term, number[]>>()
    for (const slot of slots) {
      const term = this.terms[slot]
      if (term === NO_TERM) continue
      const byTerm = byHolder.get(this.holders[slot]) ?? new Map<Term, number[]>()
      let group = byTerm.get(term)
      if (group === undefined) {
        group = []
        groups.push({ holder: this.holder(slot), term, slots: group })
        byHolder.set(this.holders[slot], byTerm.set(term, group))
      }
      group.push(slot)
    }
    return groups
  }

  /** The slots of the parts whose hashes differ, up to this many. */
  differingSlots(digest: readonly number[], most: number): number[] {
    const slots: number[] = []
    this.hashes.forEach((hash, part) => {
      if (hash === digest[part]) return
      const first = Math.ceil((part * this.slots) / DIGEST_PARTS)
      const end = Math.ceil(((part + 1) * this.slots) / DIGEST_PARTS)
      for (let slot = first; slot < end && slots.length < most; slot++) slots.push(slot)
    })
    return slots
  }

  private hashOf(slot: number): number {
    const term = this.terms[slot]
    if (term === NO_TERM) return 0
    return fmix32(fmix32(Number(BigInt.asIntN(32, term)) ^ slot) ^ Number(term >> 32n))
  }

  private forgetUnused(): void {
    const held = Array.from(this.holders, (index) => this.ids[index])
    this.ids.length = 1
    this.indexes.clear()
    held.forEach((id, slot) => void (this.holders[slot] = this.indexOf(id)))
  }

  /** The index of a holder; `IDS_MAX`: there is no room for it. */
  private indexOf(id: string | undefined): number {
    if (id === undefined) return 0
    let index = this.indexes.get(id)
    if (index === undefined) {
      if (this.ids.length === MAX_HOLDERS) this.forgetUnused()
      index = this.ids.length
      if (index === MAX_HOLDERS) return MAX_HOLDERS
      this.ids.push(id)
      this.indexes.set(id, index)
    }
    return index
  }
}
