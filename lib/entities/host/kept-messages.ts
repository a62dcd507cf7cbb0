import { ABANDONED, type Call, FLAG, type Outcome } from '../calls/call.js'
import type { Failure } from '../calls/failure.js'
import {
  type DroppedMessage,
  discarding,
  excessOf,
  messageId,
  withMessage,
  withoutMessage,
} from '../records/dropped-messages.js'
import { type EntityRecord, rowOf } from '../records/entity-record.js'
import { parseRecord } from '../records/record-parser.js'
import type { EntityRow } from '../stores/entity-store.js'
import type { LaneHost } from './lane-host.js'

// A receiver keeps the messages whose method has thrown, and the restored messages that it must not run,
// so that an operator can resend them.

/** The size of the data that every store must accept. */
const MAX_ROW_BYTES = 4 * 2 ** 20
const RESTORED =
  'the store went back in time, so the message may or may not have been applied; check the state before you resend it'

/** Keeps a call in the working copy if it is a message that has failed. */
export function keepIfDropped(
  host: LaneHost,
  record: EntityRecord,
  call: Call,
  outcome: string | Failure,
): void {
  if (!(call.flags & FLAG.message && call.flags & FLAG.durable)) return
  if (typeof outcome === 'string' && record.dropped === undefined) return
  const id = messageId(host.definition.name, call)
  // After an import, a sender can deliver a message that has already been dropped.
  record.dropped &&= withoutMessage(record.dropped, id)
  if (typeof outcome === 'string') return
  const contents = { ...call, error: outcome.message }
  record.dropped = withMessage(record.dropped, id, contents, host.wallMs())
}

/** Keeps a restored message that the floor rejects. Returns whether the working copy has changed. */
export function keepIfRestored(
  host: LaneHost,
  record: EntityRecord,
  call: Call,
  outcome: Outcome,
): boolean {
  if (!(call.flags & FLAG.restored) || outcome !== ABANDONED) return false
  const id = messageId(host.definition.name, call)
  if (record.dropped?.list.some((one) => one[1] === id)) return false
  record.dropped = withMessage(record.dropped, id, { ...call, error: RESTORED }, host.wallMs())
  host.reporter.restored(call, RESTORED)
  return true
}

/** Removes the messages that have expired or exceed a limit from a record that is about to be written. */
export function limitKeptMessages(host: LaneHost, record: EntityRecord): void {
  if (record.dropped === undefined) return
  const wallMs = host.wallMs()
  discard(host, record, excessOf(record.dropped, wallMs))
  if (record.dropped.expiresAt <= wallMs) record.dropped = undefined
}

function discard(host: LaneHost, record: EntityRecord, messages: readonly DroppedMessage[]): void {
  host.counters.messagesDiscarded += messages.length
  record.dropped &&= discarding(record.dropped, messages)
}

/** Returns undefined if the row can be committed as it is. */
export function fittingOf(record: EntityRecord, row: EntityRow): RowFitting | undefined {
  return record.dropped && new RowFitting(row)
}

/**
 * Commits a row that contains dropped messages, which must never be the reason why a turn fails. While
 * the row is too large or is rejected for good, the older half of the messages is left out. If the store
 * rejects the row even without them, no message is lost, because nothing has been written.
 */
export class RowFitting {
  private row: EntityRow
  /** The messages that `row` no longer contains. */
  private readonly omitted: DroppedMessage[] = []

  constructor(row: EntityRow) {
    this.row = row
  }

  async commit(write: (row: EntityRow) => Promise<boolean>): Promise<boolean> {
    while (Buffer.byteLength(this.row.data) > MAX_ROW_BYTES && this.shrink());
    for (;;) {
      try {
        return await write(this.row)
      } catch (error) {
        if (Object(error).isPermanent !== true || !this.shrink()) throw error
      }
    }
  }

  /** Removes the omitted messages from the working copy, and returns the row that has been written. */
  committed(host: LaneHost, record: EntityRecord): EntityRow {
    discard(host, record, this.omitted)
    return this.row
  }

  private shrink(): boolean {
    const record = parseRecord(this.row.data)
    const { dropped } = record
    if (!dropped?.list.length) return false
    const older = dropped.list.slice(0, Math.ceil(dropped.list.length / 2))
    this.omitted.push(...older)
    record.dropped = discarding(dropped, older)
    this.row = { ...this.row, data: (rowOf(record, '') as EntityRow).data }
    return true
  }
}
