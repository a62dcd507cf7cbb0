import type { MemberIndex } from '../view/member-ids.js'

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

/** A member is flapping if it came back this often, each time within `WINDOW_MS` of the last. */
const MIN_FLAPS = 2
const WINDOW_MS = 600_000
const MAX_STRETCH = 8

interface Flapping {
  count: number
  at: number
}

/**
 * Dampens flapping: a member on a bad link is declared faulty and comes back, again and again, and
 * each time its work moves away and back. From the second return within ten minutes on, its
 * suspicions last 4 times as long, then 8 times, until it has not been suspected for ten minutes.
 * Evidence that the process is gone still ends such a suspicion early; that its host is silent does
 * not.
 */
export class FlapDamper {
  private readonly members = new Map<MemberIndex, Flapping>()

  /** A faulty member is alive again. */
  recordReturn(now: number, member: MemberIndex): void {
    const known = this.members.get(member)
    const recent = known !== undefined && now - known.at < WINDOW_MS
    this.members.set(member, { count: recent ? known.count + 1 : 1, at: now })
  }

  /** A suspicion of the member is over: its ten minutes without suspicion start anew. */
  recordSuspicionEnd(now: number, member: MemberIndex): void {
    const known = this.members.get(member)
    if (known !== undefined && now - known.at < WINDOW_MS) known.at = now
  }

  /** The span of a member's suspicion that starts now: longer than `span` if the member is flapping. */
  stretch(span: SuspicionSpan, now: number, member: MemberIndex): SuspicionSpan {
    const known = this.members.get(member)
    if (known === undefined || known.count < MIN_FLAPS) return span
    if (now - known.at >= WINDOW_MS) return span
    const by = Math.min(MAX_STRETCH, 2 ** known.count)
    const minMs = by * span.minMs
    return { ...span, minMs, maxMs: Math.max(minMs, span.maxMs), unheardMs: Infinity }
  }

  forget(member: MemberIndex): void {
    this.members.delete(member)
  }
}
