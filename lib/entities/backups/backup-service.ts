import { randomUUID } from 'node:crypto'
import { badOption } from '../../base/error.js'
import type { Cluster, ClusterRing, Route } from '../../index.js'
import { type SavedEntity, isSavedEntity } from './backup-format.js'
import { addOperations, operationsOf } from './operation-registry.js'
import { OwnerScan, type ScanPosition, TIMEOUT_MS } from './owner-scan.js'
import { type NamedPages, type SavedPage, isExtendedRecord } from './saved-pages.js'

/**
 * How an imported entity is written. `create` and `overwrite` store its record without a wake time,
 * and `wake` adds the wake time if the record has not changed since.
 */
export type WriteMode = 'create' | 'overwrite' | 'wake'

/** The operations on one entity type that an export and an import need. */
export interface BackupEndpoint {
  /** Waits until every slot has its owner, and describes the entity type. */
  describe(): Promise<{ readonly cluster: string; readonly stateVersion: number }>
  /** Reads the next entities. The last page has no cursor. Earlier releases omit `format`. */
  read(request: { readonly cursor?: string | undefined; readonly format?: 2 }): Promise<{
    readonly entities: readonly SavedEntity[]
    readonly cursor?: string | undefined
  }>
  /** Writes entities, and counts those that are now stored as given. */
  write(request: {
    readonly entities: readonly SavedEntity[]
    readonly mode: WriteMode
  }): Promise<{ readonly stored: number }>
  /** Transfers the pages of one entity's logs. */
  pages(request: PageRequest): Promise<PageResponse>
}

/**
 * - `read` responds with the first pages of a range, and with none if the very first is missing.
 * - `reload` responds with the entity as it is now, if it has a row.
 * - `reserve` responds with the record under which pages can be written, unless the entity is kept.
 * - `write` stores the first pages of a range.
 */
type PageRequest = { readonly key: string } & (
  | { readonly action: 'read'; readonly range: NamedPages }
  | { readonly action: 'reload' }
  | { readonly action: 'reserve'; readonly data: string; readonly mode: WriteMode }
  | { readonly action: 'write'; readonly range: NamedPages; readonly pages: readonly SavedPage[] }
)

interface PageResponse {
  readonly pages?: readonly SavedPage[]
  readonly entity?: SavedEntity | undefined
}

/** The logs of one entity type. `stored` is the record in the store, and `data` the imported record. */
export interface BackedUpLogs {
  readPages(key: string, range: NamedPages): Promise<SavedPage[]>
  writePages(key: string, range: NamedPages, pages: readonly SavedPage[]): Promise<void>
  /** Gives the imported logs new ids, and returns both records. */
  reserve(stored: string | undefined, data: string): { stored: string; data: string }
  /** Returns the record that replaces `stored`, and that deletes the pages of its logs. */
  merge(stored: string | undefined, data: string): string
  /** Compares records without their pending deletions, and optionally without their pages. */
  isSame(stored: string, data: string, comparesPages: boolean): boolean
  /** Returns when the logs of a record next have work, or Infinity. */
  wakeTimeOf(data: string): number
}

interface Row extends Omit<SavedEntity, 'key'> {
  readonly etag: string
}

/** One entity type on one member. `table` is an `EntityTable` from `gyre/entities`. */
interface BackedUpType {
  readonly ring: ClusterRing
  readonly stateVersion: number
  readonly table: {
    load(key: string): Promise<Row | undefined>
    commit(key: string, etag: string | undefined, row?: Row & { wakeAt?: number }): Promise<boolean>
    keys(page: {
      cursor?: string
      limit: number
    }): Promise<{ keys: readonly string[]; cursor?: string }>
  }
  readonly logs: BackedUpLogs
  /** Returns whether a record only retains the receipts of a destroyed entity. */
  readonly isDestroyed: (data: string) => boolean
  /** Makes the next call to an entity load its row again. */
  readonly evict: (key: string) => void
}

/** How far the rows of one owner have been read. */
interface Position {
  /** The keys that have been listed but not loaded. */
  readonly keys: readonly string[]
  /** The store's cursor. It is undefined at the start, and null once all keys have been listed. */
  readonly after?: string | null | undefined
  readonly format?: 2 | undefined
}

interface Page extends Position {
  readonly entities: readonly SavedEntity[]
}

const EXPORT_TOPIC = 'entities.export'
const IMPORT_ROUTE = 'gyre:import'
const PAGES_ROUTE = 'gyre:pages'
const MODES: readonly unknown[] = ['create', 'overwrite', 'wake'] satisfies WriteMode[]
const KEYS_PER_PAGE = 512
const CONCURRENT_LOADS = 64
/** The total length of the records in a page or an import batch, unless it has only one record. */
export const MAX_BATCH_LENGTH: number = 512 * 1_024
export const MAX_BATCH_ENTITIES = 256
const MAX_WRITE_ATTEMPTS = 10

/** @throws GyreError `BAD_OPTION` if the member has not registered the entity type */
export function backupServiceOf(cluster: Cluster, type: string): BackupEndpoint {
  return operationsOf(cluster, type) as BackupEndpoint
}

/**
 * Exports and imports the entities of one type. Rows are read and written by their owners, because
 * in the memory store no other member has access to them.
 */
export class BackupService implements BackupEndpoint {
  private readonly cluster: Cluster
  private readonly type: BackedUpType
  private readonly imports: Route<readonly [SavedEntity, WriteMode], boolean>
  private readonly pageRequests: Route<PageRequest, PageResponse>
  private readonly scan: OwnerScan<Position, Page>

  constructor(cluster: Cluster, type: BackedUpType) {
    this.cluster = cluster
    this.type = type
    this.imports = type.ring.route(IMPORT_ROUTE)
    this.pageRequests = type.ring.route(PAGES_ROUTE)
    this.scan = new OwnerScan(type.ring, EXPORT_TOPIC, this.readPage)
  }

  /** Serves requests until the type's ring closes. */
  start(): void {
    const options = { idempotent: true, reportErrors: false }
    this.imports.handle(({ body }) => this.store(...body), options)
    this.pageRequests.handle(({ body }) => this.servePages(body), options)
    addOperations(this.cluster, this.type.ring, {
      describe: () => this.describe(),
      read: (request) => this.read(request),
      write: (request) => this.write(request),
      pages: (request) => this.pages(request),
    })
  }

  async describe(): ReturnType<BackupEndpoint['describe']> {
    await this.type.ring.settled({ timeoutMs: TIMEOUT_MS })
    return { cluster: this.cluster.name, stateVersion: this.type.stateVersion }
  }

  async read({
    cursor,
    format,
  }: Parameters<BackupEndpoint['read']>[0]): ReturnType<BackupEndpoint['read']> {
    const at: ScanPosition & Position =
      cursor === undefined ? { ...this.scan.start(), keys: [] } : JSON.parse(cursor)
    const { page, following } = await this.scan.read(at, { keys: at.keys, after: at.after, format })
    const { entities, keys, after } = page
    const isOwnerDone = keys.length === 0 && after === null
    const next = isOwnerDone ? following && { ...following, keys } : { ...at, keys, after }
    return { entities, cursor: next && JSON.stringify(next) }
  }

  async write({
    entities,
    mode,
  }: Parameters<BackupEndpoint['write']>[0]): ReturnType<BackupEndpoint['write']> {
    if (!(Array.isArray(entities) && entities.length <= MAX_BATCH_ENTITIES)) {
      throw badOption(`expected an array of at most ${MAX_BATCH_ENTITIES} entities`)
    }
    const writes = entities.map((entity) => {
      checkWrite(entity, mode)
      return [entity, mode] as const
    })
    const options = { timeoutMs: TIMEOUT_MS }
    const stored = await Promise.all(
      writes.map((one) => this.imports.forward(one[0].key, one, options)),
    )
    return { stored: stored.filter(Boolean).length }
  }

  pages(request: PageRequest): Promise<PageResponse> {
    return this.pageRequests.forward(request.key, request, { timeoutMs: TIMEOUT_MS })
  }

  private async servePages(request: PageRequest): Promise<PageResponse> {
    const { logs } = this.type
    const { key } = request
    switch (request.action) {
      case 'read':
        return { pages: await logs.readPages(key, request.range) }
      case 'reload':
        return { entity: await this.load(key) }
      case 'reserve':
        return { entity: await this.reserve({ key, data: request.data }, request.mode) }
      default:
        await logs.writePages(key, request.range, request.pages)
        return {}
    }
  }

  private readonly readPage = async (
    { keys, after, format }: Position,
    isIncluded: (key: string) => boolean,
  ): Promise<Page> => {
    const { table } = this.type
    if (keys.length === 0) {
      const listed = await table.keys({ cursor: after ?? undefined, limit: KEYS_PER_PAGE })
      keys = listed.keys.filter(isIncluded)
      after = listed.cursor ?? null
    }
    const entities: SavedEntity[] = []
    let [taken, length] = [0, 0]
    while (taken < keys.length && length <= MAX_BATCH_LENGTH) {
      const group = keys.slice(taken, taken + CONCURRENT_LOADS)
      for (const entity of await Promise.all(group.map((key) => this.load(key)))) {
        length += entity?.data.length ?? 0
        if (length > MAX_BATCH_LENGTH && entities.length > 0) break
        if (entity !== undefined) entities.push(entity)
        taken++
      }
    }
    if (format === undefined && entities.some(({ data }) => isExtendedRecord(data))) {
      throw new Error('some entities have logs or tasks; export them with a newer release of gyre')
    }
    return { entities, keys: keys.slice(taken), after }
  }

  private async load(key: string): Promise<SavedEntity | undefined> {
    const { table } = this.type
    const row = await table.load(key)
    // The comparison rejects if this member's copy is no longer authoritative. A different etag only
    // means that the entity has changed since it was loaded.
    await table.commit(key, row?.etag)
    return row && { key, data: row.data, wakeAt: row.wakeAt }
  }

  /** Resolves with whether the store now holds the record. Repeating a write has no effect. */
  private async store(entity: SavedEntity, mode: WriteMode): Promise<boolean> {
    const { logs } = this.type
    checkWrite(entity, mode)
    let isStored = false
    await this.update(entity.key, (row) => {
      const isSame = row !== undefined && logs.isSame(row.data, entity.data, mode === 'overwrite')
      isStored = isSame || (mode !== 'wake' && !this.isKept(row, mode))
      if (!isStored || (isSame && mode !== 'wake')) return undefined
      const data = isSame ? row.data : logs.merge(row?.data, entity.data)
      // The logs need not wait for the last pass if nothing else can wake with them.
      const mayWake = mode === 'wake' || entity.wakeAt === undefined
      const wakeAt = mayWake ? earliest(entity.wakeAt, logs.wakeTimeOf(data)) : undefined
      return isSame && (wakeAt ?? row.wakeAt) === row.wakeAt ? undefined : { data, wakeAt }
    })
    return isStored
  }

  private async reserve(entity: SavedEntity, mode: WriteMode): Promise<SavedEntity | undefined> {
    const { logs } = this.type
    const { key } = entity
    checkWrite(entity, mode)
    let reserved: SavedEntity | undefined
    await this.update(key, (row) => {
      if (this.isKept(row, mode)) return (reserved = undefined)
      const { stored, data } = logs.reserve(row?.data, entity.data)
      reserved = { key, data }
      return { data: stored, wakeAt: earliest(row?.wakeAt, logs.wakeTimeOf(stored)) }
    })
    return reserved
  }

  private isKept(row: Row | undefined, mode: WriteMode): boolean {
    return mode === 'create' && row !== undefined && !this.type.isDestroyed(row.data)
  }

  /** Replaces a row with the result of `change`, unless that is undefined. */
  private async update(
    key: string,
    change: (row: Row | undefined) => Omit<Row, 'etag'> | undefined,
  ): Promise<void> {
    const { table, evict } = this.type
    for (let attempt = 0; attempt < MAX_WRITE_ATTEMPTS; attempt++) {
      const row = await table.load(key)
      const next = change(row)
      if (next === undefined) return
      const { data, wakeAt } = next
      const isStored = await table.commit(key, row?.etag, { etag: randomUUID(), data, wakeAt })
      evict(key)
      if (isStored) return
    }
    throw new Error(`the entity ${JSON.stringify(key)} keeps changing; stop the calls to it`)
  }
}

function earliest(time: number | undefined, other: number): number | undefined {
  return other < (time ?? Infinity) ? other : time
}

function checkWrite(entity: unknown, mode: unknown): void {
  if (isSavedEntity(entity) && MODES.includes(mode)) return
  throw badOption('expected an entity with a key and data, and the mode create, overwrite or wake')
}
