import { ENDPOINT_BYTES_MAX, isValidEndpoint } from '../../../base/endpoint.js'
import { utf8Valid } from '../../../base/utf8.js'
import { MAX_ID_BYTES } from '../view/member-directory.js'
import { MAX_META_BYTES } from '../view/member-table.js'
import { ALIVE, stateOf } from '../view/status-word.js'
import { FIELD, MAX_DATAGRAM_BYTES, MAX_UPDATES } from './wire-constants.js'

/**
 * The packet types. Each type is named after the body that the packet carries, except `gossip`,
 * which has no body and carries only membership updates.
 */
export const PACKET = { gossip: 0, ping: 1, ack: 2, pingReq: 3, nack: 4, message: 5 } as const
export type PacketKind = (typeof PACKET)[keyof typeof PACKET]

/**
 * One membership update in the most recently read packet. Variable-length fields are given as
 * offsets into the packet's bytes.
 */
export interface UpdateView {
  word: number
  idOffset: number
  idLength: number
  endpointOffset: number
  endpointLength: number
  metaOffset: number
  metaLength: number
  accuser: number
  /** Set to 1 if the member reports that it is running slowly, and to 0 otherwise. */
  degraded: number
  proofOffset: number
  proofLength: number
}

/**
 * Decodes and validates datagrams in linear time, without allocating or throwing. Instead of
 * copying fields, the reader records their offsets in the caller's buffer. The reader is stricter
 * than a standard protobuf decoder: it allows only one body per packet, and checks that all values
 * are within their limits.
 */
export class PacketReader {
  label = 0
  fromOffset = 0
  fromLength = 0
  viewLow = 0
  viewHigh = 0
  kind: PacketKind = PACKET.gossip
  sequence = 0
  targetOffset = 0
  targetLength = 0
  budgetMs = 0
  messageOffset = 0
  messageLength = 0
  /**
   * The hash of the intended receiver's id. `receiverIncarnation` is the receiver's incarnation as
   * known to the sender.
   */
  receiver = 0
  receiverIncarnation = 0
  /** True if the sender has sent the packet's update to every live member that it knows. */
  isAnnouncement = false
  /**
   * The packet's updates. The objects are reused for every packet, and only the first `updateCount`
   * are valid.
   */
  readonly updates: UpdateView[] = Array.from({ length: MAX_UPDATES }, emptyUpdate)
  updateCount = 0
  /**
   * Number of updates that were skipped because of an invalid value. The packet's other updates are
   * still used.
   */
  updatesRefused = 0
  private bytes: Uint8Array = NO_BYTES
  private at = 0
  private bodies = 0
  /** Set by any decoding error, and cleared when the next packet is read. */
  private isMalformed = false

  /**
   * Decodes and validates a datagram. Returns false if it is malformed, in which case none of the
   * fields may be used.
   */
  read(bytes: Uint8Array, length: number): boolean {
    this.reset(bytes)
    if (length > MAX_DATAGRAM_BYTES) return false
    while (this.at < length && !this.isMalformed) this.packetField(this.tag(length), length)
    this.bytes = NO_BYTES
    const target = this.kind === PACKET.ping || this.kind === PACKET.pingReq
    if (target && !isValidId(bytes, this.targetOffset, this.targetLength)) return false
    return (
      !this.isMalformed && this.bodies <= 1 && isValidId(bytes, this.fromOffset, this.fromLength)
    )
  }

  private reset(bytes: Uint8Array): void {
    this.bytes = bytes
    this.at = 0
    this.isMalformed = this.isAnnouncement = false
    this.bodies = 0
    this.kind = PACKET.gossip
    this.label = this.viewLow = this.viewHigh = 0
    this.fromOffset = this.fromLength = this.targetOffset = this.targetLength = 0
    this.sequence = this.budgetMs = this.messageOffset = this.messageLength = 0
    this.updateCount = this.updatesRefused = this.receiver = this.receiverIncarnation = 0
  }

  private packetField(tag: number, end: number): void {
    switch (tag) {
      case FIELD.packetLabel:
        this.label = this.fixed32(end)
        break
      case FIELD.packetFrom:
        this.fromLength = this.length(end)
        this.fromOffset = this.skipBytes(this.fromLength)
        break
      case FIELD.packetViewLow:
        this.viewLow = this.fixed32(end)
        break
      case FIELD.packetViewHigh:
        this.viewHigh = this.fixed32(end)
        break
      case FIELD.packetPing:
        this.body(PACKET.ping, end)
        break
      case FIELD.packetAck:
        this.body(PACKET.ack, end)
        break
      case FIELD.packetPingReq:
        this.body(PACKET.pingReq, end)
        break
      case FIELD.packetNack:
        this.body(PACKET.nack, end)
        break
      case FIELD.packetUpdates:
        this.update(end)
        break
      case FIELD.packetMessage:
        this.bodies++
        this.kind = PACKET.message
        this.messageLength = this.length(end)
        this.messageOffset = this.skipBytes(this.messageLength)
        break
      case FIELD.packetReceiver:
        this.receiver = this.fixed32(end)
        break
      case FIELD.packetReceiverIncarnation:
        this.receiverIncarnation = this.fixed32(end)
        break
      case FIELD.packetAnnouncement:
        this.isAnnouncement = this.varint(end) !== 0
        break
      default:
        this.skip(tag, end)
    }
  }

  private body(kind: PacketKind, packetEnd: number): void {
    this.bodies++
    this.kind = kind
    const length = this.length(packetEnd)
    const end = this.at + length
    while (this.at < end && !this.isMalformed) {
      const tag = this.tag(end)
      if (tag === FIELD.sequence) this.sequence = this.varint(end)
      else if (tag === FIELD.target) {
        this.targetLength = this.length(end)
        this.targetOffset = this.skipBytes(this.targetLength)
      } else if (tag === FIELD.budgetMs) this.budgetMs = this.varint(end)
      else this.skip(tag, end)
    }
  }

  private update(packetEnd: number): void {
    const length = this.length(packetEnd)
    const end = this.at + length
    if (this.updateCount + this.updatesRefused === MAX_UPDATES) this.isMalformed = true
    if (this.isMalformed) return
    const update = this.updates[this.updateCount]
    clearUpdate(update)
    while (this.at < end && !this.isMalformed) this.updateField(update, this.tag(end), end)
    if (isValidUpdate(update, this.bytes)) this.updateCount++
    else this.updatesRefused++
  }

  private updateField(update: UpdateView, tag: number, end: number): void {
    switch (tag) {
      case FIELD.word:
        update.word = this.fixed32(end)
        break
      case FIELD.id:
        update.idLength = this.length(end)
        update.idOffset = this.skipBytes(update.idLength)
        break
      case FIELD.endpoint:
        update.endpointLength = this.length(end)
        update.endpointOffset = this.skipBytes(update.endpointLength)
        break
      case FIELD.meta:
        update.metaLength = this.length(end)
        update.metaOffset = this.skipBytes(update.metaLength)
        break
      case FIELD.accuser:
        update.accuser = this.fixed32(end)
        break
      case FIELD.proof:
        update.proofLength = this.length(end)
        update.proofOffset = this.skipBytes(update.proofLength)
        break
      case FIELD.degraded:
        update.degraded = this.varint(end) === 0 ? 0 : 1
        break
      default:
        this.skip(tag, end)
    }
  }

  /** Skips an unknown field. Protobuf groups (wire types 3 and 4) are rejected. */
  private skip(tag: number, end: number): void {
    const type = tag & 7
    if (tag >>> 3 === 0) this.isMalformed = true
    else if (type === 0) this.varint(end)
    else if (type === 1) this.fixedSkip(8, end)
    else if (type === 2) this.skipBytes(this.length(end))
    else if (type === 5) this.fixedSkip(4, end)
    else this.isMalformed = true
  }

  /** Reads a field tag. Unlike other varints, a tag is limited to five bytes and 32 bits. */
  private tag(end: number): number {
    const start = this.at
    const tag = this.varint(end)
    const length = this.at - start
    if (length > 5 || (length === 5 && this.bytes[this.at - 1] > 15)) this.isMalformed = true
    return tag
  }

  /**
   * Reads a varint of up to ten bytes and keeps its low 32 bits, as protobuf specifies for uint32.
   */
  private varint(end: number): number {
    let value = 0
    for (let shift = 0; shift < 70; shift += 7) {
      if (this.at >= end) break
      const byte = this.bytes[this.at++]
      if (shift < 32) value |= (byte & 127) << shift
      if (byte < 128) return value
    }
    this.isMalformed = true
    return 0
  }

  private fixed32(end: number): number {
    const { bytes, at } = this
    this.fixedSkip(4, end)
    if (this.isMalformed) return 0
    return bytes[at] | (bytes[at + 1] << 8) | (bytes[at + 2] << 16) | (bytes[at + 3] << 24)
  }

  private fixedSkip(size: number, end: number): void {
    this.at += size
    if (this.at > end) this.isMalformed = true
  }

  /**
   * Reads a length prefix. If the length extends past `end`, this marks the packet as malformed and
   * returns 0.
   */
  private length(end: number): number {
    const length = this.varint(end)
    if (length >= 0 && length <= end - this.at) return length
    this.isMalformed = true
    return 0
  }

  private skipBytes(length: number): number {
    const offset = this.at
    this.at += length
    return offset
  }
}

const NO_BYTES = new Uint8Array(0)

function isValidId(bytes: Uint8Array, offset: number, length: number): boolean {
  return length >= 1 && length <= MAX_ID_BYTES && utf8Valid(bytes, offset, length)
}

/**
 * Returns true if an update's id, endpoint and metadata are valid. This check is used for updates
 * that arrive over either UDP or TCP.
 */
export function isValidUpdate(update: UpdateView, bytes: Uint8Array): boolean {
  if (!isValidId(bytes, update.idOffset, update.idLength)) return false
  if (update.metaLength > MAX_META_BYTES || update.endpointLength > ENDPOINT_BYTES_MAX) return false
  if (stateOf(update.word) !== ALIVE && update.endpointLength === 0) return true
  return isValidEndpoint(bytes, update.endpointOffset, update.endpointLength)
}

/** Creates an update with all fields set to 0. */
export function emptyUpdate(): UpdateView {
  return {
    word: 0,
    idOffset: 0,
    idLength: 0,
    endpointOffset: 0,
    endpointLength: 0,
    metaOffset: 0,
    metaLength: 0,
    accuser: 0,
    degraded: 0,
    proofOffset: 0,
    proofLength: 0,
  }
}

function clearUpdate(update: UpdateView): void {
  update.word = update.accuser = update.degraded = 0
  update.idOffset = update.idLength = 0
  update.endpointOffset = update.endpointLength = 0
  update.metaOffset = update.metaLength = 0
  update.proofOffset = update.proofLength = 0
}
