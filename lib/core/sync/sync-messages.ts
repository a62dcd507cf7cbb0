import type { Word } from '../view/status-word.js'

// The three messages of a sync: offer, answer and close. `Sync` shows how they follow each other.

/** A member's record as it travels in a stream: `Update` of proto/gyre.proto. */
export interface MemberRecord {
  readonly word: Word
  readonly id: Uint8Array
  readonly endpoint: Uint8Array
  readonly meta: Uint8Array
  readonly accuser: number
  readonly degraded: boolean
  /** The member's public key and its signature; empty without identities. */
  readonly proof: Uint8Array
}

/** `SyncOffer` of proto/gyre.proto: who we are, and the hashes of our view. */
export interface SyncOffer {
  readonly label: number
  /** The lowest and the highest version of the wire that the sender speaks. */
  readonly version: number
  readonly versionMost: number
  readonly cluster: string
  readonly from: MemberRecord
  readonly joining: boolean
  readonly buckets: Uint8Array
  /** The genesis of its cluster (see `SwimNode.genesis`); 0: none yet. */
  readonly genesis: number
}

/** Code of the reason why a sync was refused. */
export type SyncRefusal =
  | 'CLUSTER_MISMATCH'
  | 'VERSION_MISMATCH'
  | 'CLOCK_SKEW'
  | 'MEMBERS_MAX'
  | 'FOREIGN_GENESIS'
  | 'BAD_IDENTITY'
  | 'BAD_REQUEST'

/** `SyncAnswer` of proto/gyre.proto: a refusal, or the records that differ. */
export interface SyncAnswer {
  /** A `SyncRefusal`, or empty. */
  readonly refusal: string
  readonly reason: string
  readonly from: MemberRecord
  readonly differing: Uint8Array
  readonly records: readonly MemberRecord[]
  /** Whether more buckets differ than `differing` names: the opener should ask again. */
  readonly more: boolean
  readonly genesis: number
}

/** `SyncClose` of proto/gyre.proto: the records that the answerer lacks, the opener's own last. */
export interface SyncClose {
  readonly records: readonly MemberRecord[]
}
