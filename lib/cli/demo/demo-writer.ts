import { setTimeout as pause } from 'node:timers/promises'
import { type Entities, Entity, entities, memoryStore } from '../../entities/index.js'
import type { Cluster } from '../../index.js'

/** The number of entities to which every member writes in turn. */
const ENTITY_COUNT = 64
const WRITE_PAUSE_MS = 50

/** What one entity has recorded about the writes of one member. */
export interface StoredWrites {
  /** The number of distinct writes. */
  applied: number
  /** The number of times that a write was applied again. */
  duplicated: number
  /** The sequence number of the latest write. */
  latest: number
}

/** The contents of all entities, by key and then by the id of the writing member. */
export type WriteAudit = Record<string, Record<string, StoredWrites>>

/** Counts each member's writes. The method is not idempotent, so a repeated write is visible. */
class WriteCounter extends Entity {
  state: Record<string, StoredWrites> = {}

  write(member: string, sequence: number): void {
    const writes = (this.state[member] ??= { applied: 0, duplicated: 0, latest: 0 })
    writes[sequence > writes.latest ? 'applied' : 'duplicated']++
    writes.latest = Math.max(writes.latest, sequence)
  }

  read(): Record<string, StoredWrites> {
    return this.state
  }
}

/** Writes to entities continuously on behalf of one demo member, one write at a time. */
export class DemoWriter {
  private readonly counters: Entities<WriteCounter>
  private readonly memberId: string
  private isStopping = false
  private readonly finished: Promise<void>

  /** `onWrite` is called after each write, with whether the write was acknowledged. */
  constructor(cluster: Cluster, onWrite: (key: string, isAcknowledged: boolean) => void) {
    this.counters = entities(cluster, 'counters', WriteCounter, { store: memoryStore() })
    this.memberId = cluster.id
    cluster.on('closed', () => void this.stop())
    this.finished = this.writeUntilStopped(onWrite)
  }

  /** Resolves once the write in flight has finished. */
  stop(): Promise<void> {
    this.isStopping = true
    return this.finished
  }

  /** Reads all entities. */
  async audit(): Promise<WriteAudit> {
    const keys = Array.from({ length: ENTITY_COUNT }, (_, index) => keyAt(index))
    const read = async (key: string) => [key, await this.counters.get(key).read()] as const
    return Object.fromEntries(await Promise.all(keys.map(read)))
  }

  private async writeUntilStopped(
    onWrite: (key: string, isAcknowledged: boolean) => void,
  ): Promise<void> {
    for (let sequence = 1; !this.isStopping; sequence++) {
      const key = keyAt(sequence)
      const [{ status }] = await Promise.allSettled([
        this.counters.get(key).write(this.memberId, sequence),
      ])
      onWrite(key, status === 'fulfilled')
      await pause(WRITE_PAUSE_MS)
    }
  }
}

function keyAt(index: number): string {
  return `counter-${index % ENTITY_COUNT}`
}
