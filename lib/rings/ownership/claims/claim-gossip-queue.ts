import type { Claim, ClaimTable } from '../model/claim-table.js'
import { utf8Length } from '../../../base/utf8.js'

/** Approximate maximum size of the claims in one datagram. */
const MAX_CLAIMS_BYTES = 1_050
/**
 * `CLAIM_BYTES` is the encoded size of a claim, excluding its holder id and slots. `SLOT_BYTES` is
 * the maximum encoded size of one slot number.
 */
const CLAIM_BYTES = 24
const SLOT_BYTES = 3

/** Maximum number of slots that fit into one datagram. */
const MAX_SLOTS_PER_DATAGRAM = Math.floor((MAX_CLAIMS_BYTES - CLAIM_BYTES) / SLOT_BYTES)

/** Maximum number of times that a claim is gossiped. */
const MAX_SENDS = 63

/**
 * The queue of slots whose ownership claims still have to be gossiped. Claims that have been sent
 * the fewest times go first. The queue stores only slot numbers and reads each claim from the table
 * when sending, so an outdated claim is never sent.
 */
export class ClaimGossipQueue {
  private readonly claims: ClaimTable
  /** The number of remaining transmissions for each slot. */
  private readonly left: Uint8Array
  /**
   * Slots with the same number of remaining transmissions form a circular doubly linked list in
   * insertion order. These arrays hold the links, and the index `slots + sends` is the sentinel of
   * the list for `sends` transmissions.
   */
  private readonly after: Int32Array
  private readonly before: Int32Array
  /** Number of slots that have transmissions remaining. */
  private count = 0

  constructor(claims: ClaimTable) {
    this.claims = claims
    this.left = new Uint8Array(claims.slots)
    this.after = new Int32Array(claims.slots + MAX_SENDS + 1).map((_, place) => place)
    this.before = this.after.slice()
  }

  get hasPending(): boolean {
    return this.count > 0
  }

  /** The number of datagrams needed to send every queued claim once. The value is at least 1. */
  get pageCount(): number {
    return Math.max(1, Math.floor(this.count / MAX_SLOTS_PER_DATAGRAM))
  }

  /** Sets how many more times the claim on a slot is sent. */
  add(slot: number, sends: number): void {
    const { after, before, left } = this
    after[before[slot]] = after[slot]
    before[after[slot]] = before[slot]
    this.count += Math.sign(sends) - Math.sign(left[slot])
    left[slot] = Math.min(sends, MAX_SENDS)
    // A slot with no remaining transmissions goes into a list that is never read, which avoids a
    // special case here.
    const begin = this.claims.slots + left[slot]
    after[slot] = begin
    before[slot] = before[begin]
    after[before[begin]] = slot
    before[begin] = slot
  }

  /**
   * Picks the claims for one datagram, preferring the claims that have been sent the fewest times.
   * Decrements the remaining transmissions of each picked claim.
   */
  pick(): Claim[] {
    const [claims] = pages(this.claims, this.ofFirstHolders(this.leastSent()))
    for (const { slots } of claims) {
      for (const slot of slots) this.add(slot, this.left[slot] - 1)
    }
    return claims
  }

  /**
   * Returns the slots with the most remaining transmissions, up to the capacity of one datagram.
   */
  private leastSent(): number[] {
    const slots: number[] = []
    for (let begin = this.claims.slots + MAX_SENDS; begin > this.claims.slots; begin--) {
      for (let slot = this.after[begin]; slot !== begin; slot = this.after[slot]) {
        if (slots.length === MAX_SLOTS_PER_DATAGRAM) return slots
        slots.push(slot)
      }
    }
    return slots
  }

  /**
   * Omits the slots of the holders that have no room in the first datagram. In a large cluster, that
   * applies to most slots, and grouping them into claims would be wasted.
   */
  private ofFirstHolders(slots: readonly number[]): number[] {
    const holders = new Set<string | undefined>()
    let room = MAX_CLAIMS_BYTES
    return slots.filter((slot) => {
      const holder = this.claims.holder(slot)
      if (holders.has(holder)) return true
      if (room <= 0) return false
      holders.add(holder)
      // No string has fewer bytes than characters.
      room -= CLAIM_BYTES + (holder?.length ?? 0) + SLOT_BYTES
      return true
    })
  }
}

/**
 * Splits the claims on the given slots into datagram-sized pages. Yields one empty page if there
 * are no claims.
 */
export function* pages(claims: ClaimTable, slots: readonly number[]): Generator<Claim[], void> {
  let page: Claim[] = []
  let room = MAX_CLAIMS_BYTES
  for (const claim of claims.claimsOn(slots)) {
    const frame = CLAIM_BYTES + utf8Length(claim.holder ?? '')
    for (let at = 0; at < claim.slots.length;) {
      if (room < frame + SLOT_BYTES) {
        yield page
        page = []
        room = MAX_CLAIMS_BYTES
      }
      const count = Math.floor((room - frame) / SLOT_BYTES)
      const part = claim.slots.slice(at, at + count)
      page.push({ ...claim, slots: part })
      room -= frame + SLOT_BYTES * part.length
      at += part.length
    }
  }
  yield page
}
