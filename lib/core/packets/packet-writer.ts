import { utf8Length, utf8Write } from '../../base/utf8.js'
import type { MemberIndex } from '../view/directory.js'
import type { MemberTable } from '../view/member-table.js'
import { ALIVE, FAULTY, LEFT, stateOf, SUSPECT } from '../view/status-word.js'
import { EVIDENCE_BITS, FIELD, MAX_DATAGRAM_BYTES, MAX_UPDATES } from './wire-constants.js'

/** Header that all packets of one sender share, and their length. */
export interface PacketHeader {
  readonly label: number
  readonly from: string
  /** Updates are added until the packet has this length. */
  readonly mtuBytes: number
}

/** Length of the receiver that `message` adds to the message itself. */
export const RECEIVER_BYTES = 10

/**
 * Writes one datagram at a time into its own buffer: a `Packet` of proto/gyre.proto, byte for byte
 * as protobufjs would write it, ten times as fast and without allocating: collecting garbage is a pause, and
 * pauses look like death. test/oracle/codec.test.ts compares both codecs.
 *
 *     begin(…) → at most one of ping, ack, pingReq, nack → update(…)* → bytes[0 … length)
 *     begin(…) → reserve(…) ─────────────────────────────→ update(…)* → message(…) → the same
 */
export class PacketWriter {
  readonly bytes: Uint8Array
  length = 0
  updates = 0
  /** Whether a part of the packet is reserved for a message. */
  reserved = false
  private prefixFrom = ''
  private prefixLabel = 0
  private prefixLength = 0

  private mtuBytes = 0

  constructor(bytesMax: number = MAX_DATAGRAM_BYTES) {
    this.bytes = new Uint8Array(bytesMax)
  }

  /** Starts a packet. Label and sender stay encoded: they are nearly always the same. */
  begin(header: PacketHeader, viewLow: number, viewHigh: number): void {
    const { label, from } = header
    this.mtuBytes = header.mtuBytes
    this.updates = 0
    this.reserved = false
    if (from !== this.prefixFrom || label !== this.prefixLabel) this.writePrefix(label, from)
    this.length = this.prefixLength
    this.fixed32(FIELD.packetViewLow, viewLow)
    this.fixed32(FIELD.packetViewHigh, viewHigh)
  }

  ping(sequence: number, target: string): void {
    const targetBytes = utf8Length(target)
    const length = numberBytes(sequence) + bytesBytes(targetBytes)
    this.head(FIELD.packetPing, length)
    this.number(FIELD.sequence, sequence)
    this.text(FIELD.target, target, targetBytes)
  }

  ack(sequence: number): void {
    this.head(FIELD.packetAck, numberBytes(sequence))
    this.number(FIELD.sequence, sequence)
  }

  pingReq(sequence: number, target: string, budgetMs: number): void {
    const targetBytes = utf8Length(target)
    const length = numberBytes(sequence) + bytesBytes(targetBytes) + numberBytes(budgetMs)
    this.head(FIELD.packetPingReq, length)
    this.number(FIELD.sequence, sequence)
    this.text(FIELD.target, target, targetBytes)
    this.number(FIELD.budgetMs, budgetMs)
  }

  nack(sequence: number): void {
    this.head(FIELD.packetNack, numberBytes(sequence))
    this.number(FIELD.sequence, sequence)
  }

  /** Names the receiver by the hash of its id, in a packet whose body does not name it. */
  addressTo(receiver: number): void {
    this.fixed32(FIELD.packetReceiver, receiver)
  }

  /** Keeps room for a message of `messageBytes`, so that updates do not fill the packet. */
  reserve(messageBytes: number): void {
    this.mtuBytes -= bytesBytes(messageBytes) + RECEIVER_BYTES
    this.reserved = true
  }

  /**
   * The last thing in a packet, for which room was reserved. `receiver`: the hash of the id of the only
   * member that takes it, if its present run has begun with `incarnation` or a lower one.
   */
  message(bytes: Uint8Array, receiver: number, incarnation: number): void {
    this.raw(FIELD.packetMessage, bytes)
    this.fixed32(FIELD.packetReceiver, receiver)
    this.fixed32(FIELD.packetReceiverIncarnation, incarnation)
  }

  /**
   * Adds what the table holds about a member: if alive, with its endpoint and metadata; if suspect, with the
   * accuser, or who declared it faulty by evidence. False, and nothing written, if it does not fit.
   */
  update(table: MemberTable, member: MemberIndex, accuser: number): boolean {
    const word = table.word(member)
    const state = stateOf(word)
    const id = table.id(member)
    const idBytes = utf8Length(id)
    const meta = table.meta(member)
    let length = (word === 0 ? 0 : 5) + bytesBytes(idBytes)
    const degraded = state === ALIVE && table.degraded(member)
    if (state === ALIVE)
      length += bytesBytes(table.endpointLength(member)) + bytesBytes(meta.length)
    const isNamed = state === SUSPECT || (state === FAULTY && (accuser & EVIDENCE_BITS) !== 0)
    if (isNamed && accuser !== 0) length += 5
    if (degraded) length += 2
    const proof = state === ALIVE || state === LEFT ? table.proofs?.of(member, state) : undefined
    if (proof !== undefined) length += bytesBytes(proof.length)
    const all = 1 + varintBytes(length) + length
    if (this.updates === MAX_UPDATES || this.length + all > this.mtuBytes) return false
    this.updates++
    this.head(FIELD.packetUpdates, length)
    this.fixed32(FIELD.word, word)
    this.text(FIELD.id, id, idBytes)
    if (state === ALIVE) this.addressAndMeta(table, member, meta)
    if (isNamed) this.fixed32(FIELD.accuser, accuser)
    if (degraded) this.number(FIELD.degraded, 1)
    if (proof !== undefined && proof.length > 0) this.raw(FIELD.proof, proof)
    return true
  }

  /** Adds an update that is encoded already, if it fits: see `encodeAhead`. */
  add(update: Uint8Array): void {
    if (this.updates === MAX_UPDATES || this.length + update.length > this.mtuBytes) return
    this.bytes.set(update, this.length)
    this.length += update.length
    this.updates++
  }

  /** Encodes label and sender at the start of the buffer, where later packets find them unchanged. */
  private writePrefix(label: number, from: string): void {
    this.length = 0
    this.fixed32(FIELD.packetLabel, label)
    this.text(FIELD.packetFrom, from, utf8Length(from))
    this.prefixFrom = from
    this.prefixLabel = label
    this.prefixLength = this.length
  }

  private addressAndMeta(table: MemberTable, member: MemberIndex, meta: Uint8Array): void {
    this.head(FIELD.endpoint, table.endpointLength(member))
    this.length = table.copyEndpoint(member, this.bytes, this.length)
    if (meta.length > 0) this.raw(FIELD.meta, meta)
  }

  private raw(tag: number, bytes: Uint8Array): void {
    this.head(tag, bytes.length)
    this.bytes.set(bytes, this.length)
    this.length += bytes.length
  }

  private fixed32(tag: number, value: number): void {
    if (value === 0) return
    const { bytes, length } = this
    bytes[length] = tag
    bytes[length + 1] = value
    bytes[length + 2] = value >>> 8
    bytes[length + 3] = value >>> 16
    bytes[length + 4] = value >>> 24
    this.length = length + 5
  }

  private number(tag: number, value: number): void {
    if (value === 0) return
    this.bytes[this.length++] = tag
    this.varint(value)
  }

  private text(tag: number, text: string, byteLength: number): void {
    this.head(tag, byteLength)
    this.length = utf8Write(text, this.bytes, this.length)
  }

  private head(tag: number, length: number): void {
    this.bytes[this.length++] = tag
    this.varint(length)
  }

  private varint(value: number): void {
    let rest = value
    while (rest >>> 0 > 127) {
      this.bytes[this.length++] = (rest & 127) | 128
      rest >>>= 7
    }
    this.bytes[this.length++] = rest
  }
}

function varintBytes(value: number): number {
  return Math.max(1, Math.ceil((32 - Math.clz32(value)) / 7))
}

/** Bytes that a number field takes with its tag; 0 for the default value, which is left out. */
function numberBytes(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value)
}

/** Bytes that a field with `length` bytes takes, with its tag and length; 0 if empty: it is left out. */
function bytesBytes(length: number): number {
  return length === 0 ? 0 : 1 + varintBytes(length) + length
}
