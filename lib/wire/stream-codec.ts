import { gyre } from '#proto/gyre'
import type { RingKey } from '../ring/index.js'
import { utf8Length, utf8Write } from '../base/utf8.js'
import type { Call, Reply, StreamMessage } from '../conversations/index.js'
import { safeDecode } from './user-packet-codec.js'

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

export function encodeStream(message: StreamMessage): Uint8Array {
  const quick =
    'call' in message ? encodeCall(message.call) : 'reply' in message && encodeReply(message.reply)
  if (quick) return quick
  return gyre.StreamMessage.encode(message as gyre.StreamMessage.$Properties).finish()
}

/** Undefined for an invalid message, also if a required field is missing. */
export function decodeStream(bytes: Uint8Array): StreamMessage | undefined {
  const quick = decodeCallOrReply(bytes)
  if (quick !== undefined) return quick
  const message = safeDecode(bytes, gyre.StreamMessage.decode)
  if (message === undefined) return undefined
  const { offer, answer, body } = message
  if (offer && !offer.from) return undefined
  if (answer && !isValidAnswer(answer)) return undefined
  // `body` is undefined if only a later version knows the message.
  return body && ({ [body]: message[body] } as unknown as StreamMessage)
}

function isValidAnswer(answer: gyre.SyncAnswer.$Properties): boolean {
  return Boolean(answer.from) && (answer.refusal !== '' || answer.differing?.length === 32)
}

// The generated code takes any message. Most are calls and replies of the same few fields: these are read and
// written here, in a fraction of the time, and byte by byte the same (test/base/wire.test.ts).

/** Tags, that is field number << 3 | wire type, of proto/gyre.proto. */
const TAG = {
  call: 98,
  reply: 106,
  id: 8,
  kind: 16,
  topic: 26,
  body: 34,
  timeoutMs: 40,
  forwardedText: 10,
  handled: 10,
} as const

/** Undefined: the generated code must write it. */
function encodeCall({ id, kind, topic, body, timeoutMs, trace }: Call): Uint8Array | undefined {
  const topicBytes = utf8Length(topic)
  if (trace || topicBytes <= 0) return undefined
  const numbers = numberField(id) + numberField(kind) + numberField(timeoutMs)
  const length = numbers + bytesField(topicBytes) + bytesField(body.length)
  const fields = new FieldWriter(1 + varintBytes(length) + length)
  fields.head(TAG.call, length)
  fields.number(TAG.id, id)
  fields.number(TAG.kind, kind)
  fields.text(TAG.topic, topic, topicBytes)
  if (body.length > 0) fields.raw(TAG.body, body)
  fields.number(TAG.timeoutMs, timeoutMs)
  return fields.bytes
}

/** Undefined: the generated code must write it. */
function encodeReply({ id, failure, body }: Reply): Uint8Array | undefined {
  if (failure !== '') return undefined
  const length = numberField(id) + bytesField(body.length)
  const fields = new FieldWriter(1 + varintBytes(length) + length)
  fields.head(TAG.reply, length)
  fields.number(TAG.id, id)
  if (body.length > 0) fields.raw(TAG.body, body)
  return fields.bytes
}

/** Undefined: the generated code must read it. */
function decodeCallOrReply(bytes: Uint8Array): StreamMessage | undefined {
  const [tag] = bytes
  if (tag !== TAG.call && tag !== TAG.reply) return undefined
  const fields = new FieldReader(bytes)
  if (fields.number(tag) !== fields.remaining) return undefined
  const id = fields.number(TAG.id)
  if (tag === TAG.reply) {
    const reply = { id, failure: '', reason: '', body: fields.raw(TAG.body) }
    return fields.isDone ? { reply } : undefined
  }
  const kind = fields.number(TAG.kind)
  const topic = fields.text(TAG.topic)
  const body = fields.raw(TAG.body)
  const timeoutMs = fields.number(TAG.timeoutMs)
  if (topic === undefined || !fields.isDone) return undefined
  return { call: { id, kind, topic, body, timeoutMs, trace: '' } }
}

/** Bytes of a number below 2³² in groups of 7 bits, the lowest first. */
function varintBytes(value: number): number {
  return value < 128 ? 1 : Math.ceil((32 - Math.clz32(value)) / 7)
}

/** Bytes of a field with a number; 0: it is left out. */
function numberField(value: number): number {
  return value === 0 ? 0 : 1 + varintBytes(value)
}

/** Bytes of a field with `length` bytes; 0: it is left out. */
function bytesField(length: number): number {
  return length === 0 ? 0 : 1 + varintBytes(length) + length
}

/** Writes fields into memory of the right length. */
class FieldWriter {
  readonly bytes: Uint8Array
  private at = 0

  constructor(length: number) {
    this.bytes = Buffer.allocUnsafe(length)
  }

  /** Leaves 0 out. */
  number(tag: number, value: number): void {
    if (value !== 0) this.head(tag, value)
  }

  /** Writes a tag and a number, also 0: as a rule the length of what follows. */
  head(tag: number, value: number): void {
    const { bytes } = this
    bytes[this.at++] = tag
    let rest = value >>> 0
    for (; rest > 127; rest >>>= 7) bytes[this.at++] = (rest & 127) | 128
    bytes[this.at++] = rest
  }

  text(tag: number, text: string, length: number): void {
    this.head(tag, length)
    this.at = utf8Write(text, this.bytes, this.at)
  }

  raw(tag: number, value: Uint8Array): void {
    this.head(tag, value.length)
    this.bytes.set(value, this.at)
    this.at += value.length
  }
}

const NO_BYTES = new Uint8Array(0)

/**
 * Reads fields in the order in which members write them. One that is not there has its default, as in proto3;
 * what cannot be read so is left over.
 */
class FieldReader {
  private readonly bytes: Uint8Array
  private at = 0

  constructor(bytes: Uint8Array) {
    this.bytes = bytes
  }

  get remaining(): number {
    return this.bytes.length - this.at
  }

  get isDone(): boolean {
    return this.at === this.bytes.length
  }

  number(tag: number): number {
    const { bytes } = this
    if (bytes[this.at] !== tag) return 0
    let value = 0
    let at = this.at + 1
    // Longer numbers are left to the generated code.
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = bytes[at++]
      value |= (byte & 127) << shift
      if (byte < 128) {
        this.at = at
        return value
      }
    }
    return 0
  }

  raw(tag: number): Uint8Array {
    const from = this.at
    const length = this.number(tag)
    if (length > this.remaining) this.at = from
    if (length === 0 || this.at === from) return NO_BYTES
    this.at += length
    return this.bytes.subarray(this.at - length, this.at)
  }

  /** Text in ASCII; undefined: there is none, or other text. */
  text(tag: number): string | undefined {
    const from = this.at
    const value = this.raw(tag)
    if (value.length > 0 && value.every((byte) => byte < 128)) {
      return Buffer.from(value.buffer, value.byteOffset, value.length).toString('latin1')
    }
    this.at = from
    return undefined
  }
}
