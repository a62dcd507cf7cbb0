import { assert } from '../../../base/error.js'
import type { RingMessage, RunId } from '../model/messages.js'
import { NO_TERM, type Term } from '../model/term.js'
import { LeaseDigest } from './lease-digest.js'

interface LeaseGrant {
  holder: RunId
  term: Term
  /** The time at which the grant expires, by the voter's clock. */
  until: number
}

/** All leases that the voter has granted to one process. */
interface Holding {
  readonly digest: LeaseDigest
  /** An upper bound on the terms of the leases. */
  highestTerm: Term
  /** The time at which the latest bulk renewal expires, by the voter's clock. */
  until: number
}

/** The placeholder for a slot that has never been granted. */
const NO_GRANT: LeaseGrant = { holder: '', term: NO_TERM, until: -Infinity }

/** The fields of an `ask` message that determine the voter's response. */
export type LeaseRequest = Pick<Extract<RingMessage, { kind: 'ask' }>, 'wants' | 'asker' | 'giver'>

interface GrantsOptions {
  readonly slots: number
  readonly takeAfterMs: number
  /**
   * The earliest time at which the voter may grant a lease. Until then, leases that it granted
   * before a restart may still be valid.
   */
  readonly opensAt: number
}

/**
 * Records the leases that one voter has granted. Each slot is granted to at most one member, for
 * `takeAfterMs` after that member's last request. The holder stops earlier, `stopAfterMs` after it
 * sent the request. Any two quorums share a voter, so the holder has always stopped before another
 * member can win a quorum.
 *
 *     holder:  ask ──────────────── stopAfterMs ─┤ stops
 *     voter:       └─► grant ────────────────────── takeAfterMs ──┤ free
 */
export class LeaseGrantTable {
  private readonly grants: (LeaseGrant | undefined)[]
  private readonly holdings = new Map<RunId, Holding>()
  private readonly options: GrantsOptions

  constructor(options: GrantsOptions) {
    this.options = options
    this.grants = Array<LeaseGrant | undefined>(options.slots).fill(undefined)
  }

  /**
   * Grants a lease on every requested slot that is available to the requester. Returns the granted
   * slots, and the highest term recorded for the denied slots. `floor` is an upper bound on the
   * terms that previous voters may have granted, so a new lease needs a term above it.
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
          assert(
            term >= grant.term,
            'the new lease term to be no lower than the previous term',
            term,
          )
          this.store(slot, { holder: asker, term, until: now + this.options.takeAfterMs })
          granted.push(slot)
        } else seen = highestOf(seen, grant.term, floor)
      }
    }
    return { slots: granted, seen }
  }

  /**
   * Returns the digest and the highest term of the leases that have been granted to a process, or
   * undefined if there are none.
   */
  holdingOf(holder: RunId): { digest: bigint; highestTerm: Term } | undefined {
    const holding = this.holdings.get(holder)
    return holding && { digest: holding.digest.value, highestTerm: holding.highestTerm }
  }

  /** Renews all leases of a process for which `holdingOf` has a result. */
  renewAll(now: number, holder: RunId): void {
    const holding = this.holdings.get(holder) as Holding
    holding.until = now + this.options.takeAfterMs
  }

  /**
   * Forgets the holder of every slot but keeps the terms. Call this when the member becomes a voter
   * again, because other voters may have granted the slots in the meantime.
   */
  forgetHolders(): void {
    for (const grant of this.grants) {
      if (grant !== undefined) Object.assign(grant, { holder: '', until: this.expiryOf(grant) })
    }
    this.holdings.clear()
  }

  private expiryOf({ holder, until }: LeaseGrant): number {
    return Math.max(until, this.holdings.get(holder)?.until ?? -Infinity)
  }

  /** Replaces the grant of a slot, and updates the digests of the old and the new holder. */
  private store(slot: number, grant: LeaseGrant): void {
    const old = this.grants[slot] ?? NO_GRANT
    const { holder, term } = grant
    this.grants[slot] = grant
    if (isRenewal(old, holder, term)) return
    const previous = this.holdings.get(old.holder)
    previous?.digest.remove(slot, old.term)
    if (previous?.digest.size === 0) this.holdings.delete(old.holder)
    const holding = this.holdings.get(holder) ?? {
      digest: new LeaseDigest(),
      highestTerm: term,
      until: -Infinity,
    }
    holding.digest.add(slot, term)
    holding.highestTerm = highestOf(holding.highestTerm, term)
    this.holdings.set(holder, holding)
  }

  /** Whether an existing grant may be replaced by a grant to the requester. */
  private canReplace(
    grant: LeaseGrant,
    now: number,
    { term, giver, floor }: { readonly term: Term; readonly giver: RunId; readonly floor: Term },
  ): boolean {
    // In a handoff, the previous owner has already registered the next owner's term (see
    // `LeaseManager.pledge`), so an equal term is enough.
    if (grant.holder !== '' && grant.holder === giver) return term >= grant.term
    return term > grant.term && term > floor && this.expiryOf(grant) <= now
  }
}

export function highestOf(...terms: readonly Term[]): Term {
  return terms.reduce((high, term) => (term > high ? term : high))
}

/**
 * Whether a request renews an existing grant. A renewal must come from the same process and use the
 * same term. A different term does not count, because the process may have handed off the slot to a
 * member that still relies on the existing grant.
 */
function isRenewal(grant: LeaseGrant, asker: RunId, term: Term): boolean {
  return grant.holder === asker && grant.term === term
}
