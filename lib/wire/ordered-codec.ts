import { gyre } from '#proto/gyre'
import { safeDecode } from './safe-decode.js'

// These messages carry ordered messages to one member. proto/gyre.proto describes their fields.

export interface OrderedCall {
  readonly topic: string
  readonly instance: number
  readonly session: number
  readonly position: number
  readonly handled: number
  readonly messages: readonly Uint8Array[]
  readonly close: boolean
}

export interface OrderedReply {
  readonly refusal: number
  readonly instance: number
  readonly session: number
  readonly received: number
  readonly handled: number
}

/** The values of `OrderedReply.refusal`. */
export const ORDERED_REFUSAL = { none: 0, noHandler: 1, noSession: 2, busy: 3 } as const
/** Maximum number of messages in one call. */
export const MAX_ORDERED_BATCH_SIZE = 2_048
const LENGTH_BYTES = 4

export function encodeOrderedCall({ messages = [], ...call }: Partial<OrderedCall>): Uint8Array {
  const bytes = messages.reduce((sum, { length }) => sum + LENGTH_BYTES + length, 0)
  const framed = Buffer.allocUnsafe(bytes)
  let at = 0
  for (const message of messages) {
    at = framed.writeUInt32BE(message.length, at)
    framed.set(message, at)
    at += message.length
  }
  return gyre.OrderedCall.encode({ ...call, messages: framed }).finish()
}

/** Decodes a call of an ordered sender. Returns undefined if the bytes are malformed. */
export function decodeOrderedCall(bytes: Uint8Array): OrderedCall | undefined {
  const call = safeDecode(bytes, gyre.OrderedCall.decode, false)
  if (call === undefined) return undefined
  const { topic, instance, session, position, handled, close } = call
  const messages = splitMessages(call.messages)
  return messages && { topic, instance, session, position, handled, close, messages }
}

function splitMessages(bytes: Uint8Array): Uint8Array[] | undefined {
  const messages: Uint8Array[] = []
  if (bytes.length === 0) return messages
  const framed = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  let at = 0
  while (at + LENGTH_BYTES <= framed.length && messages.length < MAX_ORDERED_BATCH_SIZE) {
    const start = at + LENGTH_BYTES
    at = start + framed.readUInt32BE(at)
    messages.push(framed.subarray(start, at))
  }
  return at === framed.length ? messages : undefined
}

export function encodeOrderedReply(reply: Partial<OrderedReply>): Uint8Array {
  return gyre.OrderedReply.encode(reply).finish()
}

/** Decodes the response to an `OrderedCall`. Returns undefined if the bytes are malformed. */
export function decodeOrderedReply(bytes: Uint8Array): OrderedReply | undefined {
  return safeDecode(bytes, gyre.OrderedReply.decode, false)
}
