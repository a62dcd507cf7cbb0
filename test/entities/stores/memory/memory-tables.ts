import type { EntityTable } from '../../../../lib/entities/index.js'
import { memoryStore, type MemoryStoreOptions } from '../../../../lib/entities/index.js'
import type {
  AdapterStatus,
  Cluster,
  ClusterOptions,
  ClusterRing,
  ClusterRingOptions,
  GyreError,
  LinkEnd,
} from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import type { World } from '../../members.js'

/** One simulated process with a table of the memory store. */
export interface Host {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly table: EntityTable
}

export interface TablesOptions extends MemoryStoreOptions {
  readonly nodes: number
  /** The number of nodes that start at the beginning. The default is all of them. */
  readonly started?: number
  readonly ring?: ClusterRingOptions
  readonly seed?: number
  readonly checks?: boolean
}

/** A simulated cluster whose members have opened the same table. */
export class Tables {
  readonly world: World
  readonly hosts: Host[] = []
  readonly faults: GyreError[] = []
  readonly logs: string[] = []
  private readonly options: TablesOptions

  constructor(world: World, options: TablesOptions) {
    this.world = world
    this.options = options
  }

  async start(index: number, options: ClusterOptions = {}): Promise<Host> {
    const log = (_fields: unknown, message: string): void => void this.logs.push(message)
    const logger = { debug: () => {}, info: log, warn: log, error: log }
    const cluster = await this.world.join(index, { logger, ...options })
    cluster.on('fault', (error) => void this.faults.push(error))
    return this.open(index, cluster)
  }

  open(index: number, cluster: Cluster): Host {
    const { backups, minMembers, lossAfterMs, quorumWaitMs } = this.options
    return (this.hosts[index] = this.world.node(index).run(() => {
      const ring = cluster.ring('carts', { slots: 16, ...this.options.ring })
      const store = memoryStore({ backups, minMembers, lossAfterMs, quorumWaitMs })
      return { cluster, ring, table: store.open({ type: 'carts', cluster, ring }) }
    }))
  }

  get running(): Host[] {
    return this.hosts.filter(({ ring }, index) => this.world.node(index).up && !ring.closed)
  }

  get losses(): GyreError[] {
    return this.faults.filter(({ code }) => code === 'STATE_LOST')
  }

  /** Runs `work` in the process of a node. */
  on<T>(index: number, work: (table: EntityTable) => Promise<T>): Promise<T> {
    return this.world.node(index).run(() => work(this.hosts[index].table))
  }

  status({ cluster }: Host): AdapterStatus {
    return cluster.status().adapters?.[0] as AdapterStatus
  }

  /** Waits until every member is ready, and every slot is served and has its backups. */
  async settled(): Promise<void> {
    await this.world.sleep(1_000)
    await this.world.until(() => {
      return this.running.every((host) => {
        const { slotsWithoutBackup, slotsWaiting } = this.status(host).gauges ?? {}
        return slotsWithoutBackup + slotsWaiting === 0 && host.cluster.readiness().ready
      })
    }, 60_000)
  }

  /** Creates the keys `k0`, `k1` and so on, with the etag `1`. */
  async fill(index: number, count: number, data = 'data'): Promise<void> {
    const create = (table: EntityTable, key: string) => {
      return table.commit(key, undefined, { etag: '1', data })
    }
    await this.on(index, (table) => Promise.all(keysUpTo(count).map((key) => create(table, key))))
  }

  /** Loads the keys of `fill`, and counts each etag or error code. */
  async survey(index: number, count: number): Promise<Record<string, number>> {
    const counts: Record<string, number> = {}
    const read = async (table: EntityTable, key: string): Promise<void> => {
      const found = await table.load(key).then(
        (row) => row?.etag ?? 'missing',
        (error: GyreError) => error.code,
      )
      counts[found] = (counts[found] ?? 0) + 1
    }
    await this.on(index, (table) => Promise.all(keysUpTo(count).map((key) => read(table, key))))
    return counts
  }
}

/** Makes a member's new links end without delivering anything. Returns a function that restores them. */
export function endLinks(
  { ring: { peers } }: Host,
  reason: LinkEnd['reason'],
  opened?: () => void,
): () => void {
  const { openLink } = peers
  peers.openLink = (id, _topic, listener) => {
    opened?.()
    return openLink.call(peers, id, 'unknown', {
      receive() {},
      closed: (end) => listener.closed({ ...end, reason }),
    })
  }
  return () => void (peers.openLink = openLink)
}

export function keysUpTo(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `k${index}`)
}

export async function withTables(
  options: TablesOptions,
  body: (tables: Tables, world: World) => Promise<void>,
): Promise<void> {
  const { nodes, started = nodes, seed = 1, checks } = options
  await simulate({ nodes, seed, checks }, async (world) => {
    const tables = new Tables(world, options)
    for (let index = 0; index < started; index++) await tables.start(index)
    await world.sleep(2_000)
    await body(tables, world)
  })
}
