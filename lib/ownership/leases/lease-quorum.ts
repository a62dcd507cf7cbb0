import { assert } from '../../base/error.js'
import type { RunId, Want } from '../model/messages.js'
import type { OwnershipOptions } from '../model/voters.js'
import { groupByTerm, NO_TERM, type Term } from '../model/term.js'

/** A slot that we want or have, and the voters that have granted it. */
interface LeaseState {
  readonly term: Term
  /** The `giver` of `ask`: the run that handed it off to us, our own, or empty. */
  readonly giver: RunId
  /** The voters that have granted it, each with the time at which we sent the request. */
  readonly grants: Map<string, number>
  /** The voters that have refused it under this term, and not granted it since. */
  readonly refusals: Set<string>
  /**
   * Voters that want a higher term, and whether one has said so twice: the others have had time to
   * answer.
   */
  readonly outbidBy: Set<string>
  isOutbidAgain: boolean
  /** Until when it is ours. */
  until: number
}

/** An `ask` that is to be sent. */
export interface OutgoingAsk {
  readonly voter: string
  readonly round: number
  readonly wants: readonly Want[]
  readonly giver: RunId
}

/** An `ask` whose answer has not come yet. */
interface PendingAsk {
  readonly sentAt: number
  readonly voter: string
  readonly wants: readonly Want[]
}

/** Most bytes of wants in one `ask`, so that it fits into a datagram; bytes of a term, and of a slot. */
const MAX_WANTS_BYTES = 750
const TERM_BYTES = 16
const SLOT_BYTES = 3
/** Most requests remembered; answers to older ones are ignored. */
const MAX_PENDING_ASKS = 4_096

interface QuorumParts {
  /** The lists of voters of a slot; a lease needs a majority of each. */
  readonly votersOf: (slot: number) => readonly (readonly string[])[]
}

/**
 * Our leases on slots, each granted by a majority of its voters. A lease counts from when we sent the
 * request, by our own clock, so a slow answer makes it shorter and never longer.
 */
export class LeaseQuorum {
  private readonly parts: QuorumParts
  private readonly options: Pick<OwnershipOptions, 'stopAfterMs'>
  private readonly claimed = new Map<number, LeaseState>()
  private readonly rounds = new Map<number, PendingAsk>()
  private round = 0

  constructor(parts: QuorumParts, options: Pick<OwnershipOptions, 'stopAfterMs'>) {
    this.parts = parts
    this.options = options
  }

  /**
   * Starts to ask for a slot under this term. `until`: when the lease that came with a hand-off ends.
   */
  want(slot: number, term: Term, giver: RunId = '', until: number = -Infinity): void {
    const answers = { grants: new Map(), refusals: new Set<string>(), outbidBy: new Set<string>() }
    this.claimed.set(slot, { term, giver, until, ...answers, isOutbidAgain: false })
  }

  /** Stops asking for a slot: it is not ours. */
  drop(slot: number): void {
    this.claimed.delete(slot)
  }

  get size(): number {
    return this.claimed.size
  }

  term(slot: number): Term {
    return this.claimed.get(slot)?.term ?? NO_TERM
  }

  /** The process that is named as the giver in the requests for a slot, or an empty string. */
  giver(slot: number): RunId {
    return (this.claimed.get(slot) as LeaseState).giver
  }

  /** Until when a slot is ours, by our clock; −Infinity: it is not. */
  until(slot: number): number {
    return this.claimed.get(slot)?.until ?? -Infinity
  }

  /** Whether a majority of its voters has granted us a slot, under its present term. */
  isGranted(now: number, slot: number): boolean {
    const claimed = this.claimed.get(slot)
    return claimed !== undefined && this.grantedUntil(slot, claimed.grants) > now
  }

  /**
   * The requests to send now, for all slots that we own or want. Renewals go by themselves: a voter writes
   * before it grants a new term, and its disk may be slow.
   */
  buildRequests(now: number): OutgoingAsk[] {
    const batches = new Map<string, { voter: string; giver: RunId; slots: number[] }>()
    for (const [slot, { giver, grants }] of this.claimed) {
      for (const voter of new Set(this.parts.votersOf(slot).flat())) {
        const key = `${voter}\n${giver}\n${grants.has(voter)}`
        const batch = batches.get(key)
        if (batch === undefined) batches.set(key, { voter, giver, slots: [slot] })
        else batch.slots.push(slot)
      }
    }
    const requests: OutgoingAsk[] = []
    for (const { voter, giver, slots } of batches.values()) {
      for (const wants of this.pages(slots)) {
        const round = ++this.round
        this.rounds.set(round, { sentAt: now, voter, wants })
        requests.push({ voter, giver, round, wants })
      }
    }
    // The oldest are forgotten first: a map is walked in the order of insertion.
    for (const round of this.rounds.keys()) {
      if (this.rounds.size <= MAX_PENDING_ASKS) break
      this.rounds.delete(round)
    }
    return requests
  }

  private pages(slots: readonly number[]): Want[][] {
    const all: Want[][] = [[]]
    let room = MAX_WANTS_BYTES
    for (const [term, wanted] of groupByTerm(slots, (slot) => this.term(slot))) {
      for (let at = 0; at < wanted.length;) {
        if (room < TERM_BYTES + SLOT_BYTES) {
          all.push([])
          room = MAX_WANTS_BYTES
        }
        const part = wanted.slice(at, at + Math.floor((room - TERM_BYTES) / SLOT_BYTES))
        all.at(-1)?.push({ term, slots: part })
        room -= TERM_BYTES + SLOT_BYTES * part.length
        at += part.length
      }
    }
    return all
  }

  /** Notes the slots that a voter has granted. Returns those for which we have a majority now. */
  granted(now: number, voter: string, round: number, slots: readonly number[]): number[] {
    const asked = this.rounds.get(round)
    if (asked === undefined || asked.voter !== voter) return []
    this.rounds.delete(round)
    this.noteRefusals(asked, slots)
    const latest = now + this.options.stopAfterMs
    const terms = new Map(
      asked.wants.flatMap(({ term, slots: some }) => some.map((one) => [one, term])),
    )
    return slots.filter((slot) => {
      const claimed = this.claimed.get(slot)
      // What was granted under an earlier term says nothing about the present one.
      const isAsked = claimed?.term === terms.get(slot)
      if (!claimed || !isAsked || !this.parts.votersOf(slot).flat().includes(voter)) return false
      claimed.grants.set(voter, Math.max(asked.sentAt, claimed.grants.get(voter) ?? -Infinity))
      const until = this.grantedUntil(slot, claimed.grants)
      assert(until <= latest, 'a lease no longer than stopAfterMs from now', until)
      claimed.until = Math.max(claimed.until, until)
      return claimed.until > now
    })
  }

  private noteRefusals({ voter, wants }: PendingAsk, granted: readonly number[]): void {
    const isWhole = wants.reduce((sum, { slots }) => sum + slots.length, 0) === granted.length
    for (const { term, slots } of wants) {
      for (const slot of slots) {
        const claimed = this.claimed.get(slot)
        if (claimed?.term !== term) continue
        if (isWhole || granted.includes(slot)) claimed.refusals.delete(voter)
        else claimed.refusals.add(voter)
      }
    }
  }

  /** Notes that a voter which has refused slots has promised them under terms up to `seen`. */
  outbid(voter: string, seen: Term): void {
    for (const claimed of this.claimed.values()) {
      if (claimed.term > seen || !claimed.refusals.has(voter)) continue
      claimed.isOutbidAgain ||= claimed.outbidBy.has(voter)
      claimed.outbidBy.add(voter)
    }
  }

  /** Whether to ask for a slot under a higher term, rather than wait for the other voters. */
  needsHigherTerm(slot: number): boolean {
    const claimed = this.claimed.get(slot)
    return (
      claimed !== undefined && (claimed.isOutbidAgain || this.blocksQuorum(slot, claimed.outbidBy))
    )
  }

  /** Whether enough voters have refused us a slot that the others are no majority. */
  isRefused(slot: number): boolean {
    return this.blocksQuorum(slot, this.claimed.get(slot)?.refusals)
  }

  private blocksQuorum(slot: number, refusals: ReadonlySet<string> | undefined): boolean {
    if (refusals === undefined || refusals.size === 0) return false
    return this.parts.votersOf(slot).some((voters) => {
      const others = voters.filter((voter) => !refusals.has(voter))
      return others.length <= voters.length / 2
    })
  }

  /** Drops the grants of the voters before; leases last as long as they would have. */
  votersChanged(): void {
    for (const { grants, refusals, outbidBy } of this.claimed.values()) {
      grants.clear()
      refusals.clear()
      outbidBy.clear()
    }
    this.rounds.clear()
  }

  /** The slots that we ask for under `term` or a lower one. */
  wantedUpTo(term: Term): number[] {
    return [...this.claimed].filter(([, claimed]) => claimed.term <= term).map(([slot]) => slot)
  }

  /**
   * Returns when a lease ends: `stopAfterMs` after the oldest request that a majority needs, where the latest
   * one of each voter counts; −Infinity: there is no majority.
   */
  private grantedUntil(slot: number, grants: Map<string, number>): number {
    let until = Infinity
    for (const voters of this.parts.votersOf(slot)) {
      const most = Math.floor(voters.length / 2) + 1
      const times = voters.map((voter) => grants.get(voter) ?? -Infinity).sort((a, b) => b - a)
      until = Math.min(until, times[most - 1] + this.options.stopAfterMs)
    }
    return until
  }
}
