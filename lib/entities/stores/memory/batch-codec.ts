import { appended } from '../../../base/appended.js'
import { FieldReader, FieldWriter } from '../../../internal.js'
import type { Body, Entry } from '../replication/index.js'
import { MAX_DATA_BYTES, MAX_ETAG_LENGTH, expect, finite, integer, text } from './frame.js'
import type { MemoryNote } from './memory-board.js'
import { type Envelope, decodeNote, encodeNote } from './message-codec.js'
import { isName } from './replica-name.js'

// proto/entity-replication.proto defines the encoding.
const [TYPE, FROM, TO, VIEW_ID, VIEW_NUMBER, SEQUENCE, IDLE] = [1, 2, 3, 4, 5, 6, 7]
const [ENTRY, OPERAND, MISMATCH, NOTE] = [8, 9, 10, 11]
const [IGNORED, BATCH, CONFIRMATION, OUTDATED] = [0, 1, 2, 3]
const [PUT, PUT_WITH_WAKE, DELETE, CHECK, CHECK_ABSENT, CLEAR] = [1, 2, 3, 4, 5, 6]
const FORMS = 8
/** A batch has at most 8,192 entries, each of which takes at most five fields. */
const MAX_FIELDS = 65_536

const writer = new FieldWriter()

/** The fields that a frame omits if they equal those of the previous frame. */
class Heading {
  from = ''
  to: string | undefined = undefined
  viewId = ''
  viewNumber = 0
}

/** Encodes and decodes batches and their responses at one end of a link. */
export class BatchCodec {
  private readonly slots: number
  private readonly sent = new Heading()
  private readonly received = new Heading()
  private sentNote: MemoryNote | undefined

  constructor(slots: number) {
    this.slots = slots
  }

  encode({ from, to, message, isIdle, note }: Envelope): Uint8Array {
    const { sent } = this
    if (from !== sent.from) writer.text(FROM, (sent.from = from))
    if (to !== sent.to) writer.text(TO, (sent.to = to))
    if (note !== undefined && note !== this.sentNote)
      writer.text(NOTE, JSON.stringify(encodeNote((this.sentNote = note))))
    if (message === undefined) return writer.finish()
    const { viewId, viewNumber, body } = message
    if (viewId !== sent.viewId || viewNumber !== sent.viewNumber) {
      writer.text(VIEW_ID, (sent.viewId = viewId))
      writer.number(VIEW_NUMBER, (sent.viewNumber = viewNumber))
    }
    if (isIdle) writer.number(IDLE, 1)
    if (body.type === 'batch') {
      writer.number(TYPE, BATCH).number(SEQUENCE, body.sequence)
      for (const entry of body.entries) writeEntry(entry)
    } else if (body.type === 'confirm') {
      writer.number(TYPE, CONFIRMATION).number(SEQUENCE, body.sequence)
      for (const index of body.mismatches) writer.number(MISMATCH, index + 1)
    } else writer.number(TYPE, OUTDATED)
    return writer.finish()
  }

  /** Returns undefined if the frame is malformed, after which the link must be closed. */
  decode(frame: Uint8Array): Envelope | undefined {
    try {
      return this.read(new FieldReader(frame))
    } catch {
      return undefined
    }
  }

  private read(reader: FieldReader): Envelope {
    const { received } = this
    let heads: number[] | undefined
    const operands: string[] = []
    const mismatches: number[] = []
    let type = IGNORED
    let sequence = 0
    let isIdle = false
    let newViewId: string | undefined
    let newViewNumber = 0
    let note: MemoryNote | undefined
    for (let field = reader.next(), count = 0; field !== 0; field = reader.next()) {
      expect(++count <= MAX_FIELDS)
      if (field === OPERAND) operands.push(reader.text())
      else if (field === ENTRY)
        heads = appended(heads, integer(reader.number(), FORMS * this.slots - 1))
      else if (field === TYPE) type = integer(reader.number(), OUTDATED)
      else if (field === SEQUENCE) sequence = reader.number()
      else if (field === MISMATCH) mismatches.push(integer(reader.number() - 1))
      else if (field === IDLE) isIdle = reader.number() !== 0
      else if (field === FROM) expect(isName((received.from = text(reader.text()))))
      else if (field === TO) received.to = text(reader.text())
      else if (field === VIEW_ID) newViewId = text(reader.text())
      else if (field === VIEW_NUMBER) newViewNumber = reader.number()
      else if (field === NOTE) note = decodeNote(JSON.parse(text(reader.text())))
      else reader.skip()
    }
    if (newViewId !== undefined) {
      received.viewId = newViewId
      received.viewNumber = newViewNumber
    }
    const { from, to, viewId, viewNumber } = received
    expect(from !== '')
    let body: Body | undefined
    if (type === BATCH)
      body = { type: 'batch', sequence, entries: entriesOf(heads ?? [], operands) }
    else if (type === CONFIRMATION) body = { type: 'confirm', sequence, mismatches }
    else if (type === OUTDATED) body = { type: 'outdated' }
    return { from, to, message: body && { viewId, viewNumber, body }, isIdle, note }
  }
}

function writeEntry(entry: Entry): void {
  writer.number(ENTRY, FORMS * entry.slot + formOf(entry))
  if (entry.kind === 'clear') return
  writer.text(OPERAND, entry.key)
  if (entry.kind === 'check') writer.text(OPERAND, entry.etag)
  else if (entry.row !== undefined) {
    const { etag, data, wakeAt } = entry.row
    writer.text(OPERAND, etag).text(OPERAND, data).text(OPERAND, wakeAt?.toString())
  }
}

function formOf(entry: Entry): number {
  if (entry.kind === 'clear') return CLEAR
  if (entry.kind === 'check') return entry.etag === undefined ? CHECK_ABSENT : CHECK
  if (entry.row === undefined) return DELETE
  return entry.row.wakeAt === undefined ? PUT : PUT_WITH_WAKE
}

function entriesOf(heads: readonly number[], operands: readonly string[]): Entry[] {
  let at = 0
  const entries = heads.map((head): Entry => {
    const form = head % FORMS
    const slot = (head - form) / FORMS
    if (form === CLEAR) return { kind: 'clear', slot }
    const key = text(operands[at++])
    if (form === DELETE) return { kind: 'put', slot, key, row: undefined }
    if (form === CHECK_ABSENT) return { kind: 'check', slot, key, etag: undefined }
    const etag = text(operands[at++], MAX_ETAG_LENGTH)
    if (form === CHECK) return { kind: 'check', slot, key, etag }
    const data = text(operands[at++], MAX_DATA_BYTES)
    expect(3 * data.length <= MAX_DATA_BYTES || Buffer.byteLength(data) <= MAX_DATA_BYTES)
    if (form === PUT) return { kind: 'put', slot, key, row: { etag, data } }
    expect(form === PUT_WITH_WAKE)
    const wakeAt = finite(JSON.parse(text(operands[at++])))
    return { kind: 'put', slot, key, row: { etag, data, wakeAt } }
  })
  expect(at === operands.length)
  return entries
}
