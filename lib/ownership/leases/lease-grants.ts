import { assert } from '../../base/error.js'
import type { Ask, RingMessage, RunId } from '../model/messages.js'
import { NO_TERM, type Term } from '../model/term.js'
import type { VoterConfig } from '../voters/voter-config.js'
import type { OwnershipContext } from '../model/host.js'

interface LeaseGrant {
  holder: RunId
  term: Term
  /** When the promise ends, by our clock. */
  until: number
}

/** Stands for a slot that we have promised to no member. */
const NO_GRANT: LeaseGrant = { holder: '', term: NO_TERM, until: -Infinity }

/** The parts of an `ask` that decide a voter's answer. */
export type LeaseRequest = Pick<Extract<RingMessage, { kind: 'ask' }>, 'wants' | 'asker' | 'giver'>

interface GrantsOptions {
  readonly slots: number
  readonly takeAfterMs: number
  /** When we begin to promise slots: we may have made promises before a restart. */
  readonly opensAt: number
}

/**
 * The promises of one voter: each slot to at most one member, for `takeAfterMs` after that member's last
 * request. The member itself stops earlier: `stopAfterMs` after it sent the request. Any two majorities
 * share a voter, so it has stopped before another member can win one.
 *
 *     holder:  ask ──────────────── stopAfterMs ─┤ stops
 *     voter:       └─► promise ──────────────────── takeAfterMs ──┤ free
 */
export class LeaseGrantTable {
  private readonly grants: (LeaseGrant | undefined)[]
  private readonly options: GrantsOptions

  constructor(options: GrantsOptions) {
    this.options = options
    this.grants = Array<LeaseGrant | undefined>(options.slots).fill(undefined)
  }

  /**
   * Promises the asker all slots that are free for it. Returns them, and the highest term promised on
   * the other slots. `floor`: terms that voters before us may have promised; others must be higher.
   */
  answer(
    now: number,
    { wants, asker, giver }: LeaseRequest,
    floor: Term = NO_TERM,
  ): { slots: number[]; seen: Term } {
    const granted: number[] = []
    let seen = NO_TERM
    if (now < this.options.opensAt) return { slots: granted, seen }
    for (const { term, slots } of wants) {
      for (const slot of slots) {
        const grant = this.grants[slot] ?? NO_GRANT
        if (isRenewal(grant, asker, term) || this.canReplace(grant, now, { term, giver, floor })) {
          assert(term >= grant.term, 'a promise under a term that does not fall', term)
          this.grants[slot] = { holder: asker, term, until: now + this.options.takeAfterMs }
          granted.push(slot)
        } else seen = highestOf(seen, grant.term, floor)
      }
    }
    return { slots: granted, seen }
  }

  /**
   * Forgets who holds the slots: we become a voter again, and others may have promised them meanwhile. The
   * terms still count.
   */
  forgetHolders(): void {
    for (const grant of this.grants) if (grant !== undefined) grant.holder = ''
  }

  /** Whether a promise gives way to another member. */
  private canReplace(
    grant: LeaseGrant,
    now: number,
    { term, giver, floor }: { readonly term: Term; readonly giver: RunId; readonly floor: Term },
  ): boolean {
    // Who hands a slot off has told us the term of the next owner already: see `Leases.pledge`.
    if (grant.holder !== '' && grant.holder === giver) return term >= grant.term
    return term > grant.term && term > floor && grant.until <= now
  }
}

function highestOf(...terms: readonly Term[]): Term {
  return terms.reduce((high, term) => (term > high ? term : high))
}

/**
 * Whether the same run asks again under the same term. Under another term it is a new request: the run
 * may have handed the slot off meanwhile, to a member that relies on this promise.
 */
function isRenewal(grant: LeaseGrant, asker: RunId, term: Term): boolean {
  return grant.holder === asker && grant.term === term
}

interface LeaseVoterParts extends Pick<OwnershipContext, 'claims' | 'clock' | 'host' | 'options'> {
  readonly voterConfig: VoterConfig
}

/** Grants other members leases on slots, as a voter in mode `majority`. */
export class LeaseVoter {
  private readonly grants: LeaseGrantTable
  private readonly parts: LeaseVoterParts
  /** See `VoterConfig.entries`. */
  private entries = 0

  constructor(parts: LeaseVoterParts, { now }: { readonly now: number }) {
    this.parts = parts
    const { takeAfterMs } = parts.options
    const opensAt = now + takeAfterMs
    this.grants = new LeaseGrantTable({ slots: parts.claims.slots, takeAfterMs, opensAt })
  }

  /** Answers a request for leases. A member that knows other voters than we do is told first. */
  answer(now: number, from: string, ask: Ask): void {
    const { voterConfig, clock, host } = this.parts
    if (ask.voters !== voterConfig.hash) return voterConfig.sendVoters(from, true)
    for (const { term } of ask.wants) clock.observe(term)
    if (voterConfig.entries !== this.entries) this.grants.forgetHolders()
    this.entries = voterConfig.entries
    const answer = this.grants.answer(now, ask, voterConfig.floor)
    const grant = { kind: 'grant', round: ask.round, ...answer } as const
    const wanted = ask.wants.map(({ term }) => term)
    if (voterConfig.prepare(highestOf(NO_TERM, ...wanted))) host.send(from, grant)
    else host.sendAfterPersist(from, grant)
  }
}
