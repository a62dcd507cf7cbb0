import { assert } from '../../base/error.js'
import type { RunId, Want } from '../model/messages.js'
import { groupByTerm, NO_TERM, type Term } from '../model/term.js'

/** The state of the lease on a slot that this member holds or is requesting. */
interface LeaseState {
  readonly term: Term
  /**
   * The process that previously owned the slot. Its id is sent in the `giver` field of `ask`
   * messages. The value is this process's own id if it already owned the slot, and an empty string
   * if there was no handoff.
   */
  readonly giver: RunId
  /**
   * Maps each voter that has granted the lease to the time at which the successful request was
   * sent.
   */
  readonly grants: Map<string, number>
  /** The voters that have denied the lease under this term and have not granted it since. */
  readonly refusals: Set<string>
  /**
   * The voters that have denied the request because its term is too low. `isOutbidAgain` is set
   * when one of these voters denies the request a second time. By then, the other voters have had a
   * chance to respond.
   */
  readonly outbidBy: Set<string>
  isOutbidAgain: boolean
  /** The time at which the lease expires. */
  until: number
}

/** A lease request that is ready to be sent to a voter. */
export interface OutgoingAsk {
  readonly voter: string
  readonly round: number
  readonly wants: readonly Want[]
  readonly giver: RunId
}

/** A lease request that is waiting for its response. */
interface PendingAsk {
  readonly sentAt: number
  readonly voter: string
  readonly wants: readonly Want[]
}

/**
 * `MAX_WANTS_BYTES` limits the slot lists in one lease request, so that the request fits into a
 * datagram. `TERM_BYTES` and `SLOT_BYTES` are the encoded sizes of a term and a slot number.
 */
const MAX_WANTS_BYTES = 750
const TERM_BYTES = 16
const SLOT_BYTES = 3
/** Maximum number of pending requests to remember. Responses to older requests are ignored. */
const MAX_PENDING_ASKS = 4_096

/**
 * Returns the lists of voters that are responsible for a slot. There are two lists while the voters
 * are being changed, and a lease needs a majority of each list.
 */
type VotersOf = (slot: number) => readonly (readonly string[])[]

/**
 * Counts the voters' grants for this member's leases. A lease is valid once a majority of the
 * slot's voters has granted it. The lease period starts when the request is sent and is measured on
 * the local clock, so a slow response can never extend the lease.
 */
export class LeaseQuorum {
  private readonly votersOf: VotersOf
  private readonly stopAfterMs: number
  private readonly claimed = new Map<number, LeaseState>()
  private readonly rounds = new Map<number, PendingAsk>()
  private round = 0

  constructor(votersOf: VotersOf, stopAfterMs: number) {
    this.votersOf = votersOf
    this.stopAfterMs = stopAfterMs
  }

  /**
   * Starts requesting a lease on a slot under the given term. `until` is the expiry of a lease
   * inherited through a handoff.
   */
  want(slot: number, term: Term, giver: RunId = '', until: number = -Infinity): void {
    const answers = { grants: new Map(), refusals: new Set<string>(), outbidBy: new Set<string>() }
    this.claimed.set(slot, { term, giver, until, ...answers, isOutbidAgain: false })
  }

  /** Stops requesting a lease on a slot. */
  drop(slot: number): void {
    this.claimed.delete(slot)
  }

  get size(): number {
    return this.claimed.size
  }

  term(slot: number): Term {
    return this.claimed.get(slot)?.term ?? NO_TERM
  }

  /**
   * Returns the id of the process that handed off the slot, or an empty string if there was no
   * handoff. Lease requests include this id.
   */
  giver(slot: number): RunId {
    return (this.claimed.get(slot) as LeaseState).giver
  }

  /**
   * Returns the expiry of the lease on a slot by the local clock, or -Infinity if there is no
   * lease.
   */
  until(slot: number): number {
    return this.claimed.get(slot)?.until ?? -Infinity
  }

  /**
   * Whether a majority of the slot's voters has granted an unexpired lease under the currently
   * requested term.
   */
  isGranted(now: number, slot: number): boolean {
    const claimed = this.claimed.get(slot)
    return claimed !== undefined && this.grantedUntil(slot, claimed.grants) > now
  }

  /**
   * Builds the lease requests for all slots that this member owns or wants. Renewals are sent
   * separately from new requests, because a voter persists a new term before granting it and a slow
   * disk must not delay renewals.
   */
  buildRequests(now: number): OutgoingAsk[] {
    const batches = new Map<string, { voter: string; giver: RunId; slots: number[] }>()
    for (const [slot, { giver, grants }] of this.claimed) {
      for (const voter of new Set(this.votersOf(slot).flat())) {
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
    // Evict the oldest requests first. A map iterates in insertion order.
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

  /**
   * Records that a voter has granted the given slots. Returns the subset of those slots for which
   * this member now has a valid lease.
   */
  granted(now: number, voter: string, round: number, slots: readonly number[]): number[] {
    const asked = this.rounds.get(round)
    if (asked === undefined || asked.voter !== voter) return []
    this.rounds.delete(round)
    this.noteRefusals(asked, slots)
    const latest = now + this.stopAfterMs
    const terms = new Map(
      asked.wants.flatMap(({ term, slots: some }) => some.map((one) => [one, term])),
    )
    return slots.filter((slot) => {
      const claimed = this.claimed.get(slot)
      // Ignore a grant for an earlier term, because it does not apply to the term that is now
      // requested.
      const isAsked = claimed?.term === terms.get(slot)
      if (!claimed || !isAsked || !this.votersOf(slot).flat().includes(voter)) return false
      claimed.grants.set(voter, Math.max(asked.sentAt, claimed.grants.get(voter) ?? -Infinity))
      const until = this.grantedUntil(slot, claimed.grants)
      assert(until <= latest, 'the lease to expire within stopAfterMs', until)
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

  /**
   * Records that a voter has denied slots because it has already granted them under terms up to
   * `seen`.
   */
  outbid(voter: string, seen: Term): void {
    for (const claimed of this.claimed.values()) {
      if (claimed.term > seen || !claimed.refusals.has(voter)) continue
      claimed.isOutbidAgain ||= claimed.outbidBy.has(voter)
      claimed.outbidBy.add(voter)
    }
  }

  /**
   * Whether to request the slot under a higher term instead of waiting for the remaining voters.
   */
  needsHigherTerm(slot: number): boolean {
    const claimed = this.claimed.get(slot)
    return (
      claimed !== undefined && (claimed.isOutbidAgain || this.blocksQuorum(slot, claimed.outbidBy))
    )
  }

  /**
   * Whether so many voters have denied the slot that the remaining voters cannot form a majority.
   */
  isRefused(slot: number): boolean {
    return this.blocksQuorum(slot, this.claimed.get(slot)?.refusals)
  }

  private blocksQuorum(slot: number, refusals: ReadonlySet<string> | undefined): boolean {
    if (refusals === undefined || refusals.size === 0) return false
    return this.votersOf(slot).some((voters) => {
      const others = voters.filter((voter) => !refusals.has(voter))
      return others.length <= voters.length / 2
    })
  }

  /** Discards the responses of the previous voters. Existing leases keep their expiry times. */
  votersChanged(): void {
    for (const { grants, refusals, outbidBy } of this.claimed.values()) {
      grants.clear()
      refusals.clear()
      outbidBy.clear()
    }
    this.rounds.clear()
  }

  /** Returns the slots that are being requested under `term` or a lower term. */
  wantedUpTo(term: Term): number[] {
    return [...this.claimed].filter(([, claimed]) => claimed.term <= term).map(([slot]) => slot)
  }

  /**
   * Computes when a lease expires. The lease lasts for `stopAfterMs` from the latest time T such
   * that a majority of the voters have granted a request sent at or after T. Returns -Infinity if
   * no majority has granted the lease.
   */
  private grantedUntil(slot: number, grants: Map<string, number>): number {
    let until = Infinity
    for (const voters of this.votersOf(slot)) {
      const most = Math.floor(voters.length / 2) + 1
      const times = voters.map((voter) => grants.get(voter) ?? -Infinity).sort((a, b) => b - a)
      until = Math.min(until, times[most - 1] + this.stopAfterMs)
    }
    return until
  }
}
