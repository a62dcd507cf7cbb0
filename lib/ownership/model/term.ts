import { assert } from '../../base/error.js'
import { hash32String } from '../../base/hash.js'

/**
 * The fencing token of one acquisition: 63 bits, totally ordered; a later acquisition has a higher one.
 *
 *     bits 62…20  milliseconds since 1970 by the minter's `TermClock`, above all that it has seen
 *     bits 19…0   hash32 of the member's id, its lowest bits: tells apart who minted at once
 *
 * A hybrid logical clock (Kulkarni et al., OPODIS 2014), without the counter: a member mints at most one
 * term per millisecond, and runs ahead of its clock if it needs more.
 */
export type Term = bigint

/** Lower than all terms: there is no claim. */
export const NO_TERM: Term = 0n
const ID_BITS = 20n
const HOUR_MS = 3_600_000
/** Terms of an earlier run are this much below those that are refused: members' clocks differ. */
const EARLIER_MARGIN_MS = 2 * HOUR_MS
/** As for incarnations: more is a wrong clock, or a lie. */
const MAX_SKEW_MS = 24 * HOUR_MS
const ID_MASK = (1 << 20) - 1
/** A term has 63 bits: this is the year 2248. */
const MAX_TERM_MS = 2 ** 43

interface TermClockOptions {
  readonly id: string
  /**
   * Of the latest term that an earlier run of this member has seen. Terms stay above it although the clock
   * was set back since then.
   */
  readonly latestMs?: number | undefined
  /** Time of the monotonic clock. */
  readonly now: number
}

/**
 * Mints terms for one member, such that no other member refuses them. A wall clock that is set while the
 * process runs does not change them: from its time at the start they go on by the monotonic clock. If it was
 * ahead then, the other members' clocks correct it.
 *
 *     minted    wall clock at the start + monotonic time since; an hour ahead of another member's at most
 *     accepted  up to a day ahead of the highest time that the wall clock has shown
 */
export class TermClock {
  private lastMs: number
  private readonly earlierMs: number
  private readonly mark: bigint
  private readonly wallMs: () => number
  private now: number
  /** Time of our terms minus the monotonic one. */
  private aheadMs: number
  /** The highest difference between wall clock and monotonic one so far. */
  private highestMs = -Infinity

  constructor(
    { wallMs }: { readonly wallMs: () => number },
    { id, latestMs = 0, now }: TermClockOptions,
  ) {
    this.wallMs = wallMs
    this.now = now
    this.aheadMs = Math.floor(wallMs()) - now
    this.earlierMs = latestMs
    this.lastMs = Math.min(latestMs, this.acceptedMs - EARLIER_MARGIN_MS)
    this.mark = BigInt(hash32String(id, 0) & ID_MASK)
  }

  /** Takes the time of the monotonic clock. Call it at each input. */
  tick(now: number): void {
    this.now = now
  }

  /** The time that our terms go by, in milliseconds since 1970. */
  get timeMs(): number {
    return this.now + this.aheadMs
  }

  /** When the latest term was minted that was minted or observed here, in milliseconds since 1970. */
  get latestMs(): number {
    return this.lastMs
  }

  /** At least as high as each term that was minted or observed here. */
  seen(): Term {
    return (BigInt(this.lastMs) << ID_BITS) | BigInt(ID_MASK)
  }

  /** The term that `mint` gives next, or a lower one. */
  next(): Term {
    // Some machines start in the past, until their clock is set: only then others accept such terms.
    const isDue = this.earlierMs <= this.acceptedMs - EARLIER_MARGIN_MS
    const ms = Math.max(this.timeMs, this.lastMs + 1, isDue ? this.earlierMs + 1 : 0)
    assert(ms < MAX_TERM_MS, 'a time of 43 bits', ms)
    return (BigInt(ms) << ID_BITS) | this.mark
  }

  /** A term above all that were minted or observed here. */
  mint(): Term {
    const term = this.next()
    this.lastMs = termMs(term)
    return term
  }

  /** The highest term that we accept: a day ahead of our clock. */
  maxAccepted(): Term {
    return BigInt(this.acceptedMs) << ID_BITS
  }

  /** Whether we would refuse terms that are minted soon by a member that is to mint this one next. */
  isTooHigh(term: Term): boolean {
    return termMs(term) > this.acceptedMs - HOUR_MS
  }

  /** Takes note of another member's term: those that we mint later are higher. */
  observe(term: Term): void {
    this.lastMs = Math.max(this.lastMs, termMs(term))
  }

  /**
   * Takes note of the time that another member's terms go by. The one that is far behind holds for both: a
   * clock that was ahead when its process started would lead to terms that others refuse. A difference below
   * an hour remains, or messages that take time would slow all clocks down.
   */
  observePeerTime(timeMs: number): void {
    if (timeMs < this.timeMs - HOUR_MS) this.aheadMs = timeMs - this.now
  }

  private get acceptedMs(): number {
    this.highestMs = Math.max(this.highestMs, Math.floor(this.wallMs()) - this.now)
    return this.now + this.highestMs + MAX_SKEW_MS
  }
}

/** Groups slots by their terms. */
export function groupByTerm(
  slots: readonly number[],
  termOf: (slot: number) => Term,
): Map<Term, number[]> {
  const groups = new Map<Term, number[]>()
  for (const slot of slots) {
    const term = termOf(slot)
    const group = groups.get(term)
    if (group === undefined) groups.set(term, [slot])
    else group.push(slot)
  }
  return groups
}

/** The term that the same member would mint so much later. */
export function addMs(term: Term, ms: number): Term {
  return term + (BigInt(ms) << ID_BITS)
}

/** When a term was minted, by its minter's clock: milliseconds since 1970. */
export function termMs(term: Term): number {
  return Number(term >> ID_BITS)
}
