import { errorMessage, GyreError } from '../../base/error.js'
import {
  encodeText,
  listFromIndex,
  MAX_LOAD_BYTES,
  RETRY,
  SPLIT,
  type Change,
  type Outcome,
  type RowServer,
} from '../batching/index.js'
import type { EntityRow, KeyPage, KeyPageRequest } from '../../entities/stores/entity-store.js'
import { resultName, select } from './driver.js'
import type { SqliteConnection, Statements } from './sqlite-connection.js'

/** The result codes that a single row can cause. The transaction has then been rolled back. */
const ROW_ERRORS: ReadonlySet<unknown> = new Set(['CONSTRAINT', 'CORRUPT', 'TOOBIG'])

/** The rows of one entity type in a SQLite table. */
export class SqliteRows implements RowServer {
  private readonly connection: SqliteConnection
  private readonly type: string

  constructor(connection: SqliteConnection, type: string) {
    this.connection = connection
    this.type = protect(encodeText(type))
  }

  load(keys: readonly string[]): Promise<Outcome<EntityRow | undefined>[]> {
    const loading = this.connection.reads.add(({ load }) => {
      let size = 0
      return keys.map((key) => {
        // The limit keeps a batch of large rows from blocking the event loop for long.
        if (size >= MAX_LOAD_BYTES) return RETRY
        const [row] = select<[string, number | null, string]>(load, this.type, protect(key))
        if (row === undefined) return undefined
        const [etag, wakeAt, data] = row
        size += data.length
        return wakeAt === null ? { etag, data } : { etag, data, wakeAt }
      })
    })
    return loading.catch((error) => this.toOutcomes(keys, error))
  }

  commit(changes: readonly Change[]): Promise<Outcome<boolean>[]> {
    const { reads, writes } = this.connection
    // A commit becomes visible only once it is durable, so a comparison does not need the write lock.
    const queue = changes.every(({ action }) => action === 'compare') ? reads : writes
    return queue
      .add((statements) => changes.map((change) => this.apply(statements, change)))
      .catch((error) => this.toOutcomes(changes, error))
  }

  async due(now: number, { cursor, limit, from = -Infinity }: KeyPageRequest): Promise<KeyPage> {
    const after = cursor === undefined ? [from, ''] : (JSON.parse(cursor) as unknown[])
    const rows = await this.list<[number, string]>('due', this.type, now, ...after, limit)
    const keys = rows.map(([, key]) => key)
    return keys.length < limit ? { keys } : { keys, cursor: JSON.stringify(rows.at(-1)) }
  }

  keys(request: KeyPageRequest): Promise<KeyPage> {
    return listFromIndex(request, [], async (first, count) => {
      const { containing } = request
      const rows = await (containing === undefined
        ? this.list<[string]>('keys', this.type, first, count)
        : this.list<[string, number]>('search', containing, this.type, first, count))
      return rows.map(([key, lacksText]) => ({ indexed: key, key, isOmitted: Boolean(lacksText) }))
    })
  }

  private apply(statements: Statements, { action, expected, row, ...change }: Change): boolean {
    const { type } = this
    const key = protect(change.key)
    const [[stored] = ['']] = select<[string]>(statements.etag, type, key)
    if (stored !== protect(expected)) return false
    if (action === 'delete') statements.delete.run(type, key)
    else if (action === 'write') {
      statements.write.run(type, key, protect(row.etag), row.wakeAt ?? null, protect(row.data))
    }
    return true
  }

  private list<Row extends unknown[]>(
    name: 'due' | 'keys' | 'search',
    ...values: unknown[]
  ): Promise<Row[]> {
    return this.connection.reads
      .add((statements) => select<Row>(statements[name], ...values))
      .catch((error) => Promise.reject(this.connection.explain(error)))
  }

  /** Converts the error of a batch to outcomes if one of its rows has caused it, or else throws it. */
  private toOutcomes(requests: readonly unknown[], error: unknown): Outcome<never>[] {
    if (!ROW_ERRORS.has(resultName(error))) throw this.connection.explain(error)
    if (requests.length > 1) return requests.map(() => SPLIT)
    const advice =
      'check the constraints and triggers of the table, and run "pragma integrity_check"'
    const message = `SQLite rejected the row of an entity: ${errorMessage(error)}; ${advice}`
    const rejection = new GyreError('BAD_STORE', message, { cause: error })
    return [Object.assign(rejection, { isPermanent: true })]
  }
}

/**
 * Quotes encoded text that begins with a byte order mark. `bun:sqlite` passes text as UTF-16, from
 * which SQLite would remove the mark. `decodeText` removes the quotes.
 */
function protect(text: string): string {
  const first = text.charCodeAt(0)
  return first === 0xfeff || first === 0xfffe ? JSON.stringify(text) : text
}
