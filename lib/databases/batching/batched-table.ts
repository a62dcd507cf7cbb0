import { GyreError, badOption } from '../../base/error.js'
import { checkOption, formatValue } from '../../base/option-validation.js'
import type {
  EntityRow,
  EntityTable,
  KeyPage,
  KeyPageRequest,
} from '../../entities/stores/entity-store.js'
import { BatchQueue, withTimeout, type Outcome } from './batch-queue.js'
import { decodeText, encodeText } from './stored-text.js'

/** Once the response to a batch of loads reaches this size, the server defers the other rows. */
export const MAX_LOAD_BYTES: number = 4 * 2 ** 20

/** One compare-and-set operation. */
export interface Change {
  readonly action: 'compare' | 'write' | 'delete'
  readonly key: string
  /** The etag that must be stored, or an empty string if there must be no row. */
  readonly expected: string
  /** The row to write. The other actions have a row with empty strings. */
  readonly row: EntityRow
}

/**
 * The rows of one entity type on a database server. All keys, etags and data are encoded with
 * `encodeText`, and no batch contains a key twice.
 */
export interface RowServer {
  /** See `EntityTable.listsBySlot`. */
  readonly listsBySlot?: boolean
  load(keys: readonly string[]): Promise<readonly Outcome<EntityRow | undefined>[]>
  commit(changes: readonly Change[]): Promise<readonly Outcome<boolean>[]>
  due(now: number, page: KeyPageRequest): Promise<KeyPage>
  keys(page: KeyPageRequest): Promise<KeyPage>
}

const NO_ROW: EntityRow = { etag: '', data: '' }

/** Adds batching, timeouts and the encoding of text to the rows on a database server. */
export class BatchedTable implements EntityTable {
  readonly filtersKeys = true
  private readonly server: RowServer
  private readonly timeoutMs: number
  // Loads have their own queue, so that they do not wait while commits are flushed to disk.
  private readonly loads: BatchQueue<string, EntityRow | undefined>
  private readonly commits: BatchQueue<Change, boolean>
  private readonly isReadOnlyError: (error: unknown) => boolean
  private wasReadOnly = false

  constructor(
    server: RowServer,
    timeoutMs: number,
    isReadOnlyError: (error: unknown) => boolean = () => false,
  ) {
    this.isReadOnlyError = isReadOnlyError
    this.server = server
    this.timeoutMs = timeoutMs
    this.loads = new BatchQueue((keys) => server.load(keys), timeoutMs)
    this.commits = new BatchQueue(
      (changes) => this.sendCommits(changes),
      timeoutMs,
      ({ action }) => action,
    )
  }

  get listsBySlot(): boolean {
    return this.server.listsBySlot === true
  }

  async load(key: string): Promise<EntityRow | undefined> {
    const row = await this.loads.add(key, key.length, encodeText(key))
    return row && { ...row, etag: decodeText(row.etag), data: decodeText(row.data) }
  }

  async commit(key: string, etag: string | undefined, row?: EntityRow | null): Promise<boolean> {
    const change: Change = {
      action: row === undefined ? 'compare' : row === null ? 'delete' : 'write',
      key: encodeText(key),
      expected: etag === undefined ? '' : encodeText(etag),
      row: row ? encodeRow(row) : NO_ROW,
    }
    return this.commits.add(key, key.length + change.row.data.length, change)
  }

  spareRequests(): number {
    return Math.min(this.loads.spareRequests, this.commits.spareRequests)
  }

  isReadOnly(): boolean {
    return this.wasReadOnly
  }

  due(now: number, page: KeyPageRequest): Promise<KeyPage> {
    return this.decodePage(this.server.due(now, page))
  }

  keys(page: KeyPageRequest): Promise<KeyPage> {
    return this.decodePage(this.server.keys(page))
  }

  private async sendCommits(changes: readonly Change[]): Promise<readonly Outcome<boolean>[]> {
    try {
      const outcomes = await this.server.commit(changes)
      this.wasReadOnly = false
      return outcomes
    } catch (error) {
      this.wasReadOnly = this.isReadOnlyError(error)
      throw error
    }
  }

  private async decodePage(response: Promise<KeyPage>): Promise<KeyPage> {
    const page = await withTimeout(response, this.timeoutMs)
    return { ...page, keys: page.keys.map(decodeText) }
  }
}

/** Validates a row before it joins a batch, where it could make other requests fail. */
function encodeRow(row: EntityRow): EntityRow {
  const { etag, data, wakeAt = 0 } = row
  if (typeof etag !== 'string' || typeof data !== 'string' || !Number.isFinite(wakeAt)) {
    throw badOption(
      `row: expected strings for etag and data and a finite wakeAt, got ${typeof etag}, ${typeof data} and ${formatValue(row.wakeAt)}`,
    )
  }
  return { ...row, etag: encodeText(etag), data: encodeText(data) }
}

/** Validates a store's `timeoutMs` option, and applies its default. */
export function resolveTimeout(timeoutMs: number = 5_000): number {
  checkOption('timeoutMs', { range: [1, 600_000], whole: false }, timeoutMs)
  return timeoutMs
}

/** Validates a store's `mayLoseWrites` option, and applies its default. */
export function resolveMayLoseWrites(mayLoseWrites: boolean = false): boolean {
  if (typeof mayLoseWrites === 'boolean') return mayLoseWrites
  throw badOption(`mayLoseWrites: expected a boolean, got ${formatValue(mayLoseWrites)}`)
}

/** Creates the error for data that a later release has converted. `place` names the data. */
export function newerLayoutError(place: string, found: unknown, supported: string): GyreError {
  return new GyreError(
    'BAD_STORE',
    `cannot use ${place} because its storage layout is version ${String(found)}, and this release of gyre supports only version ${supported}; upgrade gyre on this member`,
  )
}
