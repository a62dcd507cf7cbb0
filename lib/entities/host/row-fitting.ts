import { type DroppedMessage, discarding } from '../records/dropped-messages.js'
import { rowOf } from '../records/entity-record.js'
import { parseRecord } from '../records/record-parser.js'
import type { EntityRow } from '../stores/entity-store.js'

/** The size of the data that every store must accept. */
const MAX_ROW_BYTES = 4 * 2 ** 20

/**
 * Commits a row that contains dropped messages, which must never be the reason why a turn fails. While
 * the row is too large or is rejected for good, the older half of the messages is left out. If the store
 * rejects the row even without them, no message is lost, because nothing has been written.
 */
export class RowFitting {
  row: EntityRow
  /** The messages that `row` no longer contains. */
  readonly omitted: DroppedMessage[] = []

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
