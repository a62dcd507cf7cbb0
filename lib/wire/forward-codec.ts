import type { RingKey } from '../rings/placement/index.js'
import { gyre } from '#proto/gyre'
import { FieldWriter, type FieldReader, readSafely } from './protobuf-fields.js'
import { safeDecode } from './safe-decode.js'

/**
 * A request that is being forwarded to the owner of its routing key. See `Forwarded` in
 * proto/gyre.proto.
 */
export interface Forwarded {
  readonly key: RingKey
  readonly body: Uint8Array
  /** True if the owner is suspected of having failed, in which case a replica may respond. */
  readonly hedged: boolean
  /**
   * The ids of the handler calls that enclose this request, outermost first. The list is used when
   * a request is made from inside another request's handler.
   */
  readonly runs?: readonly string[]
  /** The number of earlier attempts that may have reached a handler. Undefined if there were none. */
  readonly resent?: number | undefined
  /** Whether an owner has already counted an earlier attempt as load. */
  readonly counted?: boolean | undefined
}

/** Maximum number of enclosing handler calls that a forwarded request may list. */
export const MAX_RUNS = 8
const MAX_RUN_CHARS = 32
/** The numbers of the fields in proto/gyre.proto. */
const FIELD = { text: 1, body: 4, handled: 1 } as const

const writer = new FieldWriter()

/**
 * The response to a forwarded request. See `ForwardReply` in proto/gyre.proto.
 *
 * It is normal for a request to reach the wrong member while slots are moving. A redirect therefore
 * has its own variant, which cannot be confused with the application's response or with a handler
 * error. Unlike ringpop, we do not send a hash of the whole ring, because members would then reject
 * requests whenever they disagreed about unrelated slots.
 */
export type ForwardReply =
  | { readonly handled: Uint8Array }
  /**
   * The request was not handled. The value is the id of the member to try instead, or an empty
   * string if the responder does not know the owner.
   */
  | { readonly refused: string }

export function encodeForwarded(forwarded: Forwarded): Uint8Array {
  const { key, body, hedged, runs = [], resent, counted } = forwarded
  const isPlain = !hedged && !resent && !counted && runs.length === 0
  if (isPlain && typeof key === 'string' && key.isWellFormed()) {
    writer.text(FIELD.text, key)
    if (body.length > 0) writer.bytes(FIELD.body, body)
    return writer.finishAsBuffer()
  }
  const request = {
    text: typeof key === 'string' ? key : undefined,
    number: typeof key === 'number' ? key : undefined,
    bytes: typeof key === 'object' ? key : undefined,
    body,
    hedged,
    runs: runs as string[],
    resent: resent || undefined,
    counted: counted || undefined,
  }
  return gyre.Forwarded.encode(request).finish()
}

/**
 * Decodes a forwarded request. Returns undefined if it is malformed or its routing key is invalid.
 */
export function decodeForwarded(bytes: Uint8Array): Forwarded | undefined {
  return readSafely(bytes, readPlainForwarded) ?? decodeAnyForwarded(bytes)
}

function readPlainForwarded(reader: FieldReader): Forwarded | undefined {
  if (!reader.has(FIELD.text)) return undefined
  const key = reader.text()
  const body = reader.has(FIELD.body) ? reader.bytes() : new Uint8Array(0)
  // The generated decoder decides about invalid UTF-8.
  if (reader.remaining > 0 || key.includes('\ufffd')) return undefined
  return { key, body, hedged: false, runs: [] }
}

function decodeAnyForwarded(bytes: Uint8Array): Forwarded | undefined {
  const wire = safeDecode(bytes, gyre.Forwarded.decode, false)
  if (wire?.key === undefined) return undefined
  const key = wire[wire.key] as RingKey
  if (typeof key === 'number' && !Number.isSafeInteger(key)) return undefined
  const runs = wire.runs as string[]
  if (runs.length > MAX_RUNS || runs.some((run) => run.length > MAX_RUN_CHARS)) return undefined
  const { body, hedged, resent, counted } = wire as Forwarded
  return { key, body, hedged, runs, ...(resent && { resent }), ...(counted && { counted }) }
}

export function encodeForwardReply(reply: ForwardReply): Uint8Array {
  if ('refused' in reply) return gyre.ForwardReply.encode(reply).finish()
  return writer.bytes(FIELD.handled, reply.handled).finishAsBuffer()
}

/** Decodes the response to a forwarded request. Returns undefined if it is malformed. */
export function decodeForwardReply(bytes: Uint8Array): ForwardReply | undefined {
  const handled = readSafely(bytes, readHandled)
  if (handled !== undefined) return { handled }
  const wire = safeDecode(bytes, gyre.ForwardReply.decode, false)
  if (wire?.outcome === 'handled') return { handled: wire.handled as Uint8Array }
  return wire?.outcome === 'refused' ? { refused: wire.refused as string } : undefined
}

function readHandled(reader: FieldReader): Uint8Array | undefined {
  const handled = reader.has(FIELD.handled) ? reader.bytes() : undefined
  return reader.remaining === 0 ? handled : undefined
}
