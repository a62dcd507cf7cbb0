import { randomUUID } from 'node:crypto'
import { badOption } from '../../base/error.js'
import type { Cluster, ClusterRing, Route } from '../../index.js'
import { type SavedEntity, isSavedEntity } from './backup-format.js'
import { addOperations, operationsOf } from './operation-registry.js'
import { OwnerScan, type ScanPosition, TIMEOUT_MS } from './owner-scan.js'

/**
 * How an imported entity is written. `create` and `overwrite` store its record without a wake time,
 * and `wake` adds the wake time if the record has not changed since.
 */
export type WriteMode = 'create' | 'overwrite' | 'wake'

/** The operations on one entity type that an export and an import need. */
export interface BackupEndpoint {
  /** Waits until every slot has its owner, and describes the entity type. */
  describe(): Promise<{ readonly cluster: string; readonly stateVersion: number }>
  /** Reads the next entities. The last page has no cursor. */
  read(request: { readonly cursor?: string | undefined }): Promise<{
    readonly entities: readonly SavedEntity[]
    readonly cursor?: string | undefined
  }>
  /** Writes entities, and counts those that are now stored as given. */
  write(request: {
    readonly entities: readonly SavedEntity[]
    readonly mode: WriteMode
  }): Promise<{ readonly stored: number }>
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
}

interface Page extends Position {
  readonly entities: readonly SavedEntity[]
}

const EXPORT_TOPIC = 'entities.export'
const IMPORT_ROUTE = 'gyre:import'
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
  private readonly scan: OwnerScan<Position, Page>

  constructor(cluster: Cluster, type: BackedUpType) {
    this.cluster = cluster
    this.type = type
    this.imports = type.ring.route(IMPORT_ROUTE)
    this.scan = new OwnerScan(type.ring, EXPORT_TOPIC, this.readPage)
  }

  /** Serves requests until the type's ring closes. */
  start(): void {
    const options = { idempotent: true, reportErrors: false }
    this.imports.handle(({ body }) => this.store(...body), options)
    addOperations(this.cluster, this.type.ring, {
      describe: () => this.describe(),
      read: (request) => this.read(request),
      write: (request) => this.write(request),
    })
  }

  async describe(): ReturnType<BackupEndpoint['describe']> {
    await this.type.ring.settled({ timeoutMs: TIMEOUT_MS })
    return { cluster: this.cluster.name, stateVersion: this.type.stateVersion }
  }

  async read({
    cursor,
  }: Parameters<BackupEndpoint['read']>[0]): ReturnType<BackupEndpoint['read']> {
    const at: ScanPosition & Position =
      cursor === undefined ? { ...this.scan.start(), keys: [] } : JSON.parse(cursor)
    const { page, following } = await this.scan.read(at, { keys: at.keys, after: at.after })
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

  private readonly readPage = async (
    { keys, after }: Position,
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
    const { table, isDestroyed, evict } = this.type
    checkWrite(entity, mode)
    const { key, data } = entity
    const wakeAt = mode === 'wake' ? entity.wakeAt : undefined
    for (let attempt = 0; attempt < MAX_WRITE_ATTEMPTS; attempt++) {
      const row = await table.load(key)
      if (row?.data === data) {
        if (wakeAt === undefined || wakeAt === row.wakeAt) return true
      } else if (mode === 'wake' || (mode === 'create' && row && !isDestroyed(row.data)))
        return false
      const isStored = await table.commit(key, row?.etag, { etag: randomUUID(), data, wakeAt })
      evict(key)
      if (isStored) return true
    }
    throw new Error(`the entity ${JSON.stringify(key)} keeps changing; stop the calls to it`)
  }
}

function checkWrite(entity: unknown, mode: unknown): void {
  if (isSavedEntity(entity) && MODES.includes(mode)) return
  throw badOption('expected an entity with a key and data, and the mode create, overwrite or wake')
}
