import { utf8Length } from '../base/utf8.js'
import type { RingKey } from '../ring/index.js'
import { gyre } from '#proto/gyre'
import { bytesField, FieldReader, FieldWriter, TAG, varintBytes } from './protobuf-fields.js'
import { safeDecode } from './safe-decode.js'

/** A request on its way to the owner of its key: `Forwarded` of proto/gyre.proto. */
export interface Forwarded {
  readonly key: RingKey
  readonly body: Uint8Array
  /** The owner is suspect: a replica may answer. */
  readonly hedged: boolean
  /** The runs out of which it was made, outermost first. */
  readonly runs?: readonly string[]
}

/** Maximum of runs that a request names, and the longest name of one. */
export const MAX_RUNS = 8
const MAX_RUN_CHARS = 32

/**
 * Outcome of a forwarded request: `ForwardReply` of proto/gyre.proto. While slots move, asking the wrong
 * member is normal. So a refusal is an answer of its own kind, which names the member to ask next: it cannot
 * be mistaken for the bytes of the application's answer, or for an error of its handler.
 * A hash of the whole ring in each request, as in ringpop, would have members refuse requests that they can
 * answer, only because they disagree about other slots.
 */
export type ForwardReply =
  | { readonly handled: Uint8Array }
  /**
   * Id of the member to ask instead, as the request was not handled; '' if the refusing member knows
   * none.
   */
  | { readonly refused: string }

export function encodeForwarded({ key, body, hedged, runs = [] }: Forwarded): Uint8Array {
  const keyBytes = typeof key === 'string' && !hedged && runs.length === 0 ? utf8Length(key) : -1
  if (keyBytes >= 0) {
    const fields = new FieldWriter(1 + varintBytes(keyBytes) + keyBytes + bytesField(body.length))
    fields.text(TAG.forwardedText, key as string, keyBytes)
    if (body.length > 0) fields.raw(TAG.body, body)
    return fields.bytes
  }
  const request = {
    text: typeof key === 'string' ? key : undefined,
    number: typeof key === 'number' ? key : undefined,
    bytes: typeof key === 'object' ? key : undefined,
    body,
    hedged,
    runs: runs as string[],
  }
  return gyre.Forwarded.encode(request).finish()
}

/** Undefined for an invalid request, also if its key is not a valid `RingKey`. */
export function decodeForwarded(bytes: Uint8Array): Forwarded | undefined {
  const fields = new FieldReader(bytes)
  const key = fields.text(TAG.forwardedText)
  const body = fields.raw(TAG.body)
  if (key !== undefined && fields.isDone) return { key, body, hedged: false, runs: [] }
  return decodeAnyForwarded(bytes)
}

function decodeAnyForwarded(bytes: Uint8Array): Forwarded | undefined {
  const wire = safeDecode(bytes, gyre.Forwarded.decode, false)
  if (wire?.key === undefined) return undefined
  const key = wire[wire.key] as RingKey
  if (typeof key === 'number' && !Number.isSafeInteger(key)) return undefined
  const runs = wire.runs as string[]
  if (runs.length > MAX_RUNS || runs.some((run) => run.length > MAX_RUN_CHARS)) return undefined
  return { key, body: wire.body as Uint8Array, hedged: wire.hedged as boolean, runs }
}

export function encodeForwardReply(reply: ForwardReply): Uint8Array {
  if ('refused' in reply) return gyre.ForwardReply.encode(reply).finish()
  const { length } = reply.handled
  const fields = new FieldWriter(1 + varintBytes(length) + length)
  fields.raw(TAG.handled, reply.handled)
  return fields.bytes
}

/** Undefined for an invalid reply. */
export function decodeForwardReply(bytes: Uint8Array): ForwardReply | undefined {
  const fields = new FieldReader(bytes)
  const handled = fields.raw(TAG.handled)
  if (bytes[0] === TAG.handled && fields.isDone) return { handled }
  const wire = safeDecode(bytes, gyre.ForwardReply.decode, false)
  if (wire?.outcome === 'handled') return { handled: wire.handled as Uint8Array }
  return wire?.outcome === 'refused' ? { refused: wire.refused as string } : undefined
}
