import { badOption } from '../../base/error.js'
import { checkOption, checkOptionNames } from '../../base/option-validation.js'
import type { ClusterRing } from '../../index.js'
import { OwnerScan, type ScanPosition, TIMEOUT_MS } from '../backups/index.js'
import { isCount, isString } from '../calls/call.js'
import type { EntityKeysOptions } from '../definition/operation-types.js'
import type { FailureLog } from '../reports/failure-log.js'
import type { EntityTable, KeyPage } from '../stores/entity-store.js'
import { isDestroyed } from './entity-details.js'

const TOPIC = 'entities.keys'
/** The most keys that an owner requests from its store at a time. */
const MAX_SCANNED_KEYS = 512
const CONCURRENT_LOADS = 64
const DEFAULT_LIMIT = 100
const MAX_LIMIT = 1_000
/** How long a page waits for more keys. A rare prefix could otherwise make a request time out. */
const MAX_FILL_MS = 1_000

interface PageOptions extends EntityKeysOptions {
  readonly cursor?: string | undefined
  readonly limit?: number | undefined
}

interface Selection {
  readonly prefix: string
  readonly failing: boolean
}

interface OwnerRequest extends Selection {
  readonly limit: number
  /** The cursor of the owner's store. */
  readonly after: string | undefined
}

interface Position extends ScanPosition {
  readonly after?: string | undefined
}

/** Lists the keys of one entity type across all of its owners. */
export class KeyListing {
  private readonly ring: ClusterRing
  private readonly table: EntityTable
  private readonly failures: FailureLog
  private readonly scan: OwnerScan<OwnerRequest, KeyPage>

  constructor(ring: ClusterRing, table: EntityTable, failures: FailureLog) {
    this.failures = failures
    this.ring = ring
    this.table = table
    this.scan = new OwnerScan(ring, TOPIC, this.readOnOwner)
  }

  /** @throws GyreError `BAD_OPTION` */
  stream(options: EntityKeysOptions): AsyncIterableIterator<string> {
    checkOptionNames({ prefix: true, failing: true }, options, `${this.ring.name}.keys`)
    return this.allPages(selectionOf(options))
  }

  /**
   * Returns about `limit` keys. A page can be shorter, or empty, although more keys follow.
   * @throws GyreError `BAD_OPTION`, or the errors of `OwnerScan.read`
   */
  async page({ cursor, limit = DEFAULT_LIMIT, ...options }: PageOptions): Promise<KeyPage> {
    const { clock } = this.ring.peers
    const selection = selectionOf(options)
    checkOption('limit', { range: [1, MAX_LIMIT], whole: true }, limit)
    if (cursor === undefined) await this.ring.settled({ timeoutMs: TIMEOUT_MS })
    let at: Position | undefined = cursor === undefined ? this.scan.start() : parseCursor(cursor)
    const keys: string[] = []
    const endsAt = clock.now() + MAX_FILL_MS
    do {
      // The local store may respond without yielding to the event loop.
      await new Promise<void>((resolve) => clock.soon(resolve))
      const request: OwnerRequest = { ...selection, limit: limit - keys.length, after: at.after }
      const { page, following } = await this.scan.read(at, request)
      for (const key of page.keys) keys.push(key)
      at = page.cursor === undefined ? following : { ...at, after: page.cursor }
      if (at === undefined) return { keys }
    } while (keys.length < limit / 2 && clock.now() < endsAt)
    return { keys, cursor: Buffer.from(JSON.stringify(at)).toString('base64url') }
  }

  private async *allPages(selection: Selection): AsyncGenerator<string> {
    let cursor: string | undefined
    do {
      const page = await this.page({ ...selection, cursor, limit: MAX_LIMIT })
      yield* page.keys
      cursor = page.cursor
    } while (cursor !== undefined)
  }

  private readonly readOnOwner = async (
    { prefix, failing, limit, after }: OwnerRequest,
    isIncluded: (key: string) => boolean,
  ): Promise<KeyPage> => {
    const isSelected = (key: string): boolean => key.startsWith(prefix) && isIncluded(key)
    if (failing) {
      const failures = this.failures.list().filter(({ kind }) => kind !== 'call')
      return { keys: [...new Set(failures.map(({ key }) => key))].filter(isSelected) }
    }
    const list = async (count: number): Promise<KeyPage> => {
      const { keys, cursor } = await this.table.keys({ cursor: after, limit: count })
      return { keys: keys.filter(isSelected), cursor }
    }
    // Most of the keys may belong to other owners or lack the prefix, so a large page is tried first.
    let page = await list(MAX_SCANNED_KEYS)
    if (page.keys.length > limit && limit < MAX_SCANNED_KEYS) page = await list(limit)
    return { keys: await this.withoutDestroyed(page.keys), cursor: page.cursor }
  }

  /** The row of a destroyed entity remains until its receipts expire, which is its wake time. */
  private async withoutDestroyed(keys: readonly string[]): Promise<string[]> {
    const exists = async (key: string): Promise<boolean> => {
      const row = await this.table.load(key)
      return row !== undefined && (row.wakeAt === undefined || !isDestroyed(row.data))
    }
    const existing: string[] = []
    for (let start = 0; start < keys.length; start += CONCURRENT_LOADS) {
      const group = keys.slice(start, start + CONCURRENT_LOADS)
      const found = await Promise.all(group.map(exists))
      existing.push(...group.filter((_, index) => found[index]))
    }
    return existing
  }
}

function selectionOf({ prefix = '', failing = false }: EntityKeysOptions): Selection {
  checkOption('failing', { choices: [false, true] }, failing)
  if (isString(prefix)) return { prefix, failing }
  throw badOption(`prefix: expected a string, got ${typeof prefix}`)
}

function parseCursor(cursor: string): Position {
  try {
    const { terms, owner, after } = JSON.parse(String(Buffer.from(cursor, 'base64url')))
    if (isCount(owner) && [terms, after ?? ''].every(isString)) return { terms, owner, after }
  } catch {
    // The error below describes the problem.
  }
  throw badOption('cursor: expected the cursor of the previous page')
}
