import { type Entities, Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import type { SimulatedNode } from '../../../../sim/simulate/world/simulated-node.js'

export const METER_NODES = 3
/** Each result fills a page, so that a short run builds several levels of the index. */
const RESULT_LENGTH = 2_048
/** How long a method stays uncommitted after its nested call, so that faults hit that time. */
const LINGER_MS = 400

interface Env {
  readonly node: SimulatedNode
  meters?: Entities<Meter>
}

/** Every outcome is unique, so a method that has taken effect twice cannot go unnoticed. */
export class Meter extends Entity<Env> {
  state = { total: 0 }

  total(): number {
    return this.state.total
  }

  record(): string {
    return `${++this.state.total}`.padEnd(RESULT_LENGTH)
  }

  async bill(wallet: string): Promise<string> {
    const receipt = await this.env.meters?.get(wallet).record()
    await this.env.node.sleep(LINGER_MS)
    return String(receipt)
  }

  async decline(wallet: string): Promise<string> {
    const receipt = await this.bill(wallet)
    throw Object.assign(new Error(`${receipt.trim()} ${Math.random()}`), { code: 'DECLINED' })
  }

  open(): string {
    return `${(this.state.total = Math.random())}`
  }

  close(): string {
    this.destroy()
    return `${Math.random()}`
  }
}

/** Hosts the meters in each process. */
export class MeterService {
  /** The newest process of each node that has joined. */
  readonly processes: {
    readonly cluster: SimulatedNode['cluster']
    readonly meters: Entities<Meter>
  }[] = []
  private readonly store: 'database' | 'memory'
  private readonly seeds: () => SimulatedNode['endpoint'][]

  constructor(store: 'database' | 'memory', seeds: () => SimulatedNode['endpoint'][]) {
    this.store = store
    this.seeds = seeds
  }

  async serve(node: SimulatedNode): Promise<void> {
    const cluster = await node.join({ seeds: this.seeds() })
    cluster.on('fault', () => {})
    const store = this.store === 'memory' ? memoryStore() : node.store.entities
    const env: Env = { node }
    const options = { store, env, timeoutMs: 10_000, ring: { slots: 8 } }
    env.meters = entities(cluster, 'meters', Meter, options)
    this.processes[node.index] = { cluster, meters: env.meters }
  }
}
