import { createHash, randomUUID } from 'node:crypto'
import { GyreError, badOption, errorMessage } from '../../base/error.js'
import type { Cluster, ClusterRing, Route } from '../../index.js'
import { type SavedEntity, isSavedEntity } from './backup-format.js'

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

/** Asks an owner for the next rows of `slots`, which it must own under the given terms. */
interface PageRequest extends Position {
  readonly slots: readonly number[]
  readonly terms: string
}

interface Page extends Position {
  readonly entities: readonly SavedEntity[]
}

/** The position of an export. `terms` covers all slots, and `owner` indexes their sorted owners. */
interface Cursor extends Position {
  readonly terms: string
  readonly owner: number
}

const EXPORT_TOPIC = 'entities.export'
const IMPORT_ROUTE = 'gyre:import'
const MODES: readonly unknown[] = ['create', 'overwrite', 'wake'] satisfies WriteMode[]
/** The time limit of each operation. It is shorter than the timeout of the admin client. */
const TIMEOUT_MS = 10_000
const KEYS_PER_PAGE = 512
const CONCURRENT_LOADS = 64
/** The total length of the records in a page or an import batch, unless it has only one record. */
export const MAX_BATCH_LENGTH: number = 512 * 1_024
export const MAX_BATCH_ENTITIES = 256
const MAX_WRITE_ATTEMPTS = 10

const servicesByCluster = new WeakMap<Cluster, Map<string, BackupService>>()

/** @throws GyreError `BAD_OPTION` if the member has not registered the entity type */
export function backupServiceOf(cluster: Cluster, type: string): BackupEndpoint {
  const services = servicesByCluster.get(cluster)
  const service = services?.get(type)
  if (service !== undefined) return service
  const names = [...(services?.keys() ?? [])].map((name) => `"${name}"`).join(', ') || 'none'
  throw badOption(
    `member "${cluster.id}" has not registered the entity type "${type}"; its types are: ${names}`,
  )
}

/**
 * Exports and imports the entities of one type. Rows are read and written by their owners, because
 * in the memory store no other member has access to them.
 */
export class BackupService implements BackupEndpoint {
  private readonly cluster: Cluster
  private readonly type: BackedUpType
  private readonly imports: Route<readonly [SavedEntity, WriteMode], boolean>

  constructor(cluster: Cluster, type: BackedUpType) {
    this.cluster = cluster
    this.type = type
    this.imports = type.ring.route(IMPORT_ROUTE)
  }

  /** Serves requests until the type's ring closes. */
  start(): void {
    const { cluster } = this
    const { ring } = this.type
    const options = { idempotent: true, reportErrors: false }
    this.imports.handle(({ body }) => this.store(...body), options)
    const stopServing = ring.peers.handle(EXPORT_TOPIC, (body) => this.servePage(body))
    const services = servicesByCluster.get(cluster) ?? new Map<string, BackupService>()
    servicesByCluster.set(cluster, services.set(ring.name, this))
    ring.once('closed', () => {
      services.delete(ring.name)
      stopServing()
    })
  }

  async describe(): ReturnType<BackupEndpoint['describe']> {
    await this.type.ring.settled({ timeoutMs: TIMEOUT_MS })
    return { cluster: this.cluster.name, stateVersion: this.type.stateVersion }
  }

  async read({
    cursor,
  }: Parameters<BackupEndpoint['read']>[0]): ReturnType<BackupEndpoint['read']> {
    const owners = this.type.ring.slotOwners
    const all = [...owners.keys()]
    const terms = this.termsOf(all)
    const at: Cursor = cursor === undefined ? { terms, owner: 0, keys: [] } : JSON.parse(cursor)
    if (at.terms !== terms || owners.includes('')) throw slotsMoved()
    const ids = [...new Set(owners)].toSorted()
    const slots = all.filter((slot) => owners[slot] === ids[at.owner])
    const request = { slots, terms: this.termsOf(slots), keys: at.keys, after: at.after }
    const { entities, keys, after } = await this.requestPage(ids[at.owner], request)
    const isOwnerDone = keys.length === 0 && after === null
    const next: Cursor = isOwnerDone ? { terms, owner: at.owner + 1, keys } : { ...at, keys, after }
    return { entities, cursor: next.owner < ids.length ? JSON.stringify(next) : undefined }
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

  /** Returns a digest that changes whenever one of the slots gets a new owner. */
  private termsOf(slots: readonly number[]): string {
    const terms = slots.map((slot) => this.type.ring.ownerOfSlot(slot)?.term)
    return createHash('sha256').update(terms.join()).digest('base64url')
  }

  private async requestPage(id: string, request: PageRequest): Promise<Page> {
    const { peers } = this.type.ring
    const body = Buffer.from(JSON.stringify(request))
    const response = await (id === this.cluster.id
      ? this.servePage(body)
      : peers.request(id, EXPORT_TOPIC, body, { timeoutMs: TIMEOUT_MS }))
    const page = JSON.parse(String(Buffer.from(response)))
    if (page.error === undefined) return page
    throw new GyreError('UNOWNED', `member "${id}" cannot read its slots: ${page.error}`)
  }

  /** Responds with a page, or with the reason why it cannot be read. */
  private async servePage(body: Uint8Array): Promise<Uint8Array> {
    let cancel!: () => void
    const page = await new Promise((resolve, reject) => {
      const late = (): void => reject(new Error('the store did not respond in time'))
      cancel = this.type.ring.peers.clock.after(0.9 * TIMEOUT_MS, late)
      this.readPage(JSON.parse(String(Buffer.from(body)))).then(resolve, reject)
    }).catch((error: unknown) => ({ error: errorMessage(error) }))
    cancel()
    return Buffer.from(JSON.stringify(page))
  }

  private async readPage(request: PageRequest): Promise<Page> {
    const { ring, table } = this.type
    const slots = new Set(request.slots)
    let { keys, after } = request
    this.checkOwnership(request)
    if (keys.length === 0) {
      const listed = await table.keys({ cursor: after ?? undefined, limit: KEYS_PER_PAGE })
      keys = listed.keys.filter((key) => slots.has(ring.slotOf(key)))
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
    this.checkOwnership(request)
    return { entities, keys: keys.slice(taken), after }
  }

  /** A listing is complete only for slots that have stayed on this member since it began. */
  private checkOwnership({ slots, terms }: PageRequest): void {
    const owned = new Set(this.type.ring.owned)
    if (!slots.every((slot) => owned.has(slot)) || this.termsOf(slots) !== terms) throw slotsMoved()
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

function slotsMoved(): GyreError {
  return new GyreError('UNOWNED', 'slots have moved or lost their owner since the export began')
}
