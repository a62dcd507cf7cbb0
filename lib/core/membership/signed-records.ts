import type { Endpoint } from '../../base/endpoint.js'
import { assert } from '../../base/error.js'
import { utf8Bytes, utf8Length, utf8Write } from '../../base/utf8.js'
import type { UpdateView } from '../packets/packet-reader.js'
import { PacketWriter } from '../packets/packet-writer.js'
import { DenseTable } from '../view/dense-table.js'
import { Directory, type MemberIndex } from '../view/directory.js'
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

/** Length of a proof: a public key and a signature made with it. */
export const PROOF_BYTES = 96
const NO_PROOF = new Uint8Array(0)
const SIGNATURE_PREFIX = 'gyre 1 record'

/** Signs with this member's own key, and decides which keys of other members it accepts. */
export interface Identity {
  /** Signs `bytes`. The proof is our public key (32 bytes) and the signature (64 bytes). */
  prove(bytes: Uint8Array): Uint8Array
  /** Whether a proof is valid and its key belongs to `id`: by a list, or as first seen with it. */
  holds(id: Uint8Array, proof: Uint8Array, bytes: Uint8Array): boolean
  /** Whether a proof is valid and its key is the operator's, who can have members forgotten. */
  isOperators(proof: Uint8Array, bytes: Uint8Array): boolean
}

/** The proofs of one member, kept to be passed on with its record. */
interface MemberProofs {
  alive: Uint8Array
  /** The incarnation that `alive` is for. */
  incarnation: number
  left: Uint8Array
}

/**
 * Checks and keeps signed records. Only a member itself can say that it is alive, at which endpoint
 * and with what metadata; that it has left, also the operator. Others can only accuse it, and only of an
 * incarnation that is known.
 */
export class SignedRecords {
  private readonly table: MemberTable
  private readonly cluster: string
  private readonly self: MemberIndex
  private readonly identity: Identity
  private readonly stored = new Map<MemberIndex, MemberProofs>()
  private ownWord: Word = -1
  private own: Uint8Array = NO_PROOF
  /** Whether the last claim had a signature that holds. */
  private isLastClaimVerified = false

  constructor(table: MemberTable, self: MemberIndex, identity: Identity, cluster: string) {
    this.table = table
    this.self = self
    this.identity = identity
    this.cluster = cluster
  }

  /** The proof to send with a member's record in this state; empty: none. */
  of(member: MemberIndex, state: State): Uint8Array {
    if (member === this.self) return this.ownProof()
    // Every other known member has a proof: without one its record would have been refused.
    const stored = this.stored.get(member) as MemberProofs
    return state === LEFT ? stored.left : stored.alive
  }

  /** Whether to accept a claim. `member` is −1 for a member that is not known yet. */
  isAuthentic(member: number, update: UpdateView, bytes: Uint8Array): boolean {
    const { table } = this
    this.isLastClaimVerified = false
    if (member >= 0 && this.isStale(member as MemberIndex, update, bytes)) return true
    const state = stateOf(update.word)
    if (state === LEFT || update.endpointLength > 0) {
      return (this.isLastClaimVerified = this.verify(update, bytes))
    }
    // Accusations are not signed. Those of strangers are ignored elsewhere; of ourselves and of others,
    // only an incarnation that was signed can be accused.
    if (member < 0) return true
    const known = member as MemberIndex
    const signed =
      known === this.self ? incarnationOf(table.word(known)) : table.addressIncarnation(known)
    return incarnationOf(update.word) <= signed
  }

  /**
   * Keeps the proof of the claim that was checked last, to pass it on; one that was not checked is no
   * proof.
   */
  storeProof(member: MemberIndex, update: UpdateView, bytes: Uint8Array): void {
    if (!this.isLastClaimVerified || member === this.self) return
    const proof = bytes.slice(update.proofOffset, update.proofOffset + PROOF_BYTES)
    const incarnation = incarnationOf(update.word)
    const stored = this.stored.get(member) ?? { alive: NO_PROOF, incarnation: -1, left: NO_PROOF }
    this.stored.set(member, stored)
    if (stateOf(update.word) === LEFT) stored.left = proof
    else if (incarnation > stored.incarnation) {
      stored.alive = proof
      stored.incarnation = incarnation
    }
  }

  /** Has an operator sign that a member has left. */
  retire(member: MemberIndex, word: Word, operator: Pick<Identity, 'prove'>): void {
    const id = utf8Bytes(this.table.id(member))
    const stored = this.stored.get(member) as MemberProofs
    stored.left = operator.prove(this.signedBytes(id, word, { ...NO_ADDRESS, degraded: false }))
  }

  forget(member: MemberIndex): void {
    this.stored.delete(member)
  }

  /** Whether a claim would change nothing: then its signature is not checked, which takes 0.1 ms. */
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
    // For suspect and faulty members, the proof is the one that they signed as alive.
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

  /** Signed again only when our word has changed: endpoint and metadata never change without it. */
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

/** The bytes that are signed: see `proof` in proto/gyre.proto. A leave has no address in them. */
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
 * The bytes that an operator signs so that all believe that a member has left. They hold for one incarnation:
 * if the member starts again, it is back.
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

/** The record that another thread may send for a member while that one is blocked. */
export interface RecordAhead {
  readonly cluster: string
  readonly id: string
  readonly endpoint: Endpoint
  readonly meta: Uint8Array
  /** Incarnation above the present one. */
  readonly incarnation: number
  readonly identity: Identity | undefined
}

/** Encodes the record of a member that lives, but is degraded: for `PacketWriter.add`. */
export function encodeAhead(record: RecordAhead): Uint8Array {
  const { cluster, id, endpoint, meta, incarnation, identity } = record
  const directory = new Directory()
  const table = new DenseTable(1, directory)
  const member = directory.enterId(id)
  table.add(member)
  if (identity !== undefined) {
    table.proofs = new SignedRecords(table, member, identity, cluster)
  }
  setAddress(table, member, incarnation, { endpoint, meta, degraded: true })
  table.setWord(member, wordOf(incarnation, ALIVE))
  const writer = new PacketWriter()
  writer.begin({ label: 0, from: id, mtuBytes: writer.bytes.length }, 0, 0)
  const from = writer.length
  const fits = writer.update(table, member, 0)
  assert(fits, 'a record that fits into a packet', meta.length)
  return writer.bytes.slice(from, writer.length)
}
