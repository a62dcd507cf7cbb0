import type { Cluster } from '../../../../lib/cluster/index.js'
import type { GyreError } from '../../../../lib/base/error.js'
import {
  Entity,
  type RegisteredEntities,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import type { Replica } from '../../../../lib/entities/stores/replication/index.js'
import { replicaOf } from '../../plants/replica-of.js'
import type { SimulatedWorld } from '../../../../sim/simulate/world/simulated-world.js'

/** The two types share each host's memory, but plan their copies independently. */
export const TYPES = ['parcels', 'letters'] as const
export type TypeName = (typeof TYPES)[number]
const LEAVE_MS = 8_000
const SLOTS = 128

type Types = Record<TypeName, RegisteredEntities<Parcel>>

/** An entity whose only purpose is its size. */
export class Parcel extends Entity<Types> {
  override state: string = ''

  put(length: number): void {
    this.state += '.'.repeat(length)
  }

  post(length: number): void {
    this.send(this.env.letters, this.key).open('.'.repeat(length))
  }

  open(text: string): void {
    this.state += text
  }

  size(): number {
    return this.state.length
  }

  remove(): void {
    this.destroy()
  }
}

/** One process of the service. */
export interface Depot {
  readonly index: number
  readonly cluster: Cluster
  readonly limitBytes: number
  readonly types: Types
  /** The replica of each type, in the order of `TYPES`. A caller has none. */
  readonly replicas: readonly Replica[]
}

/** Starts the processes of a service, each on a new node, and collects the losses that they report. */
export class ParcelService {
  /** Each entry consists of a type and a slot. */
  readonly reportedLosses: Set<string> = new Set()
  private readonly world: SimulatedWorld
  private nodes = 0

  constructor(world: SimulatedWorld) {
    this.world = world
  }

  /** Without a limit, the process is a caller. The first process is the seed of all others. */
  async start(limitBytes: number = Infinity): Promise<Depot> {
    const { world } = this
    const index = this.nodes++
    const seeds = [world.node(0).endpoint]
    const cluster = await world.join(index, {
      seeds,
      maxMemoryBytes: limitBytes,
      leaveMs: LEAVE_MS,
    })
    const replicas: Replica[] = []
    const types = {} as Types
    cluster.on('fault', ({ code, ring, slots = [] }: GyreError) => {
      if (code === 'STATE_LOST')
        for (const slot of slots) this.reportedLosses.add(`${ring} ${slot}`)
    })
    for (const name of TYPES) {
      const store = memoryStore()
      const { open } = store
      store.open = (context) => {
        const table = open(context)
        replicas.push(replicaOf(table) as Replica)
        return table
      }
      const options = { store, env: types, ring: { slots: SLOTS }, host: limitBytes < Infinity }
      types[name] = world.node(index).run(() => entities(cluster, name, Parcel, options))
    }
    return { index, cluster, limitBytes, types, replicas }
  }
}
