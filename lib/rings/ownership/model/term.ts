import { assert } from '../../../base/error.js'
import { hash32String } from '../../../base/hash.js'

/**
 * The fencing token of one acquisition of a slot. It is a 63-bit integer, and each later
 * acquisition has a higher term.
 *
 *     bits 62…20  milliseconds since 1970 on the member's `OwnershipTermGenerator`, above every term that it has seen
 *     bits 19…0   the low bits of a hash of the member id, which break ties between members
 *
 * This is a hybrid logical clock (Kulkarni et al., OPODIS 2014) without the counter. A member
 * generates at most one term per millisecond, and runs ahead of its clock if it needs more.
 */
export type Term = bigint

/** A value below every real term, which means that a slot has never been claimed. */
export const NO_TERM: Term = 0n
const ID_BITS = 20n
/** The terms of assignments have the timestamp 1, and so are in this range. */
const MIN_ASSIGNMENT: Term = 1n << ID_BITS
const MAX_ASSIGNMENT: Term = (2n << ID_BITS) - 1n
const HOUR_MS = 3_600_000
/**
 * A safety margin for clock skew between members. After a restart, the restored term is used only
 * if it is below the highest acceptable term by at least this margin.
 */
const EARLIER_MARGIN_MS = 2 * HOUR_MS
/**
 * How far a term may be ahead of the local clock. The same limit applies to incarnations. A term
 * beyond this limit indicates a wrong clock or a forged message.
 */
const MAX_SKEW_MS = 24 * HOUR_MS
const ID_MASK = (1 << 20) - 1
/**
 * The limit for the timestamp in a term. The timestamp has 43 bits, which is enough until the year
 * 2248.
 */
const MAX_TERM_MS = 2 ** 43

/**
 * Generates increasing terms that other members will accept. The clock starts from the wall-clock
 * time and then follows the monotonic clock, so changing the system time does not affect it. If the
 * wall clock was ahead at startup, the clocks of other members correct it.
 *
 *     generated  wall clock at startup + monotonic time since, at most an hour ahead of any peer
 *     accepted   up to a day ahead of the highest time that the wall clock has shown
 */
export class OwnershipTermGenerator {
  private lastMs: number
  private readonly earlierMs: number
  private readonly mark: bigint
  private readonly wallMs: () => number
  private now: number
  /** The offset from the monotonic clock to the time used in terms. */
  private aheadMs: number
  /** The largest offset seen so far from the monotonic clock to the wall clock. */
  private highestMs = -Infinity

  /**
   * `now` is the current monotonic time. `latestMs` is the time of the latest term that this member saw before it
   * restarted. New terms stay above that term even if the clock has been set back since.
   */
  constructor(id: string, wallMs: () => number, now: number, latestMs: number = 0) {
    this.wallMs = wallMs
    this.now = now
    this.aheadMs = Math.floor(wallMs()) - now
    this.earlierMs = latestMs
    this.lastMs = Math.min(latestMs, this.acceptedMs - EARLIER_MARGIN_MS)
    this.mark = BigInt(hash32String(id, 0) & ID_MASK)
  }

  /**
   * Updates the current monotonic time. Call this whenever the protocol handles a message or a
   * timer.
   */
  tick(now: number): void {
    this.now = now
  }

  /** The time that new terms are based on, in milliseconds since 1970. */
  get timeMs(): number {
    return this.now + this.aheadMs
  }

  /** The time of the latest term that was generated or observed, in milliseconds since 1970. */
  get latestMs(): number {
    return this.lastMs
  }

  /** Returns an upper bound on all terms that were generated or observed. */
  seen(): Term {
    return (BigInt(this.lastMs) << ID_BITS) | BigInt(ID_MASK)
  }

  /** Returns a lower bound on the next result of `mint`, without consuming a term. */
  next(): Term {
    // Some machines boot with a clock in the past. Use the restored term only after the clock has
    // caught up, because other members might reject it until then.
    const isDue = this.earlierMs <= this.acceptedMs - EARLIER_MARGIN_MS
    const ms = Math.max(this.timeMs, this.lastMs + 1, isDue ? this.earlierMs + 1 : 0)
    assert(ms < MAX_TERM_MS, 'the timestamp to fit in 43 bits', ms)
    return (BigInt(ms) << ID_BITS) | this.mark
  }

  /** Generates a term that is higher than every term generated or observed so far. */
  mint(): Term {
    const term = this.next()
    this.lastMs = termMs(term)
    return term
  }

  /** Returns the highest term that this member accepts, which is one day ahead of its clock. */
  maxAccepted(): Term {
    return BigInt(this.acceptedMs) << ID_BITS
  }

  /**
   * Whether `term` is close to the upper limit that this member accepts. If so, subsequent terms
   * might exceed the limit and be rejected.
   */
  isTooHigh(term: Term): boolean {
    return termMs(term) > this.acceptedMs - HOUR_MS
  }

  /** Records another member's term, so that later terms generated here are higher. */
  observe(term: Term): void {
    this.lastMs = Math.max(this.lastMs, termMs(term))
  }

  /**
   * Sets this clock back to a peer's time if the peer is more than an hour behind. Otherwise, a
   * clock that was ahead at startup would generate terms that other members reject. Smaller
   * differences are ignored, because network delay makes every peer's time look slightly behind.
   */
  observePeerTime(timeMs: number): void {
    if (timeMs < this.timeMs - HOUR_MS) this.aheadMs = timeMs - this.now
  }

  private get acceptedMs(): number {
    this.highestMs = Math.max(this.highestMs, Math.floor(this.wallMs()) - this.now)
    return this.now + this.highestMs + MAX_SKEW_MS
  }
}

/**
 * Returns the term under which the founder of a ring names the first owner of a slot. The term is below
 * that of every acquisition, and differs between two founders, so that their claims converge.
 */
export function assignmentTerm(founder: string): Term {
  // The lowest bit is clear, because a member declines an assignment under the next term.
  return MIN_ASSIGNMENT | BigInt(hash32String(founder, 0) & (ID_MASK - 1))
}

/** Whether a claim under this term only names the first owner of a slot, which has had no owner yet. */
export function isAssignment(term: Term): boolean {
  return term <= MAX_ASSIGNMENT && term >= MIN_ASSIGNMENT
}

/** Returns the term that the same member would generate `ms` milliseconds later. */
export function addMs(term: Term, ms: number): Term {
  return term + (BigInt(ms) << ID_BITS)
}

/**
 * Returns the time at which a term was generated, in milliseconds since 1970 on the generating
 * member's clock.
 */
export function termMs(term: Term): number {
  return Number(term >> ID_BITS)
}
