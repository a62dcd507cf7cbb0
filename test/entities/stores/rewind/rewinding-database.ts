import type { EntityRow, EntityStore } from '../../../../lib/entities/index.js'
import { simulatedEntityStore } from '../../../../sim/simulate/processes/simulated-entity-store.js'
import { type World, sleep } from '../../members.js'

type Rows = Map<string, EntityRow>

/** A simulated database that can return to any earlier moment. */
export class RewindingDatabase {
  /** The rows, by type and key. */
  readonly tables = new Map<string, Rows>()
  /** The longest time that a request or a response takes to arrive. */
  maxLatencyMs = 1
  private readonly world: World
  private readonly journal: { at: number; rows: Rows; key: string; before?: EntityRow }[] = []
  private downUntil = 0

  constructor(world: World) {
    this.world = world
  }

  /** Returns a client. Only a `shared` store lets its host detect a loss. */
  connect(shared: boolean): EntityStore {
    const store = simulatedEntityStore(this.tables, (operation) => this.call(operation))
    const open: EntityStore['open'] = (context) => {
      const table = store.open(context)
      const rows = this.tables.get(context.type) as Rows
      const commit: typeof table.commit = (key, etag, row) => {
        return this.call(() => {
          const before = rows.get(key)
          if (before?.etag !== etag) return false
          if (row === undefined) return true
          this.journal.push({ at: this.world.now, rows, key, before })
          put(rows, key, row)
          return true
        })
      }
      return { ...table, commit }
    }
    return { shared, open }
  }

  /** The number of writes that the database contains. */
  get writes(): number {
    return this.journal.length
  }

  dataOf(type: string): [key: string, data: string][] {
    return Array.from(this.tables.get(type) ?? [], ([key, { data }]) => [key, data])
  }

  /** Undoes the writes after `time`. For `outageMs`, requests fail and responses are lost. */
  rewind(time: number, outageMs: number = 0): void {
    while ((this.journal.at(-1)?.at ?? -Infinity) > time) {
      const { rows, key, before } = this.journal.pop() as RewindingDatabase['journal'][number]
      put(rows, key, before)
    }
    this.downUntil = this.world.now + outageMs
  }

  private async call<T>(operation: () => T): Promise<T> {
    await this.transmit()
    const result = operation()
    await this.transmit()
    return result
  }

  private async transmit(): Promise<void> {
    await sleep(Math.ceil(Math.random() * this.maxLatencyMs))
    if (this.world.now < this.downUntil) throw new Error('the database is failing over')
  }
}

function put(rows: Rows, key: string, row: EntityRow | null | undefined): void {
  if (row) rows.set(key, row)
  else rows.delete(key)
}
