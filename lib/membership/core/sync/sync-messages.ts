import type { Word } from '../view/status-word.js'

// A sync consists of three messages: offer, answer and close. `AntiEntropy` describes the exchange.

/** A member's record as it is sent over TCP. See `Update` in proto/gyre.proto. */
export interface MemberRecord {
  readonly word: Word
  readonly id: Uint8Array
  readonly endpoint: Uint8Array
  readonly meta: Uint8Array
  readonly accuser: number
  readonly degraded: boolean
  /** The member's public key and signature. It is empty if the cluster does not use signatures. */
  readonly proof: Uint8Array
}

/**
 * The first message of a sync, which identifies the sender and contains the hashes of its
 * membership list.
 */
export interface SyncOffer {
  readonly label: number
  /** The lowest wire protocol version that the sender supports. `versionMost` is the highest. */
  readonly version: number
  readonly versionMost: number
  readonly cluster: string
  readonly from: MemberRecord
  readonly joining: boolean
  readonly buckets: Uint8Array
  /** The sender's cluster id, or 0 if it does not have one yet. */
  readonly genesis: number
}

/** The reason why a sync offer was rejected. */
export type SyncRefusal =
  | 'CLUSTER_MISMATCH'
  | 'VERSION_MISMATCH'
  | 'CLOCK_SKEW'
  | 'MEMBERS_MAX'
  | 'FOREIGN_GENESIS'
  | 'BAD_IDENTITY'
  | 'BAD_REQUEST'

/**
 * The second message of a sync, which either rejects the offer or contains the records that differ.
 */
export interface SyncAnswer {
  /** A `SyncRefusal` code, or an empty string if the offer was accepted. */
  readonly refusal: string
  readonly reason: string
  readonly from: MemberRecord
  readonly differing: Uint8Array
  readonly records: readonly MemberRecord[]
  /**
   * True if not all differing buckets fit into this page, in which case the initiator should send
   * another offer.
   */
  readonly more: boolean
  readonly genesis: number
}

/**
 * The third message of a sync. It contains the records that the responder lacks, followed by the
 * initiator's own record.
 */
export interface SyncClose {
  readonly records: readonly MemberRecord[]
}
