import type { RoundTripTable } from '../time/round-trip-table.js'
import type { MemberIndex } from '../view/member-directory.js'

/** The parameters that determine how long a suspicion lasts. */
export interface SuspicionSpan {
  readonly minMs: number
  readonly maxMs: number
  /**
   * Number of confirmations that reduce the timeout to `minMs`. If it is 0, the timeout is always
   * `minMs`.
   */
  readonly confirmations: number
  /** The timeout that applies once enough accusers have evidence that the process has exited. */
  readonly evidenceMs: number
  /**
   * The timeout that applies once enough members have accused the suspect, provided that none of
   * them could reach its host.
   */
  readonly unheardMs: number
  /**
   * Number of accusers required for `evidenceMs` or `unheardMs` to apply. If it is 0, neither
   * applies.
   */
  readonly evidenceNeeded: number
}

/**
 * Number of accusers that must have evidence of a crash before the suspicion timeout is shortened.
 * The required number is lower in clusters of three or fewer members.
 */
const EVIDENCE_NEEDED = 3
/**
 * Multiplier for the shortened suspicion timeout (`evidenceMs`) in a two-member cluster. Such a
 * cluster has only one possible accuser, so the timeout is longer.
 */
const PAIR_MULT = 3

/**
 * Returns the suspicion timeout in whole milliseconds. The formula, from Lifeguard §IV.B, is
 * max(min, max − (max − min)·ln(C+1)/ln(K+1)). C is the number of independent confirmations
 * received (`confirmed`), and K is the number needed to reach the minimum.
 */
export function suspicionTimeoutMs(
  span: Pick<SuspicionSpan, 'minMs' | 'maxMs' | 'confirmations'>,
  confirmed: number,
): number {
  const { minMs, maxMs, confirmations } = span
  if (confirmations === 0) return Math.ceil(minMs)
  const part = Math.log(confirmed + 1) / Math.log(confirmations + 1)
  return Math.ceil(Math.max(minMs, maxMs - (maxMs - minMs) * part))
}

/**
 * Computes the suspicion timeouts for a cluster of `n` live members. If the cluster is too small to
 * supply enough confirmations, the minimum timeout applies from the start.
 */
export function suspicionSpan(
  options: {
    readonly periodMs: number
    readonly suspicionMult: number
    readonly suspicionMaxMult: number
    readonly confirmations: number
    readonly evidenceMult: number
    readonly unheardMult: number
    readonly gossipIntervalMs: number
  },
  n: number,
): SuspicionSpan {
  const { evidenceMult, unheardMult, periodMs, gossipIntervalMs } = options
  const isPair = n < 3
  const minMs = options.suspicionMult * Math.max(1, Math.log10(n)) * periodMs
  return {
    minMs,
    maxMs: minMs * options.suspicionMaxMult,
    confirmations: n - 2 < options.confirmations ? 0 : options.confirmations,
    // In a two-member cluster, nobody can confirm the evidence, so we wait longer.
    evidenceMs:
      evidenceMult === 0 ? Infinity : evidenceMult * gossipIntervalMs * (isPair ? PAIR_MULT : 1),
    unheardMs: unheardMult === 0 || isPair ? Infinity : unheardMult * periodMs,
    evidenceNeeded: Math.min(EVIDENCE_NEEDED, Math.max(1, n - 1)),
  }
}

/** Lengthens the timeouts that would not give a distant member enough time to refute a suspicion. */
export function spanAtDistance(
  span: SuspicionSpan,
  roundTrips: RoundTripTable,
  member: MemberIndex,
): SuspicionSpan {
  const roundTripMs = roundTrips.of(member)
  if (roundTripMs === 0) return span
  const minMs = span.minMs + roundTrips.extraMs('suspicionMult', span.minMs, roundTripMs)
  return {
    ...span,
    minMs,
    maxMs: Math.max(minMs, span.maxMs),
    evidenceMs: span.evidenceMs + roundTrips.extraMs('evidenceMult', span.evidenceMs, roundTripMs),
    unheardMs: span.unheardMs + roundTrips.extraMs('unheardMult', span.unheardMs, roundTripMs),
  }
}
