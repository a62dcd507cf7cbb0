import type { Endpoint } from '../../../base/endpoint.js'
import { assert } from '../../../base/error.js'
import { utf8Bytes, utf8Length, utf8Write } from '../../../base/utf8.js'
import type { UpdateView } from '../packets/packet-reader.js'
import { PacketWriter } from '../packets/packet-writer.js'
import { DenseMemberTable } from '../view/dense-member-table.js'
import { MemberDirectory, type MemberIndex } from '../view/member-directory.js'
import { setAddress, type MemberTable } from '../view/member-table.js'
import {
  ALIVE,
  incarnationOf,
  LEFT,
  outranks,
  stateOf,
  wordOf,
  type State,
  type Word,
} from '../view/status-word.js'

/** Size of a proof in bytes. A proof is a public key followed by a signature. */
export const PROOF_BYTES = 96
const NO_PROOF = new Uint8Array(0)
const SIGNATURE_PREFIX = 'gyre 1 record'

/**
 * Signs this member's record with its private key, and verifies the signatures of other members.
 */
export interface Identity {
  /**
   * Signs `bytes` and returns a proof, which is our public key (32 bytes) followed by the signature
   * (64 bytes).
   */
  prove(bytes: Uint8Array): Uint8Array
  /**
   * Returns true if the proof contains a valid signature of `bytes`, and its public key belongs to
   * the member `id`. The member's key is either looked up in a list or trusted on first use.
   */
  holds(id: Uint8Array, proof: Uint8Array, bytes: Uint8Array): boolean
  /**
   * Returns true if the proof contains the operator's signature of `bytes`. The operator is allowed
   * to remove members.
   */
  isOperators(proof: Uint8Array, bytes: Uint8Array): boolean
}

/** A member's signatures, which are stored so that we can forward them with the member's record. */
interface MemberProofs {
  alive: Uint8Array
  /** The incarnation that the `alive` signature covers. */
  incarnation: number
  left: Uint8Array
}

/**
 * Verifies and stores the signatures on member records.
 *
 * Only a member itself can announce that it is alive, or change its endpoint or metadata. A leave
 * must be signed by the member or by the operator. Accusations are unsigned, but must refer to an
 * incarnation that the member has signed.
 */
export class MemberSignatureVerifier {
  private readonly table: MemberTable
  private readonly cluster: string
  private readonly self: MemberIndex
  private readonly identity: Identity
  private readonly stored = new Map<MemberIndex, MemberProofs>()
  private ownWord: Word = -1
  private own: Uint8Array = NO_PROOF
  /** True if the most recently checked update had a valid signature. */
  private isLastClaimVerified = false

  constructor(table: MemberTable, self: MemberIndex, identity: Identity, cluster: string) {
    this.table = table
    this.self = self
    this.identity = identity
    this.cluster = cluster
  }

  /**
   * Returns the proof to send with a member's record in the given state, or an empty array if there
   * is none.
   */
  of(member: MemberIndex, state: State): Uint8Array {
    if (member === this.self) return this.ownProof()
    // Every known member has a stored proof, because unsigned records are rejected.
    const stored = this.stored.get(member) as MemberProofs
    return state === LEFT ? stored.left : stored.alive
  }

  /**
   * Returns true if an update may be accepted. `member` is −1 if the update is about an unknown
   * member.
   */
  isAuthentic(member: number, update: UpdateView, bytes: Uint8Array): boolean {
    const { table } = this
    this.isLastClaimVerified = false
    if (member >= 0 && this.isStale(member as MemberIndex, update, bytes)) return true
    const state = stateOf(update.word)
    if (state === LEFT || update.endpointLength > 0) {
      return (this.isLastClaimVerified = this.verify(update, bytes))
    }
    // Accusations are unsigned, so we check only that the accused member has signed the incarnation
    // in question. An accusation against an unknown member can be accepted here, because the caller
    // ignores it.
    if (member < 0) return true
    const known = member as MemberIndex
    const signed =
      known === this.self ? incarnationOf(table.word(known)) : table.addressIncarnation(known)
    return incarnationOf(update.word) <= signed
  }

  /**
   * Stores the proof from the most recently checked update, so that it can be forwarded. Does
   * nothing unless `isAuthentic` verified that proof.
   */
  storeProof(member: MemberIndex, update: UpdateView, bytes: Uint8Array): void {
    if (!this.isLastClaimVerified || member === this.self) return
    const proof = bytes.slice(update.proofOffset, update.proofOffset + PROOF_BYTES)
    const incarnation = incarnationOf(update.word)
    const stored = this.stored.getOrInsertComputed(member, () => ({
      alive: NO_PROOF,
      incarnation: -1,
      left: NO_PROOF,
    }))
    if (stateOf(update.word) === LEFT) stored.left = proof
    else if (incarnation > stored.incarnation) {
      stored.alive = proof
      stored.incarnation = incarnation
    }
  }

  /**
   * Uses the operator's key to sign a declaration that a member has left, and stores the signature.
   */
  retire(member: MemberIndex, word: Word, operator: Pick<Identity, 'prove'>): void {
    const id = utf8Bytes(this.table.id(member))
    const stored = this.stored.get(member) as MemberProofs
    stored.left = operator.prove(this.signedBytes(id, word, { ...NO_ADDRESS, degraded: false }))
  }

  forget(member: MemberIndex): void {
    this.stored.delete(member)
  }

  /**
   * Returns true if an update would change nothing. Such an update needs no signature check, which
   * saves 0.1 ms.
   */
  private isStale(member: MemberIndex, update: UpdateView, bytes: Uint8Array): boolean {
    const { table } = this
    if (outranks(update.word, table.word(member))) return false
    const { endpointOffset, endpointLength } = update
    if (endpointLength === 0) return true
    const [incarnation, held] = [incarnationOf(update.word), table.addressIncarnation(member)]
    if (incarnation !== held) return incarnation < held
    return table.sameEndpoint(member, bytes, endpointOffset, endpointLength)
  }

  private verify(update: UpdateView, bytes: Uint8Array): boolean {
    if (update.proofLength !== PROOF_BYTES) return false
    const { idOffset, idLength, proofOffset } = update
    const id = bytes.subarray(idOffset, idOffset + idLength)
    const left = stateOf(update.word) === LEFT
    // A suspect or faulty record carries the signature of the member's alive record for the same
    // incarnation.
    const word = left ? update.word : wordOf(incarnationOf(update.word), ALIVE)
    const { endpointOffset, endpointLength, metaOffset, metaLength, degraded } = update
    const signedBytes = this.signedBytes(id, word, {
      endpoint: bytes.subarray(endpointOffset, endpointOffset + endpointLength),
      meta: bytes.subarray(metaOffset, metaOffset + metaLength),
      degraded: degraded === 1,
    })
    const proof = bytes.subarray(proofOffset, proofOffset + PROOF_BYTES)
    return (
      this.identity.holds(id, proof, signedBytes) ||
      (left && this.identity.isOperators(proof, signedBytes))
    )
  }

  /**
   * Returns the proof (public key and signature) for our own record. The proof is cached until our
   * state or incarnation changes. This is safe because changing the endpoint or metadata always
   * increases the incarnation.
   */
  private ownProof(): Uint8Array {
    const { table, self } = this
    const word = table.word(self)
    if (word === this.ownWord) return this.own
    const endpoint = new Uint8Array(table.endpointLength(self))
    table.copyEndpoint(self, endpoint, 0)
    const id = utf8Bytes(table.id(self))
    const address = { endpoint, meta: table.meta(self), degraded: table.degraded(self) }
    this.own = this.identity.prove(this.signedBytes(id, word, address))
    this.ownWord = word
    return this.own
  }

  private signedBytes(id: Uint8Array, word: Word, address: Address): Uint8Array {
    return signedRecordBytes(this.cluster, id, word, address)
  }
}

/**
 * Builds the bytes that a record's signature covers, as specified for `proof` in proto/gyre.proto.
 * The endpoint and metadata are omitted for a member that has left.
 */
function signedRecordBytes(
  cluster: string,
  id: Uint8Array,
  word: Word,
  address: Address,
): Uint8Array {
  const left = stateOf(word) === LEFT
  const { endpoint, meta } = left ? NO_ADDRESS : address
  const head = SIGNATURE_PREFIX.length + utf8Length(cluster)
  const out = new Uint8Array(head + id.length + endpoint.length + meta.length + 12)
  let at = utf8Write(SIGNATURE_PREFIX, out, 0)
  at = utf8Write(cluster, out, at)
  const slow = !left && address.degraded ? 1 << 24 : 0
  for (const number of [word, id.length | (endpoint.length << 8), meta.length | slow]) {
    for (let shift = 0; shift < 32; shift += 8) out[at++] = number >>> shift
  }
  out.set(id, at)
  out.set(endpoint, at + id.length)
  out.set(meta, at + id.length + endpoint.length)
  return out
}

/**
 * Returns the bytes that an operator must sign to declare that a member has left. The signature
 * covers only one incarnation, so the member can rejoin by restarting.
 */
export function leaveText(cluster: string, id: string, incarnation: number): Uint8Array {
  return signedRecordBytes(cluster, utf8Bytes(id), wordOf(incarnation, LEFT), {
    ...NO_ADDRESS,
    degraded: false,
  })
}

interface Address {
  readonly endpoint: Uint8Array
  readonly meta: Uint8Array
  readonly degraded: boolean
}

const NO_ADDRESS = { endpoint: NO_PROOF, meta: NO_PROOF }

/**
 * A member record that is prepared in advance, so that the heartbeat thread can send the record
 * while the main thread is blocked.
 */
export interface RecordAhead {
  readonly cluster: string
  readonly id: string
  readonly endpoint: Endpoint
  readonly meta: Uint8Array
  /** An incarnation that is higher than the member's current one. */
  readonly incarnation: number
  readonly identity: Identity | undefined
}

/**
 * Encodes an update that reports a member as alive but degraded. Pass the result to
 * `PacketWriter.add`.
 */
export function encodeAhead(record: RecordAhead): Uint8Array {
  const { cluster, id, endpoint, meta, incarnation, identity } = record
  const directory = new MemberDirectory()
  const table = new DenseMemberTable(1, directory)
  const member = directory.enterId(id)
  table.add(member)
  if (identity !== undefined) {
    table.proofs = new MemberSignatureVerifier(table, member, identity, cluster)
  }
  setAddress(table, member, incarnation, { endpoint, meta, degraded: true })
  table.setWord(member, wordOf(incarnation, ALIVE))
  const writer = new PacketWriter()
  writer.begin({ label: 0, from: id, mtuBytes: writer.bytes.length }, 0, 0)
  const from = writer.length
  const fits = writer.update(table, member, 0)
  assert(fits, 'the member record to fit in one packet', meta.length)
  return writer.bytes.slice(from, writer.length)
}
