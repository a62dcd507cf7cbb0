import { EVIDENCE_BITS } from '../packets/wire-constants.js'

/**
 * Evidence of an accuser about its target, besides that it did not answer. It is sent in the two lowest
 * bits of the accuser's name, so it takes no extra byte.
 */
export const EVIDENCE = {
  /** No answer came, and no more is known: the host accepted a stream, or nothing is known about the host. */
  silent: 0,
  /** The target's host is up, but refuses streams to the target's port. */
  refused: 1,
  /** Streams are refused, and one to the target that was open has ended without a goodbye. */
  reset: 2,
  /** The target's host does not answer either: a stream was neither opened nor refused. */
  unheard: 3,
} as const
export type Evidence = (typeof EVIDENCE)[keyof typeof EVIDENCE]
/** @deprecated Use `EVIDENCE.refused`. */
export const REFUSED: typeof EVIDENCE.refused = EVIDENCE.refused
/** @deprecated Use `EVIDENCE.unheard`. */
export const UNHEARD: typeof EVIDENCE.unheard = EVIDENCE.unheard

/** Time-out for a host to open or refuse a stream, as a part of `relayBudgetMs`; then: `unheard`. */
export const CONNECT_PART = 0.8

/** How an accuser is named in an update: by the hash of its id, with its evidence. */
export function accuserOf(hash: number, evidence: Evidence): number {
  return (hash & ~EVIDENCE_BITS) | evidence
}

export function evidenceOf(accuser: number): number {
  return accuser & EVIDENCE_BITS
}

/** Whether evidence says that the process is gone, while its host is up. */
export function indicatesProcessExit(evidence: number): boolean {
  return evidence === EVIDENCE.refused || evidence === EVIDENCE.reset
}

/** Whether two names are of the same accuser, whatever evidence they carry. */
export function isSameAccuser(one: number, other: number): boolean {
  return ((one ^ other) & ~EVIDENCE_BITS) === 0
}
