import { EVIDENCE_BITS } from '../packets/wire-constants.js'

/**
 * The result of an accuser's attempt to open a TCP connection to an unresponsive member. The value
 * is packed into the two low bits of an update's `accuser` field, so it takes no extra space.
 */
export const EVIDENCE = {
  /**
   * The member did not respond. Its host either accepted the connection or is in an unknown state.
   */
  silent: 0,
  /** The member's host is up, but refuses connections to the member's port. */
  refused: 1,
  /**
   * The host refuses connections, and an existing connection to the member has closed unexpectedly.
   */
  reset: 2,
  /** Neither the member nor its host responded, and the connection attempt timed out. */
  unheard: 3,
} as const
export type Evidence = (typeof EVIDENCE)[keyof typeof EVIDENCE]

/**
 * The connect timeout for a TCP ping, as a fraction of `relayBudgetMs`. A timeout is reported as
 * `EVIDENCE.unheard`.
 */
export const CONNECT_PART = 0.8

/** Builds the `accuser` field of an update from the hash of the accuser's id and its evidence. */
export function accuserOf(hash: number, evidence: Evidence): number {
  return (hash & ~EVIDENCE_BITS) | evidence
}

export function evidenceOf(accuser: number): number {
  return accuser & EVIDENCE_BITS
}

/** Returns true if the evidence shows that the process has exited while its host is still up. */
export function indicatesProcessExit(evidence: number): boolean {
  return evidence === EVIDENCE.refused || evidence === EVIDENCE.reset
}

/** Returns true if two `accuser` fields refer to the same member, ignoring their evidence bits. */
export function isSameAccuser(one: number, other: number): boolean {
  return ((one ^ other) & ~EVIDENCE_BITS) === 0
}
