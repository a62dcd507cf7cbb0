import { utf8Length, utf8Write } from '../../../base/utf8.js'
import type { MemberIndex } from '../view/member-directory.js'
import type { MemberTable } from '../view/member-table.js'
import { ALIVE, FAULTY, LEFT, stateOf, SUSPECT } from '../view/status-word.js'
import { EVIDENCE_BITS, FIELD, MAX_DATAGRAM_BYTES, MAX_UPDATES } from './wire-constants.js'

/** The header fields and the size limit that apply to all packets from one sender. */
export interface PacketHeader {
  readonly label: number
  readonly from: string
  /** Maximum packet size in bytes. Updates are added until this limit is reached. */
  readonly mtuBytes: number
}

/** Size of the fields that identify the receiver of an application message. */
export const RECEIVER_BYTES = 10

/**
 * Encodes datagrams into a reusable buffer, in the `Packet` format of proto/gyre.proto.
 *
 * The output is identical to that of protobufjs, which test/membership/core/packets/codec.test.ts verifies. This
 * writer is ten times as fast and does not allocate, which matters because a garbage collection
 * pause can make a member look dead. Call the methods in one of these orders, and then send the
 * first `length` bytes of `bytes`:
 *
 *    begin → at most one of ping, ack, pingReq, nack → update (any number of times)
 *    begin → reserve → update (any number of times) → message
 */
export class PacketWriter {
  readonly bytes: Uint8Array
  length = 0
  updates = 0
  /** True if space in the packet is reserved for an application message. */
  reserved = false
  private prefixFrom = ''
  private prefixLabel = 0
  private prefixLength = 0

  private mtuBytes = 0

  constructor(bytesMax: number = MAX_DATAGRAM_BYTES) {
    this.bytes = new Uint8Array(bytesMax)
  }

  /**
   * Starts a new packet. The encoded label and sender are reused from the previous packet if they
   * are unchanged.
   */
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

  /**
   * Adds the hash of the receiver's id, for packet types whose body does not identify the receiver.
   */
  addressTo(receiver: number): void {
    this.fixed32(FIELD.packetReceiver, receiver)
  }

  /** Marks the packet as one that is sent to every live member. */
  markAnnouncement(): void {
    this.number(FIELD.packetAnnouncement, 1)
  }

  /**
   * Reserves space for an application message of `messageBytes`, so that updates cannot fill the
   * whole packet.
   */
  reserve(messageBytes: number): void {
    this.mtuBytes -= bytesBytes(messageBytes) + RECEIVER_BYTES
    this.reserved = true
  }

  /**
   * Appends the application message. Call `reserve()` first, and write nothing afterwards. To
   * prevent replays, the message is accepted only by the member whose id hashes to `receiver`, and
   * only if that member has not restarted since `incarnation`.
   */
  message(bytes: Uint8Array, receiver: number, incarnation: number): void {
    this.raw(FIELD.packetMessage, bytes)
    this.fixed32(FIELD.packetReceiver, receiver)
    this.fixed32(FIELD.packetReceiverIncarnation, incarnation)
  }

  /**
   * Appends an update with a member's current state. If the member is alive, the update includes
   * its endpoint and metadata. If the member is suspected, the update names the accuser. If the
   * member is faulty, the accuser is named only if it has evidence. Returns false, without writing
   * anything, if the update does not fit.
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

  /** Appends an update that was encoded by `encodeAhead`, if it fits. */
  add(update: Uint8Array): void {
    if (this.updates === MAX_UPDATES || this.length + update.length > this.mtuBytes) return
    this.bytes.set(update, this.length)
    this.length += update.length
    this.updates++
  }

  /**
   * Encodes the cluster label and the sender's id at the start of the buffer, so that later packets
   * can reuse these bytes.
   */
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

/**
 * Returns the encoded size of a numeric field including its tag, or 0 for the value 0, which
 * protobuf omits.
 */
function numberBytes(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value)
}

/**
 * Returns the encoded size of a length-delimited field including its tag, or 0 for an empty field,
 * which protobuf omits.
 */
function bytesBytes(length: number): number {
  return length === 0 ? 0 : 1 + varintBytes(length) + length
}
