import type { Cluster, ClusterRing } from '../../index.js'
import { randomId } from '../calls/call-sequence.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityStore, EntityTable } from './entity-store.js'
import { TOKEN_TYPE } from './token-check.js'

/** The shortest interval between two writes of the mark. A shorter loss can go unnoticed. */
const WRITE_INTERVAL_MS = 250
/** How often the mark is compared while nothing else uses it. */
const CHECK_INTERVAL_MS = 2_500
const TIMEOUT_MS = 10_000
/** After this time, a new host deletes the mark of a host that has gone. */
const LIFETIME_MS = 7 * 86_400_000
/** A mark's wake time is the time of its write plus this offset, so that `TokenCheck` never lists it. */
const WAKE_OFFSET_MS = 1e14
const PAGE_SIZE = 256

/** `failed` means that the store has not responded, which proves nothing. */
export type MarkState = 'intact' | 'lost' | 'failed'

interface WriteMarkDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly store: EntityStore
  readonly deadlines: Deadlines
  /** Called once for each loss, before any `check` resolves. */
  readonly lost: () => void
}

/**
 * A row with a counter, which this host increments shortly after it has written entities. A database
 * goes back in time as a whole, so one that has lost those writes has also lost the increment. Nobody
 * else changes the row, so a lower counter has no other explanation, unlike a conflict on an entity.
 *
 *     entities   ─w──ww─w───────w────────────┬─ restore ─────────
 *     mark       ──1──────2──────3───────────┴──────────── finds 1
 */
export class WriteMark {
  private readonly deps: WriteMarkDeps
  private key: string
  private table: EntityTable | undefined
  /** The etag that the row is believed to have. An etag is a value of the counter. */
  private etag: string | undefined
  /** The highest value that has been sent, and the highest that the store has confirmed. */
  private sent = 0
  private confirmed = 0
  /** Whether an entity has been written since the latest increment was sent. */
  private isBehind = false
  private writtenAt = -Infinity
  private checkedAt = -Infinity
  private cancelWrite: (() => void) | undefined
  /** The request in flight, and the request that follows it. There is only one at a time. */
  private current: Promise<MarkState> | undefined
  private next: Promise<MarkState> | undefined
  private hasCleanedUp = false
  private isClosed = false

  constructor(deps: WriteMarkDeps) {
    this.deps = deps
    this.key = this.newKey()
  }

  /** Whether the store has confirmed a value, so that `check` could find a loss. */
  get isSet(): boolean {
    return this.confirmed > 0
  }

  /** Reports that the store has confirmed a write of an entity. */
  written(): void {
    if (this.isBehind) return
    const { clock } = this.deps.ring.peers
    this.isBehind = true
    const delayMs = Math.max(0, Math.ceil(this.writtenAt + WRITE_INTERVAL_MS - clock.now()))
    this.cancelWrite = clock.after(delayMs, () => {
      this.cancelWrite = undefined
      void this.check()
    })
  }

  /** Must be called about once per second. */
  tick(): void {
    const isDue = this.deps.ring.peers.clock.now() - this.checkedAt >= CHECK_INTERVAL_MS
    if (isDue && (this.isSet || this.isBehind)) void this.check()
  }

  /** Tests the mark with a request that starts after this call. Concurrent calls share one request. */
  check(): Promise<MarkState> {
    if (this.current === undefined) return this.start()
    return (this.next ??= this.current.then(() => {
      this.next = undefined
      return this.current ?? this.start()
    }))
  }

  /** The row stays, because the application may close its client as soon as the member has left. */
  async close(): Promise<void> {
    this.isClosed = true
    this.cancelWrite?.()
    await this.table?.close?.()
  }

  private start(): Promise<MarkState> {
    const { ring, deadlines } = this.deps
    this.checkedAt = ring.peers.clock.now()
    const isWrite = this.isBehind && this.cancelWrite === undefined
    return (this.current = new Promise((resolve) => {
      const finish = (state: MarkState): void => {
        this.current = undefined
        // The next check repeats the write, so a store that rejects it causes no busy loop.
        if (isWrite && state === 'failed') this.isBehind = true
        if (state === 'lost') this.deps.lost()
        resolve(state)
      }
      const wait = {
        endsAt: this.checkedAt + TIMEOUT_MS,
        position: 0,
        expire: () => finish('failed'),
      }
      deadlines.add(wait)
      this.request(isWrite).then(
        (apply) => deadlines.delete(wait) && finish(apply()),
        () => deadlines.delete(wait) && finish('failed'),
      )
    }))
  }

  /** Resolves with the function that applies the response, because a late response must have no effect. */
  private async request(isWrite: boolean): Promise<() => MarkState> {
    const { key, etag, deps } = this
    const { clock } = deps.ring.peers
    const table = this.open()
    if (!isWrite) return (await table.commit(key, etag)) ? () => 'intact' : this.explainConflict()
    this.isBehind = false
    this.writtenAt = clock.now()
    const row = { etag: String(++this.sent), data: '{}', wakeAt: clock.wallMs() + WAKE_OFFSET_MS }
    if (!(await table.commit(key, etag, row))) return this.explainConflict()
    return () => {
      this.etag = row.etag
      this.confirmed = this.sent
      if (!this.hasCleanedUp) this.deleteExpired().catch(() => {})
      return 'intact'
    }
  }

  /** A higher value stems from a write whose response was lost. */
  private async explainConflict(): Promise<() => MarkState> {
    const etag = (await this.open().load(this.key))?.etag
    // A load may return an outdated row from a replica.
    if (!(await this.open().commit(this.key, etag))) return () => 'failed'
    return () => {
      const isLost = Number(etag ?? 0) < this.confirmed
      this.etag = etag
      // A restore may still be filling the table, and would fail if its copy of the row met a second one.
      if (etag === undefined) this.key = this.newKey()
      if (isLost) this.confirmed = Number(etag ?? 0)
      this.written()
      return isLost ? 'lost' : 'intact'
    }
  }

  /** An idle host does not renew its mark, so the mark of a member stays however old it is. */
  private async deleteExpired(): Promise<void> {
    const { cluster, ring } = this.deps
    this.hasCleanedUp = true
    const until = ring.peers.clock.wallMs() + WAKE_OFFSET_MS - LIFETIME_MS
    const deleteIfOrphaned = async (key: string): Promise<void> => {
      const [instance, , ...type] = key.split('/')
      // The marks of other types may belong to another cluster.
      if (type.join('/') !== ring.name) return
      if (cluster.members.some((member) => member.instance === instance)) return
      const row = await this.open().load(key)
      await this.open().commit(key, row?.etag, null)
    }
    let cursor: string | undefined
    do {
      const page = await this.open().due(until, { cursor, limit: PAGE_SIZE })
      await Promise.all(page.keys.map(deleteIfOrphaned))
      cursor = page.cursor
    } while (cursor !== undefined)
  }

  private newKey(): string {
    const { peers, name } = this.deps.ring
    return `${peers.self.instance}/${randomId()}/${name}`
  }

  private open(): EntityTable {
    const { store, cluster, ring } = this.deps
    if (this.isClosed) throw new Error('the entity type has closed')
    return (this.table ??= store.open({ type: TOKEN_TYPE, beside: ring.name, cluster, ring }))
  }
}
