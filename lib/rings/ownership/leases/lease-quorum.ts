import { assert } from '../../../base/error.js'
import { keepNewest } from '../../../base/keep-newest.js'
import type { Grant, RunId, Want } from '../model/messages.js'
import { NO_TERM, type Term } from '../model/term.js'
import { BulkRenewals, quorumTime, type LeaseSet, type VotersOf } from './bulk-renewals.js'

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
  /** The digest of the leases to renew in bulk. If it is set, `wants` is empty. */
  readonly renews?: bigint
}

/** A lease request that is waiting for its response. */
interface PendingAsk {
  readonly sentAt: number
  readonly voter: string
  readonly wants: readonly Want[]
  /** The leases that the request renews, if it is a bulk renewal. */
  readonly renews?: LeaseSet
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
/** A bulk renewal lists no slots. */
const BULK_REQUEST = { giver: '', wants: [] } as const

/**
 * Counts the voters' grants for this member's leases. A lease is valid once a majority of the
 * slot's voters has granted it. The lease period starts when the request is sent and is measured on
 * the local clock, so a slow response can never extend the lease.
 *
 * A voter reports the digest of the leases that it has granted to this member. Once that digest
 * matches the leases that this member wants, a request contains only the digest.
 */
export class LeaseQuorum {
  private readonly votersOf: VotersOf
  private readonly stopAfterMs: number
  private readonly claimed = new Map<number, LeaseState>()
  private readonly rounds = new Map<number, PendingAsk>()
  private round = 0
  /** The digest in the latest response of each voter. */
  private readonly reportedDigests = new Map<string, bigint | undefined>()
  /** The bulk renewals since the leases last changed. They are not yet recorded in `claimed`. */
  private bulk: BulkRenewals | undefined
  /** When the latest request that lists its slots and has received a response was sent. */
  private listedAt = -Infinity

  constructor(votersOf: VotersOf, stopAfterMs: number) {
    this.votersOf = votersOf
    this.stopAfterMs = stopAfterMs
  }

  /**
   * Starts requesting a lease on a slot under the given term. `until` is the expiry of a lease
   * inherited through a handoff.
   */
  want(slot: number, term: Term, giver: RunId = '', until: number = -Infinity): void {
    this.endBulkRenewals()
    const answers = { grants: new Map(), refusals: new Set<string>(), outbidBy: new Set<string>() }
    this.claimed.set(slot, { term, giver, until, ...answers, isOutbidAgain: false })
  }

  /** Stops requesting a lease on a slot. */
  drop(slot: number): void {
    if (!this.claimed.has(slot)) return
    this.endBulkRenewals()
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
    const claimed = this.claimed.get(slot)
    return claimed === undefined ? -Infinity : Math.max(claimed.until, this.allValidUntil)
  }

  /** A time until which all leases are valid. Individual leases can be valid for longer. */
  get allValidUntil(): number {
    return (this.bulk?.renewedAt ?? -Infinity) + this.stopAfterMs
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
    this.bulk ??= new BulkRenewals(this.claimed, this.votersOf)
    const requests: OutgoingAsk[] = []
    for (const [voter, set] of this.bulk.sets) {
      const isBulk = this.reportedDigests.get(voter) === set.digest
      for (const { giver, wants } of isBulk ? [BULK_REQUEST] : this.listSlots(voter, set)) {
        const round = ++this.round
        this.rounds.set(round, { sentAt: now, voter, wants, ...(isBulk && { renews: set }) })
        requests.push({ voter, giver, round, wants, ...(isBulk && { renews: set.digest }) })
      }
    }
    keepNewest(this.rounds, MAX_PENDING_ASKS)
    return requests
  }

  /** Divides the leases with one voter into requests that list their slots. */
  private listSlots(voter: string, { wants }: LeaseSet): { giver: RunId; wants: Want[] }[] {
    const batches = new Map<string, { giver: RunId; slots: number[] }>()
    for (const slot of slotsOf(wants)) {
      const { giver, grants } = this.claimed.get(slot) as LeaseState
      const key = `${giver}\n${grants.has(voter)}`
      batches.getOrInsert(key, { giver, slots: [] }).slots.push(slot)
    }
    return [...batches.values()].flatMap(({ giver, slots }) => {
      return this.pages(slots).map((page) => ({ giver, wants: page }))
    })
  }

  private pages(slots: readonly number[]): Want[][] {
    const all: Want[][] = [[]]
    let room = MAX_WANTS_BYTES
    for (const [term, wanted] of Map.groupBy(slots, (slot) => this.term(slot))) {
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
   * Records a voter's response. Returns the granted slots for which this member now has a valid
   * lease. If `ownsAll` is true, the caller does not need that list, and it may be empty.
   */
  granted(
    now: number,
    voter: string,
    { round, slots, digest }: Pick<Grant, 'round' | 'slots' | 'digest'>,
    ownsAll: boolean = false,
  ): number[] {
    const asked = this.rounds.get(round)
    if (asked === undefined || asked.voter !== voter) return []
    this.rounds.delete(round)
    this.reportedDigests.set(voter, digest)
    const { renews, sentAt } = asked
    if (renews === undefined) {
      this.listedAt = Math.max(this.listedAt, sentAt)
      return this.recordGrants(now, asked, slots)
    }
    // A different digest does not say which leases the voter lacks. The next request lists them all.
    if (digest !== renews.digest) return []
    if (this.bulk?.sets.get(voter) === renews) {
      // A voter's first bulk renewal must clear its earlier refusals, and a round that includes listed
      // slots must be combined slot by slot.
      const isRoutine = this.bulk.sentAtOf(voter) > -Infinity && this.listedAt < sentAt
      this.bulk.record(voter, sentAt)
      if (isRoutine && ownsAll) return []
    }
    return this.recordGrants(now, { ...asked, wants: renews.wants }, slotsOf(renews.wants))
  }

  private recordGrants(now: number, asked: PendingAsk, slots: readonly number[]): number[] {
    const { voter } = asked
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
    // The voter's next bulk renewal must clear these refusals again.
    if (!isWhole && this.bulk?.isEmpty === false) this.endBulkRenewals()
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

  /** Whether any voter has denied the slot because the requested term is too low. */
  isOutbid(slot: number): boolean {
    return Boolean(this.claimed.get(slot)?.outbidBy.size)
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
    for (const [slot, claimed] of this.claimed) claimed.until = this.until(slot)
    this.bulk = undefined
    this.reportedDigests.clear()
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
    const sentAtOf = (voter: string): number => {
      return Math.max(grants.get(voter) ?? -Infinity, this.bulk?.sentAtOf(voter) ?? -Infinity)
    }
    return quorumTime(this.votersOf(slot), sentAtOf) + this.stopAfterMs
  }

  /** Copies the bulk renewals to the individual leases, before the set of leases changes. */
  private endBulkRenewals(): void {
    const { bulk, allValidUntil } = this
    this.bulk = undefined
    if (bulk === undefined || bulk.isEmpty) return
    for (const claimed of this.claimed.values())
      claimed.until = Math.max(claimed.until, allValidUntil)
    for (const [voter, { wants }] of bulk.sets) {
      const sentAt = bulk.sentAtOf(voter)
      for (const slot of slotsOf(wants)) {
        const { grants } = this.claimed.get(slot) as LeaseState
        if (sentAt > (grants.get(voter) ?? -Infinity)) grants.set(voter, sentAt)
      }
    }
  }
}

function slotsOf(wants: readonly Want[]): number[] {
  return wants.flatMap(({ slots }) => slots)
}
