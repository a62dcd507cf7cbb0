/** Bounds of one suspicion's time-out. */
export interface SuspicionSpan {
  readonly minMs: number
  readonly maxMs: number
  /** Confirmations that bring it down to the minimum; 0: it is at the minimum from the start. */
  readonly confirmations: number
  /** The shortest time-out once enough accusers have evidence that the process is gone. */
  readonly evidenceMs: number
  /** The shortest time-out once enough accusers, and all so far, have heard nothing from its host. */
  readonly unheardMs: number
  /** How many accusers are enough for `evidenceMs` and `unheardMs`; 0: neither ever applies. */
  readonly evidenceNeeded: number
}

/** How many accusers with evidence end a suspicion early; fewer in a cluster of three. */
const EVIDENCE_NEEDED = 3
/** How much longer the evidence of the only accuser takes. */
const PAIR_MULT = 3

/**
 * Lifeguard §IV.B: the time-out of a suspicion with `confirmed` of K independent confirmations:
 * max(min, max − (max − min)·ln(C+1)/ln(K+1)), in whole milliseconds.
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

/** The span of a suspicion among n members. With too few to confirm it, no confirmation is awaited. */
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
    // Among two members no third one can confirm the evidence: there it takes longer.
    evidenceMs:
      evidenceMult === 0 ? Infinity : evidenceMult * gossipIntervalMs * (isPair ? PAIR_MULT : 1),
    unheardMs: unheardMult === 0 || isPair ? Infinity : unheardMult * periodMs,
    evidenceNeeded: Math.min(EVIDENCE_NEEDED, Math.max(1, n - 1)),
  }
}
