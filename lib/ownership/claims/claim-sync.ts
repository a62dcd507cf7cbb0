import type { Claim, ClaimTable } from '../model/claims.js'
import type { OwnershipContext } from '../model/host.js'
import type { RingMessage } from '../model/messages.js'
import type { Term } from '../model/term.js'
import { utf8Length } from '../../base/utf8.js'

/** Mean time between two comparisons of our claims with a random member's, in gossip intervals. */
const DIGEST_INTERVALS = 50
/** Time until that comparison after the last news: of many claims some never arrive. */
const CHECK_INTERVALS = 5

/** Most datagrams with new claims that go to one member in one round. */
const MAX_PAGES_PER_ROUND = 8

/** Most slots whose claims are sent for one digest: more datagrams at once would be lost. */
const MAX_SLOTS_PER_DIGEST = 8_192

/**
 * Keeps the claims of all members equal. New claims are gossiped in rounds, missed ones are found by
 * comparing hashes, and a newcomer asks until it knows all that an informed member knows.
 */
export class ClaimSync {
  /** Whether we know all claims that exist; until then we take no slots. */
  hasSyncedClaims = false
  /** A hash of the voters, which go with the claims; 0: there are none. */
  votersHash = 0
  /** Whether our claims may be out of date, until another member has confirmed them. */
  private needsConfirmation = false
  private readonly parts: Omit<OwnershipContext, 'runId' | 'held'>
  private readonly gossip: ClaimGossipQueue
  /** Members that have told us that they are not informed. */
  private readonly unsyncedPeers = new Set<string>()
  private readonly silence = new SilentPeerTracker()
  private requestCount = 0
  private digestAt: number
  /** When `isFirst` begins to apply: before, a member that knows more may still turn up. */
  private bootstrapAt: number
  /** Whether we have not met another member yet. */
  private hasMetNoPeer = true

  constructor(parts: Omit<OwnershipContext, 'runId' | 'held'>, { now }: { readonly now: number }) {
    this.parts = parts
    this.gossip = new ClaimGossipQueue({ claims: parts.claims })
    this.bootstrapAt = now + parts.options.aloneWaitMs
    this.digestAt = now
  }

  /** The other members that may own slots. */
  get others(): readonly string[] {
    const { participants, leaving } = this.parts.view
    return [...participants, ...leaving].filter((id) => id !== this.parts.id)
  }

  /** Whether our claims may be out of date, and there is a member that could tell. */
  get mayBeStale(): boolean {
    return this.needsConfirmation && this.others.length > 0
  }

  /** Asks others at once whether claims have changed: our process stalled. */
  requestConfirmation(): void {
    this.needsConfirmation = true
    for (const to of this.sample(this.parts.options.fanout)) this.sendDigest(to, true)
  }

  /** Requests a member's digest. Members of every release reply to this request. */
  requestDigest(to: string): void {
    this.sendDigest(to, true)
  }

  /** Whether there is something to do in each round. */
  get isBusy(): boolean {
    return (
      !this.hasSyncedClaims || this.mayBeStale || (this.gossip.hasPending && this.others.length > 0)
    )
  }

  /** When to compare next. */
  get dueAt(): number {
    return this.digestAt
  }

  /** Makes a claim of our own, and gossips it. False: a higher one is known of one of the slots. */
  claim(slots: readonly number[], holder: string | undefined, term: Term): boolean {
    for (const slot of slots) {
      this.parts.claims.merge(slot, holder, term)
      this.spread(slot)
    }
    return slots.every((slot) => this.parts.claims.holder(slot) === holder)
  }

  /** Starts to gossip the new claim on a slot. */
  spread(slot: number): void {
    this.gossip.add(slot, Math.ceil(3 * Math.log(this.others.length + 2)))
  }

  /** Sends a member the claims on some slots, at once. */
  sendClaims(to: string, slots: readonly number[]): void {
    const all = pages(this.parts.claims, slots).filter((claims) => claims.length > 0)
    for (const claims of all) this.parts.host.send(to, { kind: 'claims', claims })
  }

  /** Does one gossip round: sends what is due to other members. */
  round(now: number): void {
    const { others } = this
    if (!this.hasSyncedClaims || this.mayBeStale) this.requestSync(now, others)
    if (this.hasSyncedClaims && now >= this.digestAt) {
      const part = 0.5 + (this.parts.host.random() >>> 0) / 2 ** 32
      this.digestAt = now + DIGEST_INTERVALS * this.parts.options.intervalMs * part
      for (const to of this.sample(1)) this.sendDigest(to, true, [this.parts.claims.hash])
    }
    for (const to of this.gossip.hasPending ? this.sample(this.parts.options.fanout) : []) {
      for (let left = Math.min(MAX_PAGES_PER_ROUND, this.gossip.pageCount); left > 0; left--) {
        const claims = this.gossip.pick()
        if (claims.length > 0) this.parts.host.send(to, { kind: 'claims', claims })
      }
      const checkAt = now + CHECK_INTERVALS * this.parts.options.intervalMs
      if (!this.gossip.hasPending) this.digestAt = Math.min(this.digestAt, checkAt)
    }
  }

  /**
   * Compares another member's hashes with ours, and sends what differs. Returns whether that has made us
   * informed.
   */
  compare(now: number, from: string, message: Extract<RingMessage, { kind: 'digest' }>): boolean {
    const { informed, asks, parts, silent, termSeconds } = message
    if (termSeconds !== undefined) this.parts.clock.observePeerTime(1_000 * termSeconds)
    if (!this.hasSyncedClaims) this.silence.recordDigest(now, from, silent)
    if (parts.length === 1) {
      // A single hash over all claims: most often it is equal, and nothing is left to do.
      if (parts[0] !== this.parts.claims.hash) this.sendDigest(from, true)
      return false
    }
    // The next digest asks for the rest.
    const slots = this.parts.claims.differingSlots(parts, MAX_SLOTS_PER_DIGEST)
    if (asks || informed) this.sendClaims(from, slots)
    if (asks) this.sendDigest(from, false)
    if (informed && slots.length === 0) this.needsConfirmation = false
    if (this.hasSyncedClaims) return false
    if (!informed) this.unsyncedPeers.add(from)
    // Its claims were sent before this digest. If the hashes differ, the next round asks again.
    else if (slots.length === 0 && !asks) this.markSynced()
    return this.hasSyncedClaims || this.tryBootstrap(now)
  }

  /**
   * If no member is informed, the one with the lowest id declares itself informed, so that the ring can
   * start. It must know this from every other one, since any may own slots; save from those that are younger,
   * and that most members have not heard from for a while. Returns whether that has made us informed.
   */
  tryBootstrap(now: number): boolean {
    const { id, view } = this.parts
    const { participants, alone } = view
    if (this.hasMetNoPeer && !alone) {
      this.hasMetNoPeer = false
      this.bootstrapAt = now + this.parts.options.firstWaitMs
    }
    const isIn = participants.includes(id)
    if (this.hasSyncedClaims || !isIn || now < this.bootstrapAt) return false
    const knowsLess = (other: string): boolean => id < other && this.unsyncedPeers.has(other)
    const unknown = participants.filter((other) => other !== id && !knowsLess(other))
    const isOut = (other: string): boolean => {
      return !view.isOlder(other, id) && this.silence.isAgreed(now, other, participants)
    }
    if (!unknown.every(isOut)) return false
    if (unknown.length > 0) this.parts.host.bootstrappedWithout(unknown)
    this.markSynced()
    return true
  }

  /** Notes that we are informed, and tells the members that are not. */
  private markSynced(): void {
    this.hasSyncedClaims = true
    for (const other of this.unsyncedPeers) this.sendDigest(other, true)
    this.unsyncedPeers.clear()
    this.silence.clear()
  }

  /**
   * Asks the first of the other participants and a random one by turns; now and then one that others miss.
   */
  private requestSync(now: number, others: readonly string[]): void {
    const turn = this.requestCount++
    const missed = turn % 4 === 1 ? this.silence.nextReported(turn, others) : undefined
    const [to] = turn % 2 === 0 ? others : missed === undefined ? this.sample(1) : [missed]
    if (to === undefined) return
    this.sendDigest(
      to,
      true,
      undefined,
      this.hasSyncedClaims ? [] : this.silence.silentAmong(now, others),
    )
  }

  private sendDigest(
    to: string,
    asks: boolean,
    parts: readonly number[] = this.parts.claims.digest(),
    silent: readonly string[] = [],
  ): void {
    const { hasSyncedClaims: informed, votersHash: voters } = this
    const said = silent.length > 0 ? { silent } : {}
    const termSeconds = Math.floor(this.parts.clock.timeMs / 1_000)
    const told = { informed, asks, parts, voters, termSeconds, ...said }
    this.parts.host.send(to, { kind: 'digest', ...told })
  }

  private sample(count: number): string[] {
    const others = [...this.others]
    const picked: string[] = []
    while (picked.length < count && others.length > 0) {
      const [one] = others.splice((this.parts.host.random() >>> 0) % others.length, 1)
      picked.push(one)
    }
    return picked
  }
}

/** How long a member says nothing before it counts as silent, and the most that are named in one message. */
const SILENT_MS = 10_000
const MAX_REPORTED = 8

/** Members of the ring that say nothing, though they count as alive: to us, and to others. */
class SilentPeerTracker {
  /** When each member was heard last, or when we first missed it. */
  private readonly heardAt = new Map<string, number>()
  /** Members that are silent to each other member. */
  private readonly reports = new Map<string, readonly string[]>()

  recordDigest(now: number, from: string, silent: readonly string[] = []): void {
    this.heardAt.set(from, now)
    this.reports.set(from, silent)
  }

  /** Members among `others` that are silent to us. */
  silentAmong(now: number, others: readonly string[]): string[] {
    return others.filter((id) => this.isSilent(now, id)).slice(0, MAX_REPORTED)
  }

  /** A member that is silent to another one, each time the next: we may hear it. */
  nextReported(turn: number, others: readonly string[]): string | undefined {
    const all = [...this.reports.values()].flat().filter((id) => others.includes(id))
    return all[(turn >> 2) % all.length]
  }

  /** Whether a member is silent to us, and to most participants. */
  isAgreed(now: number, id: string, participants: readonly string[]): boolean {
    if (!this.isSilent(now, id)) return false
    const agreeing = participants.filter((one) => this.reports.get(one)?.includes(id))
    return 2 * (agreeing.length + 1) > participants.length
  }

  clear(): void {
    this.heardAt.clear()
    this.reports.clear()
  }

  private isSilent(now: number, id: string): boolean {
    if (!this.heardAt.has(id)) this.heardAt.set(id, now)
    return now - (this.heardAt.get(id) as number) >= SILENT_MS
  }
}

/** Most bytes of claims in one datagram, approximately. */
const MAX_CLAIMS_BYTES = 1_050
/** Bytes of a claim without its holder's id and its slots; and the most bytes of one slot. */
const CLAIM_BYTES = 24
const SLOT_BYTES = 3

/** Most slots that fit into one datagram. */
const MAX_SLOTS_PER_DATAGRAM = Math.floor((MAX_CLAIMS_BYTES - CLAIM_BYTES) / SLOT_BYTES)

/** Most times that a claim is sent. */
const MAX_SENDS = 63

/** Claims that are being spread, each with its remaining sends; what is sent is the table's current claim. */
export class ClaimGossipQueue {
  private readonly claims: ClaimTable
  /** Remaining sends, by slot. */
  private readonly left: Uint8Array
  /**
   * The slots with the same number of remaining sends form a circle, in the order in which they came: each
   * place has the one after it and the one before it. Place `slots + sends` is where a circle begins.
   */
  private readonly after: Int32Array
  private readonly before: Int32Array
  /** Slots that have sends left. */
  private count = 0

  constructor({ claims }: { readonly claims: ClaimTable }) {
    this.claims = claims
    this.left = new Uint8Array(claims.slots)
    this.after = Int32Array.from({ length: claims.slots + MAX_SENDS + 1 }, (_, place) => place)
    this.before = this.after.slice()
  }

  get hasPending(): boolean {
    return this.count > 0
  }

  /** How many datagrams can be picked before a claim comes a second time; at least 1. */
  get pageCount(): number {
    return Math.max(1, Math.floor(this.count / MAX_SLOTS_PER_DATAGRAM))
  }

  /** The claim on a slot is to be sent this many times. */
  add(slot: number, sends: number): void {
    const { after, before, left } = this
    after[before[slot]] = after[slot]
    before[after[slot]] = before[slot]
    this.count += Math.sign(sends) - Math.sign(left[slot])
    left[slot] = Math.min(sends, MAX_SENDS)
    // Those without sends left have a circle, too, which is never read.
    const begin = this.claims.slots + left[slot]
    after[slot] = begin
    before[slot] = before[begin]
    after[before[begin]] = slot
    before[begin] = slot
  }

  /** Picks claims for one datagram, those with the most sends left first, and counts each as sent. */
  pick(): Claim[] {
    const [claims] = pages(this.claims, this.leastSent())
    for (const { slots } of claims) {
      for (const slot of slots) this.add(slot, this.left[slot] - 1)
    }
    return claims
  }

  /** The slots with the most sends left, as many as a datagram can hold. */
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
}

/** The claims on these slots, split into datagrams; a single empty one if there are none. */
export function pages(claims: ClaimTable, slots: readonly number[]): Claim[][] {
  const all: Claim[][] = [[]]
  let room = MAX_CLAIMS_BYTES
  for (const claim of claims.claimsOn(slots)) {
    const frame = CLAIM_BYTES + utf8Length(claim.holder ?? '')
    for (let at = 0; at < claim.slots.length;) {
      if (room < frame + SLOT_BYTES) {
        all.push([])
        room = MAX_CLAIMS_BYTES
      }
      const count = Math.floor((room - frame) / SLOT_BYTES)
      const part = claim.slots.slice(at, at + count)
      all.at(-1)?.push({ ...claim, slots: part })
      room -= frame + SLOT_BYTES * part.length
      at += part.length
    }
  }
  return all
}
