import { appended } from '../base/appended.js'
import type { LinkPart } from '../membership/conversations/index.js'
import {
  type FieldReader,
  FieldWriter,
  delimitedSize,
  numberSize,
  readSafely,
} from './protobuf-fields.js'

// Encodes `StreamMessage.links` of proto/gyre.proto. The generated decoder is never used for this
// message, because it could not limit the number of frames.

/** The two bytes of the tag of `StreamMessage.links`. */
const [LINKS_TAG_LOW, LINKS_TAG_HIGH] = [0xca, 0x01]
const FIELD = { links: 25, part: 1, id: 1, topic: 2, frame: 3, end: 4, received: 5 } as const

/** The values of `LinkPart.end`. */
export const LINK_END = { none: 0, closed: 1, refused: 2, lost: 3 } as const
/** The most parts and frames, taken together, that one message contains. */
export const MAX_LINK_ITEMS = 1_024
/** Ids and counts of frames wrap around at this number. */
export const LINK_MODULUS: number = 2 ** 28

const writer = new FieldWriter()

export function encodeLinks(parts: readonly LinkPart[]): Uint8Array {
  let length = 0
  for (const part of parts) length += delimitedSize(sizeOf(part))
  writer.head(FIELD.links, length)
  for (const part of parts) {
    writer.head(FIELD.part, sizeOf(part)).number(FIELD.id, part.id)
    if (part.topic !== '') writer.text(FIELD.topic, part.topic)
    for (const frame of part.frames) writer.bytes(FIELD.frame, frame)
    writer.number(FIELD.end, part.end).number(FIELD.received, part.received)
  }
  return writer.finishAsBuffer()
}

function sizeOf({ id, topic, frames, end, received }: LinkPart): number {
  let size = numberSize(id) + numberSize(end) + numberSize(received)
  if (topic !== '') size += delimitedSize(Buffer.byteLength(topic))
  for (const { length } of frames) size += delimitedSize(length)
  return size
}

export function isLinksMessage(bytes: Uint8Array): boolean {
  return bytes[0] === LINKS_TAG_LOW && bytes[1] === LINKS_TAG_HIGH
}

/** Decodes a message that satisfies `isLinksMessage`. Returns undefined if any part is malformed. */
export function decodeLinks(bytes: Uint8Array): LinkPart[] | undefined {
  return readSafely(bytes, readParts)
}

function readParts(reader: FieldReader): LinkPart[] | undefined {
  if (reader.next() !== FIELD.links || reader.enter() !== 0) return undefined
  let parts: LinkPart[] | undefined
  for (let room = MAX_LINK_ITEMS; reader.remaining > 0;) {
    const part = room > 0 && reader.has(FIELD.part) ? readPart(reader, room - 1) : undefined
    if (part === undefined) return undefined
    room -= 1 + part.frames.length
    parts = appended(parts, part)
  }
  return parts ?? []
}

function readPart(reader: FieldReader, maxFrames: number): LinkPart | undefined {
  const rest = reader.enter()
  const id = reader.optional(FIELD.id)
  const topic = reader.has(FIELD.topic) ? reader.text() : ''
  let frames: Uint8Array[] | undefined
  while (reader.has(FIELD.frame)) {
    frames = appended(frames, reader.bytes())
    if (frames.length > maxFrames) return undefined
  }
  const end = reader.optional(FIELD.end)
  const received = reader.optional(FIELD.received)
  const isValid = id > 0 && Math.max(id, received) < LINK_MODULUS && end <= LINK_END.lost
  if (!isValid || reader.remaining !== rest) return undefined
  return { id, topic, frames: frames ?? [], end, received }
}
