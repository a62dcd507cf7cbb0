import type { HeldSlot, OwnershipContext } from '../model/host.js'
import type { VoterConfig } from '../voters/voter-config.js'
import type { Ask, Grant, RunId } from '../model/messages.js'
import { STORE, type OwnershipOptions } from '../model/voters.js'
import { LeaseQuorum } from './lease-quorum.js'
import { groupByTerm, NO_TERM, type Term } from '../model/term.js'

/**
 * Whether voters have granted us a slot under a certain term. `asked`: not yet; `none`: we no longer ask for
 * it under this term.
 */
export type GrantState = 'granted' | 'asked' | 'none'

/** Requests to voters within `stopAfterMs`: a lease survives three lost ones in a row. */
const RENEWALS_PER_LEASE = 5

interface LeaseParts extends Pick<OwnershipContext, 'runId' | 'clock' | 'held'> {
  readonly options: Pick<OwnershipOptions, 'stopAfterMs'>
  /** Undefined: a store decides, in mode `lease`. */
  readonly voterConfig: VoterConfig | undefined
}

/** Our leases as an owner, which end unless voters renew them. */
export class LeaseManager {
  private readonly quorum: LeaseQuorum
  private readonly parts: LeaseParts
  /** Slots that this member owns, and that get a higher term as soon as voters grant it. */
  private readonly pendingRaises = new Map<number, Term>()
  /** The highest term for which a voter has refused us. */
  private highestRefusal: Term = NO_TERM
  /** When we ask next. */
  private askAt = -Infinity

  constructor(parts: LeaseParts) {
    this.parts = parts
    const { voterConfig, options } = parts
    const store = [[STORE]]
    const votersOf = (slot: number): readonly (readonly string[])[] => {
      return voterConfig?.votersOf(slot) ?? store
    }
    this.quorum = new LeaseQuorum({ votersOf }, options)
  }

  /** Whether there is anything to ask for. */
  get isBusy(): boolean {
    return this.quorum.size > 0
  }

  /** Until when a slot is ours, by our clock; −Infinity: it is not. */
  until(slot: number): number {
    return this.quorum.until(slot)
  }

  /** Stops asking for a slot. */
  drop(slot: number): void {
    this.quorum.drop(slot)
    this.pendingRaises.delete(slot)
  }

  /** Starts to ask voters for slots that we do not yet ask for under a term higher than `above`. */
  want(slots: readonly number[], above: (slot: number) => Term, giver: RunId = ''): void {
    const fresh = slots.filter((slot) => this.quorum.term(slot) <= above(slot))
    if (fresh.length === 0) return
    const term = this.parts.clock.mint()
    for (const slot of fresh) this.quorum.want(slot, term, giver)
    this.askAt = -Infinity
  }

  /** Takes over slots of a hand-off. The sender's lease lasts until `until`; we ask voters for our own. */
  inherit(slots: readonly number[], term: Term, giver: RunId, until: number): void {
    for (const slot of slots) this.quorum.want(slot, term, giver, until)
    this.askAt = -Infinity
  }

  /** Whether this member owns a slot only under the lease of the member that handed the slot off. */
  isInherited(slot: number): boolean {
    const giver = this.quorum.giver(slot)
    return giver !== '' && giver !== this.parts.runId && !this.quorum.isGranted(-Infinity, slot)
  }

  /**
   * Goes on asking for a slot whose lease has ended, and returns the term: the latest one that voters have
   * granted us. They may not know a later one, under which the slot was to go or to rise.
   */
  reacquire(slot: number): Term {
    const { held, runId } = this.parts
    const { term } = held.get(slot) as HeldSlot
    this.pendingRaises.delete(slot)
    const isKnown = this.quorum.term(slot) === term || this.quorum.isGranted(-Infinity, slot)
    if (!isKnown) this.quorum.want(slot, term, runId)
    return this.quorum.term(slot)
  }

  /**
   * Tells voters the term under which we are about to hand slots off. So who wins a slot later, even if we
   * and the next owner are cut off by then, has a higher one.
   */
  pledge(slots: readonly number[], term: Term): void {
    for (const slot of slots) {
      this.quorum.want(slot, term, this.parts.runId, this.quorum.until(slot))
      this.pendingRaises.delete(slot)
    }
    this.askAt = -Infinity
  }

  /**
   * Asks voters for a term above this one for slots that we own, unless we already do. They stay ours
   * meanwhile.
   */
  requestHigherTerm(ours: readonly number[], above: Term): void {
    const slots = ours.filter((slot) => this.quorum.term(slot) <= above)
    if (slots.length === 0) return
    const term = this.parts.clock.mint()
    this.pledge(slots, term)
    this.raiseTo(slots, term)
  }

  /** Keeps slots that were pledged under this term: they get it as soon as voters grant it. */
  raiseTo(slots: readonly number[], term: Term): void {
    for (const slot of slots)
      if (this.quorum.term(slot) === term) this.pendingRaises.set(slot, term)
  }

  /** Whether voters have granted us a slot under `term`. */
  grantOf(now: number, slot: number, term: Term): GrantState {
    if (this.quorum.term(slot) !== term) return 'none'
    return this.quorum.isGranted(now, slot) ? 'granted' : 'asked'
  }

  /** The slots of `ours` whose lease has ended. */
  lapsed(now: number, ours: Iterable<number>): number[] {
    return [...ours].filter((slot) => this.quorum.until(slot) <= now)
  }

  /** The requests to send now, each with its voter; none if the last ones are too recent. */
  *dueRequests(now: number): Generator<{ readonly voter: string; readonly ask: Ask }> {
    if (now < this.askAt) return
    this.askAt = now + this.parts.options.stopAfterMs / RENEWALS_PER_LEASE
    const voters = this.parts.voterConfig?.hash ?? 0
    for (const { voter, ...asking } of this.quorum.buildRequests(now)) {
      yield { voter, ask: { kind: 'ask', asker: this.parts.runId, voters, ...asking } }
    }
  }

  /** Asks the new voters. What we own stays ours until its old lease ends. */
  votersChanged(): void {
    this.quorum.votersChanged()
    this.askAt = -Infinity
  }

  /**
   * Asks for higher terms where voters want them: those that are new, or have started again, grant only terms
   * above all that they may have missed. So we ask as soon as too few of the others are left, or our lease is
   * half over. What we own stays ours meanwhile.
   */
  raiseRefusedTerms(now: number): void {
    if (this.highestRefusal === NO_TERM) return
    const { held, options } = this.parts
    const halfOver = now + options.stopAfterMs / 2
    const low = [...held.values()].filter(({ slot, term }) => {
      const asked = this.quorum.term(slot)
      if (asked > this.highestRefusal || (asked !== term && asked !== this.pendingRaises.get(slot)))
        return false
      return this.quorum.isRefused(slot) || this.quorum.until(slot) < halfOver
    })
    const slots = low.map(({ slot }) => slot)
    this.requestHigherTerm(slots, this.highestRefusal)
  }

  /** Slots that this member owns for which voters have granted a higher term, by that term. */
  takeGrantedRaises(now: number): Map<Term, number[]> {
    const slots = [...this.pendingRaises.keys()].filter((slot) => {
      const term = this.pendingRaises.get(slot) as Term
      return this.parts.held.has(slot) && this.grantOf(now, slot, term) === 'granted'
    })
    for (const slot of slots) this.pendingRaises.delete(slot)
    return groupByTerm(slots, (slot) => this.quorum.term(slot))
  }

  /** Handles a voter's answer. Returns, by term, the slots that we have won but do not own yet. */
  granted(now: number, from: string, { round, slots, seen }: Grant): Map<Term, number[]> {
    this.parts.clock.observe(seen)
    if (seen > this.highestRefusal) this.highestRefusal = seen
    const won = this.quorum.granted(now, from, round, slots)
    const fresh = won.filter((slot) => !this.parts.held.has(slot))
    return groupByTerm(fresh, (slot) => this.quorum.term(slot))
  }

  /**
   * Asks again, under a higher term: a voter has promised slots to others under terms up to `seen`. But not
   * while the other voters may be enough: those that have granted the lower term refuse any other until their
   * promise has ended. Returns the slots for which it asks.
   */
  outbid(voter: string, seen: Term): readonly number[] {
    if (seen === NO_TERM) return []
    this.quorum.outbid(voter, seen)
    const low = this.quorum.wantedUpTo(seen).filter((slot) => {
      return !this.parts.held.has(slot) && this.quorum.needsHigherTerm(slot)
    })
    this.want(low, () => seen)
    return low
  }
}
