import { type EntityRecord, emptyRecord } from '../records/entity-record.js'
import { parseRecord } from '../records/record-parser.js'
import type { EntityRow, EntityTable } from '../stores/entity-store.js'

/** Keeps rows in a map. It lists no keys, because the host of a unit test never polls. */
export class LocalTable implements Pick<EntityTable, 'load' | 'commit'> {
  private readonly rows = new Map<string, EntityRow>()
  private readonly written: (key: string) => void

  /** `written` is called after the row of a key has changed. */
  constructor(written: (key: string) => void) {
    this.written = written
  }

  recordOf(key: string): EntityRecord {
    const row = this.rows.get(key)
    return row === undefined ? emptyRecord() : parseRecord(row.data)
  }

  set(key: string, row: EntityRow | null): void {
    if (row === null) this.rows.delete(key)
    else this.rows.set(key, row)
  }

  async load(key: string): Promise<EntityRow | undefined> {
    return this.rows.get(key)
  }

  async commit(key: string, etag: string | undefined, row?: EntityRow | null): Promise<boolean> {
    const isCurrent = this.rows.get(key)?.etag === etag
    if (isCurrent && row !== undefined) {
      this.set(key, row)
      this.written(key)
    }
    return isCurrent
  }
}
