import { PACKET, PacketReader, PacketWriter } from '../core/index.js'

/**
 * A block query is a ping whose sender and target are this id, because a joining process does not
 * know the id of its seed. Only a heartbeat thread responds, and only for a blocked event loop.
 */
const ANYONE = '\0'
/** No query or response is longer, so ordinary traffic is not parsed twice. */
const MAX_BYTES = 24

/** A query that asks whether a member's event loop is blocked, or the response to that query. */
export interface BlockMessage {
  readonly sequence: number
  /** For how long the event loop has been blocked. The value is 0 in a query. */
  readonly blockedMs: number
}

let reader: PacketReader | undefined
const writer = new PacketWriter(MAX_BYTES)

/** `label` is the hash of the cluster's name. The result is valid only until the next call. */
export function encodeBlockMessage(
  label: number,
  { sequence, blockedMs }: BlockMessage,
): Uint8Array {
  writer.begin({ label, from: ANYONE, mtuBytes: MAX_BYTES }, blockedMs, 0)
  if (blockedMs === 0) writer.ping(sequence, ANYONE)
  else writer.ack(sequence)
  return writer.bytes.subarray(0, writer.length)
}

/** Returns undefined if the datagram is neither a block query nor a response of this cluster. */
export function decodeBlockMessage(label: number, bytes: Uint8Array): BlockMessage | undefined {
  if (bytes.length > MAX_BYTES) return undefined
  reader ??= new PacketReader()
  if (!reader.read(bytes, bytes.length) || reader.label !== label) return undefined
  if (reader.fromLength !== 1 || bytes[reader.fromOffset] !== 0) return undefined
  const blockedMs = reader.kind === PACKET.ack ? Math.max(0, reader.viewLow) : 0
  return { sequence: reader.sequence, blockedMs }
}
