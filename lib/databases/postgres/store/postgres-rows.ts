import { createHash } from 'node:crypto'
import { errorMessage, GyreError } from '../../../base/error.js'
import {
  encodeText,
  listFromIndex,
  newerLayoutError,
  RETRY,
  SPLIT,
  WakeBand,
  type Change,
  type Outcome,
  type RowServer,
} from '../../batching/index.js'
import type { EntityRow, KeyPage, KeyPageRequest } from '../../../entities/stores/entity-store.js'
import type { RowChange } from './commit-statements.js'
import { type DueRequest, listDue, type SharedListings } from './due-listing.js'
import { LAYOUT, type EntityStatements } from './entity-statements.js'
import { errorCode, queryCreatingTable, type Query } from './query.js'

/** Keeps the type and the key together below PostgreSQL's limit of 2,704 bytes per index entry. */
const MAX_INDEXED_LENGTH = 256
const MAX_INTEGER = 2 ** 31 - 1
const HASH_MARK = '"sha256:'

/**
 * Matches the SQLSTATEs that a single row can cause: invalid data, a violated constraint, a
 * serialisation failure or deadlock, an exceeded limit, an exception in a trigger, and corrupt data.
 * The server has rolled the statement back in all these cases, so its rows can be sent again.
 */
const ROW_ERROR = /^(22...|23...|40001|40P01|54...|P0...|XX001)$/

const UNDEFINED_COLUMN = '42703'
const UNTRANSLATABLE_CHARACTER = '22P05'

type ResultRows = Awaited<ReturnType<Query>>['rows']

/** The rows of one entity type in a PostgreSQL table. */
export class PostgresRows implements RowServer {
  private readonly query: Query
  private readonly statements: EntityStatements
  private readonly type: string
  private readonly band: WakeBand
  private readonly listings: SharedListings | undefined
  /** The number of finished loads, and how many of them are known to have read only durable rows. */
  private loads = 0
  private durableLoads = 0

  constructor(
    query: Query,
    statements: EntityStatements,
    type: string,
    band: WakeBand = new WakeBand(),
    listings?: SharedListings,
  ) {
    this.band = band
    this.listings = listings
    this.query = query
    this.statements = statements
    this.type = indexed(encodeText(type))
  }

  get listsBySlot(): boolean {
    return this.band.listsBySlot
  }

  load(keys: readonly string[]): Promise<Outcome<EntityRow | undefined>[]> {
    return catchRowErrors(keys, async () => {
      const rows = await this.run(this.statements.load, [keys.map(indexed)])
      this.loads++
      return rows.map(({ etag, data, wake_at: wakeAt }) => {
        if (etag === null) return undefined
        if (data === null) return RETRY
        return (
          wakeAt === null
            ? { etag, data }
            : { etag, data, wakeAt: this.band.decode(Number(wakeAt)) }
        ) as EntityRow
      })
    })
  }

  commit(changes: readonly Change[]): Promise<Outcome<boolean>[]> {
    const rows = changes.map((change) => toRowChange(change, this.band))
    const isReadOnly = rows.every(({ kind }) => kind === 'compare')
    return catchRowErrors(rows, () => (isReadOnly ? this.compare(rows) : this.write(rows)))
  }

  /** Sends a batch with a write. Only if a change fails, a second statement determines the reason. */
  private async write(changes: readonly RowChange[]): Promise<Outcome<boolean>[]> {
    const { loads } = this
    const { text, values } = this.statements.commits.write(changes)
    const done = new Set((await this.send(text, values)).map(({ key }) => key))
    // Without a write, the statement has neither confirmed the layout nor waited for the standby.
    const hasWritten = changes.some(({ kind, key }) => kind !== 'compare' && done.has(key))
    if (!hasWritten) return this.compare(changes)
    this.durableLoads = Math.max(this.durableLoads, loads)
    const failed = changes.filter(({ key }) => !done.has(key))
    if (failed.length === 0) return changes.map(() => true)
    // An error must not fail or repeat the changes that are committed. The retry reports the error.
    const outcomes = await this.compare(failed).catch(() => failed.map((): typeof RETRY => RETRY))
    let next = 0
    return changes.map(({ key }) => done.has(key) || outcomes[next++])
  }

  /** Compares the etags. A write whose etag matches has found its row locked, and must be sent again. */
  private async compare(changes: readonly RowChange[]): Promise<Outcome<boolean>[]> {
    const { loads, statements } = this
    // Unlike an etag, the absence of a row can recur through a deletion that is not durable.
    const needsBarrier =
      loads > this.durableLoads || changes.some(({ expected }) => expected === '')
    const { text, values } = statements.commits.compare(changes, needsBarrier)
    const rows = await this.run(text, values)
    if (rows[0].outcome === 'retry') await this.query(statements.restoreLayout, [])
    else this.durableLoads = Math.max(this.durableLoads, loads)
    return rows.map(({ outcome }, at) => {
      if (outcome === 'conflict') return false
      return outcome === 'done' && changes[at].kind === 'compare' ? true : RETRY
    })
  }

  async due(now: number, page: KeyPageRequest): Promise<KeyPage> {
    const { cursor, limit, from = 0 } = page
    const [text, key] = cursor === undefined ? [-Infinity, ''] : (JSON.parse(cursor) as unknown[])
    const time = Number(text)
    const ranges = this.band.rangesOf(now, page).filter(([, until]) => until >= time)
    const isContinued = ranges.length > 0 && ranges[0][0] <= time
    if (isContinued) ranges[0][0] = time
    const request: DueRequest = {
      type: this.type,
      ranges,
      after: isContinued ? String(key) : '',
      limit: Math.min(limit, MAX_INTEGER),
      statement: this.statements.due,
      run: (values) => this.statements.due.run((sql) => this.run(sql, values)),
    }
    const rows = await (this.listings?.list(request, from > 1) ??
      listDue([request]).then(([own]) => own))
    const keys = rows.map((row) => (row.long_key ?? row.key) as string)
    const last = rows[rows.length - 1]
    return keys.length < limit
      ? { keys }
      : { keys, cursor: JSON.stringify([last.wake_at, last.key]) }
  }

  keys(request: KeyPageRequest): Promise<KeyPage> {
    return listFromIndex(request, [HASH_MARK], async (first, count) => {
      const { containing } = request
      const rows = await (containing === undefined
        ? this.run(this.statements.keys, [count, first])
        : this.run(this.statements.search, [count, first, containing]))
      return rows
        .filter(({ key }) => key !== null)
        .map((row) => ({
          indexed: row.key as string,
          key: (row.long_key ?? row.key) as string,
          isOmitted: row.is_match === null,
        }))
    })
  }

  /** Runs a statement that returns the layout, and checks the layout. */
  private async run(text: string, values: readonly unknown[]): Promise<ResultRows> {
    const rows = await this.send(text, values)
    this.checkLayout(rows)
    return rows
  }

  private async send(text: string, values: readonly unknown[]): Promise<ResultRows> {
    const { query, statements, type } = this
    try {
      return (await queryCreatingTable(query, statements.schema, text, [type, ...values])).rows
    } catch (error) {
      // A later layout may have other columns, in which case the statement cannot run at all.
      if (errorCode(error) === UNDEFINED_COLUMN) {
        this.checkLayout((await query(statements.layout, [])).rows)
      }
      throw error
    }
  }

  private checkLayout([{ layout }]: ResultRows): void {
    if (layout === LAYOUT) return
    throw newerLayoutError(`the PostgreSQL table ${this.statements.table}`, layout, LAYOUT)
  }
}

/**
 * Replaces text that is too long for an index with its hash. `encodeText` never returns an
 * unterminated quotation, so the result cannot equal another key.
 */
function indexed(text: string): string {
  if (text.length <= MAX_INDEXED_LENGTH) return text
  return HASH_MARK + createHash('sha256').update(text).digest('hex')
}

function toRowChange({ action, key, expected, row }: Change, band: WakeBand): RowChange {
  const isNew = expected === ''
  return {
    kind: action === 'write' ? (isNew ? 'insert' : 'update') : isNew ? 'compare' : action,
    key: indexed(key),
    long_key: key.length > MAX_INDEXED_LENGTH ? key : null,
    expected,
    etag: row.etag,
    data: row.data,
    wake_at: row.wakeAt === undefined ? null : band.encode(key, row.wakeAt),
  }
}

/** Sends a batch. If one of its rows makes the statement fail, converts the error to outcomes. */
async function catchRowErrors<Result>(
  requests: readonly unknown[],
  send: () => Promise<Outcome<Result>[]>,
): Promise<Outcome<Result>[]> {
  try {
    return await send()
  } catch (error) {
    const code = errorCode(error)
    if (!ROW_ERROR.test(code)) throw error
    if (requests.length > 1) return requests.map(() => SPLIT)
    if (code.startsWith('40')) return [RETRY]
    const advice =
      code === UNTRANSLATABLE_CHARACTER
        ? 'use a database whose encoding is UTF8'
        : "check the table's constraints and triggers, and the server's log"
    const message = `PostgreSQL rejected the row of an entity: ${errorMessage(error)}; ${advice}`
    const rejection = new GyreError('BAD_STORE', message, { cause: error })
    return [Object.assign(rejection, { isPermanent: true })]
  }
}
