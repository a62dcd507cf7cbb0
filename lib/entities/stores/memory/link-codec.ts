import type { Body, Message } from '../replication/index.js'
import { type FrameReader, FrameWriter, list } from './frame.js'
import {
  decodeEntry,
  decodeEnvelope,
  encodeEntry,
  encodeEnvelope,
  type Envelope,
} from './message-codec.js'

const CONFIRMATION = /\{"type":"confirm","sequence":([1-9]\d{0,14}),"mismatches":\[\]\}\}$/y
const BATCH = /\{"type":"batch","sequence":([1-9]\d{0,14}),"entries":/y

/** The fields that precede the body of a message, and their JSON text. */
interface Heading extends Pick<Envelope, 'from' | 'to'>, Omit<Message, 'body'> {
  readonly json: string
}

/**
 * Encodes and decodes the envelopes of the link to one member. Every write causes a batch and a
 * confirmation, most of whose text stays the same within a view, so that text is processed only once.
 * The results are the same as those of `encodeEnvelope` and `decodeEnvelope`.
 */
export class LinkCodec {
  private sent: Heading | undefined
  private received: Heading | undefined

  encode(envelope: Envelope): Uint8Array {
    const { message, isIdle } = envelope
    if (message === undefined || isIdle) return encodeEnvelope(envelope)
    const { body } = message
    if (body.type !== 'batch' && body.type !== 'confirm') return encodeEnvelope(envelope)
    const writer = new FrameWriter()
    const { json } = (this.sent = headingOf(envelope, message, this.sent))
    const items =
      body.type === 'batch'
        ? `"entries":${JSON.stringify(body.entries.map((entry) => encodeEntry(entry, writer)))}`
        : `"mismatches":[${body.mismatches.join()}]`
    return writer.finishJson(`${json}{"type":"${body.type}","sequence":${body.sequence},${items}}}`)
  }

  /** Throws if the frame is malformed. */
  readonly decode = (reader: FrameReader): Envelope => {
    const { received } = this
    const body = received && decodeBodyAfter(received.json, reader)
    if (received !== undefined && body !== undefined) {
      const { from, to, viewId, viewNumber } = received
      return { from, to, message: { viewId, viewNumber, body } }
    }
    const envelope = decodeEnvelope(reader)
    if (envelope.message) this.received = headingOf(envelope, envelope.message, received)
    return envelope
  }
}

function headingOf(
  { from, to }: Envelope,
  { viewId, viewNumber }: Message,
  known: Heading | undefined,
): Heading {
  const isSameView = known?.viewId === viewId && known.viewNumber === viewNumber
  if (isSameView && known.from === from && known.to === to) return known
  const json = JSON.stringify({ from, to, viewId, viewNumber, body: 0 }).slice(0, -2)
  return { from, to, viewId, viewNumber, json }
}

/** Returns undefined unless the header is `heading` followed by a plain batch or confirmation. */
function decodeBodyAfter(heading: string, reader: FrameReader): Body | undefined {
  const { json } = reader
  if (json.slice(0, heading.length) !== heading || !json.endsWith(']}}')) return undefined
  CONFIRMATION.lastIndex = BATCH.lastIndex = heading.length
  const confirmation = CONFIRMATION.exec(json)
  if (confirmation) return { type: 'confirm', sequence: Number(confirmation[1]), mismatches: [] }
  const batch = BATCH.exec(json)
  if (batch === null) return undefined
  let items: unknown
  try {
    items = JSON.parse(json.slice(BATCH.lastIndex, -2))
  } catch {
    // A later release may have added fields after the entries.
    return undefined
  }
  const entries = list(items).map((entry) => decodeEntry(list(entry), reader))
  return { type: 'batch', sequence: Number(batch[1]), entries }
}
