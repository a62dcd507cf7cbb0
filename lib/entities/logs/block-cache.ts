import type { MemoryAccount, Reclaimable } from '../../base/load/memory-account.js'
import { type CallLog, firstUnindexedPage, indexOf } from '../records/stored-calls.js'
import type { StoredLogs } from '../records/stored-logs.js'
import type { Block, BlockAddress } from './call-index.js'

/** The memory of a block or of an entity, beside the items of the blocks. */
const OVERHEAD_BYTES = 300

/** The cached blocks of one entity. */
export interface EntityBlocks {
  /** The etag of the row whose blocks these are. */
  etag: string | undefined
  isIdle: boolean
  bytes: number
  /** The blocks by the id of their log, and by their number. */
  readonly logs: Map<string, Map<number, Block>>
}

/**
 * Caches the blocks of the indexes of call ids, so that a new id needs no load. A database that goes back
 * in time can give a page other contents, so the blocks are used only while this member has written every
 * later version of the entity's row.
 */
export class BlockCache implements Reclaimable {
  bytes = 0
  private readonly memory: MemoryAccount
  private readonly idleMs: number
  private readonly entities = new Map<string, EntityBlocks>()
  private expireAt = 0
  private isClosed = false

  constructor(memory: MemoryAccount, idleMs: number) {
    this.memory = memory
    this.idleMs = idleMs
  }

  /** Returns the blocks that belong to the row with this etag. */
  open(key: string, etag: string | undefined): EntityBlocks {
    let blocks = this.entities.get(key)
    if (blocks === undefined || blocks.etag !== etag) {
      this.drop(key)
      blocks = { etag, isIdle: false, bytes: 0, logs: new Map() }
      if (!this.isClosed) this.entities.set(key, blocks)
    }
    blocks.isIdle = false
    return blocks
  }

  /** Keeps blocks that have been loaded, and drops those that a search in `logs` would no longer read. */
  keep(
    key: string,
    blocks: EntityBlocks,
    loaded: readonly (readonly [BlockAddress, Block])[],
    logs: StoredLogs,
    calls: CallLog,
  ): void {
    if (this.entities.get(key) !== blocks) return
    for (const [address, block] of loaded) put(blocks, address, block)
    const firsts = new Map(indexOf(logs).map(({ id, start }) => [id, start]))
    firsts.set(calls.id, firstUnindexedPage(calls))
    let bytes = OVERHEAD_BYTES
    for (const [id, ofLog] of blocks.logs) {
      const first = firsts.get(id) ?? Infinity
      for (const [number, { byteLength }] of ofLog) {
        if (number < first) ofLog.delete(number)
        else bytes += OVERHEAD_BYTES + byteLength
      }
      if (ofLog.size === 0) blocks.logs.delete(id)
    }
    this.charge(blocks, bytes)
    this.memory.reclaim()
  }

  /** Adds a block that stems from the confirmed record, if the entity has cached blocks. */
  add(key: string, address: BlockAddress, block: Block): void {
    const blocks = this.entities.get(key)
    if (blocks === undefined || blocks.logs.get(address.log.id)?.has(address.number)) return
    put(blocks, address, block)
    this.charge(blocks, blocks.bytes + OVERHEAD_BYTES + block.byteLength)
    this.memory.reclaim()
  }

  /** Reports that this member has replaced the row `before` with the row `after`. */
  committed(key: string, before: string | undefined, after: string | undefined): void {
    const blocks = this.entities.get(key)
    if (blocks !== undefined && blocks.etag === before) blocks.etag = after
  }

  /** Must be called about once per second. */
  tick(now: number): void {
    if (now < this.expireAt) return
    this.expireAt = now + this.idleMs
    for (const [key, blocks] of this.entities) {
      if (blocks.isIdle) this.drop(key)
      blocks.isIdle = true
    }
  }

  shrink(): void {
    const { bytes } = this
    for (const key of this.entities.keys()) {
      this.drop(key)
      if (this.bytes < bytes) return
    }
  }

  close(): void {
    this.isClosed = true
    for (const key of this.entities.keys()) this.drop(key)
  }

  /** Must be called if a working copy is discarded, because its newest blocks may never be stored. */
  drop(key: string): void {
    const blocks = this.entities.get(key)
    if (blocks === undefined) return
    this.entities.delete(key)
    this.charge(blocks, 0)
  }

  private charge(blocks: EntityBlocks, bytes: number): void {
    const added = bytes - blocks.bytes
    blocks.bytes = bytes
    this.bytes += added
    this.memory.chargeCache(added)
    if (this.bytes > 0) this.memory.caches.add(this)
    else this.memory.caches.delete(this)
  }
}

function put({ logs }: EntityBlocks, { log, number }: BlockAddress, block: Block): void {
  logs.set(log.id, (logs.get(log.id) ?? new Map()).set(number, block))
}
