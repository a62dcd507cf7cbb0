import type { EntityRow, EntityStore, KeyPage } from '../../../../lib/entities/index.js'
import {
  BatchedTable,
  type Change,
  type RowServer,
  resolveTimeout,
} from '../../../../lib/databases/batching/index.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'

const ROUND_TRIP_MS = 2

type Rows = Map<string, EntityRow>

function apply(rows: Rows, { action, key, expected, row }: Change): boolean {
  if ((rows.get(key)?.etag ?? '') !== expected) return false
  if (action === 'write') rows.set(key, row)
  else if (action === 'delete') rows.delete(key)
  return true
}

/**
 * A database server with a fixed throughput. It executes batches in the order of their arrival, and
 * finishes a batch even if its sender has given up or has died.
 */
export class LimitedDatabase {
  private readonly world: SimulatedWorld
  private readonly costMs: { readonly load: number; readonly commit: number }
  private readonly tables = new Map<string, Rows>()
  private busyUntil = 0

  /** `costMs` is the time that the server needs for each row. */
  constructor(world: SimulatedWorld, costMs: { readonly load: number; readonly commit: number }) {
    this.world = world
    this.costMs = costMs
  }

  /** Returns a store that batches its requests, as the PostgreSQL and Redis stores do. */
  storeOf(node: SimulatedNode): EntityStore {
    return {
      shared: true,
      open: ({ type }) => new BatchedTable(this.serverOf(node, type), resolveTimeout()),
    }
  }

  private serverOf(node: SimulatedNode, type: string): RowServer {
    const { costMs } = this
    const rows: Rows = this.tables.getOrInsertComputed(type, () => new Map())
    const list = (matches: (row: EntityRow) => boolean): Promise<KeyPage> => {
      return this.execute(node, 0, () => ({
        keys: [...rows].flatMap(([key, row]) => (matches(row) ? key : [])),
      }))
    }
    return {
      load: (keys) =>
        this.execute(node, keys.length * costMs.load, () => keys.map((key) => rows.get(key))),
      commit: (changes) =>
        this.execute(node, changes.length * costMs.commit, () =>
          changes.map((change) => apply(rows, change)),
        ),
      due: (now, { from = -Infinity }) =>
        list(({ wakeAt = Infinity }) => wakeAt >= from && wakeAt <= now),
      keys: () => list(() => true),
    }
  }

  private async execute<T>(node: SimulatedNode, costMs: number, work: () => T): Promise<T> {
    const { world } = this
    if (costMs > 0) this.busyUntil = Math.max(this.busyUntil, world.now) + costMs
    const endsAt = costMs > 0 ? this.busyUntil : world.now
    let result!: T
    world.at(endsAt, () => void (result = work()))
    await node.sleep(endsAt - world.now + ROUND_TRIP_MS)
    return result
  }
}
