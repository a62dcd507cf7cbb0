import {
  type RegisteredEntities,
  type Entity,
  type EntityOptions,
  type EntityRow,
  type EntityStore,
  type EntityTable,
  entities,
} from '../../lib/entities/index.js'
import type { Cluster, GyreError } from '../../lib/index.js'
import { simulate } from '../../sim/index.js'

export type World = Parameters<Parameters<typeof simulate>[1]>[0]

/** Replaces a method of a table. `real` calls the simulated database. */
export type Interceptors = {
  [K in 'load' | 'commit' | 'due']?: (
    real: () => ReturnType<EntityTable[K]>,
    ...args: Parameters<EntityTable[K]>
  ) => ReturnType<EntityTable[K]>
}

/** A simulated cluster whose entities are stored in the simulated database. */
export class Members {
  readonly world: World
  readonly clusters: Cluster[]
  readonly faults: GyreError[] = []
  /** Applies to the tables of all members. Tests can change it at any time. */
  intercept: Interceptors = {}
  /** The number of commits that were asked to change a row, except for the cluster's claim. */
  writes = 0

  constructor(world: World, clusters: readonly Cluster[]) {
    this.world = world
    this.clusters = [...clusters]
    for (const one of clusters)
      one.on('fault', (error) => void this.faults.push(error as GyreError))
  }

  /** Registers a type on one member. */
  openOn<E extends Entity<any>>(
    index: number,
    name: string,
    Class: new () => E,
    options: EntityOptions<any> = {},
  ): RegisteredEntities<E> {
    const all = { store: this.storeOf(index), ring: { slots: 16 }, ...options }
    return this.world.node(index).run(() => entities(this.clusters[index], name, Class, all))
  }

  /** Registers a type on all members. `this.env[name]` is then the member's own handle. */
  async open<E extends Entity<any>>(
    name: string,
    Class: new () => E,
    options: EntityOptions<any> = {},
  ): Promise<RegisteredEntities<E>[]> {
    const all = this.clusters.map((_, index) => {
      const env = (this.envs[index] ??= { id: index })
      return (env[name] = this.openOn(index, name, Class, { env, ...options }))
    })
    await Promise.all(all.map(({ ring }) => ring.settled()))
    return all
  }

  /** Reads a row directly from the database. */
  row(type: string, key: string): Promise<EntityRow | undefined> {
    return this.table(type).load(key)
  }

  /** Replaces a row directly in the database. */
  async put(type: string, key: string, data: string, wakeAt?: number): Promise<void> {
    const etag = (await this.row(type, key))?.etag
    await this.table(type).commit(key, etag, { etag: crypto.randomUUID(), data, wakeAt })
  }

  private readonly envs: Record<string, unknown>[] = []

  private table(type: string): EntityTable {
    const index = this.clusters.findIndex((_, i) => this.world.node(i).up)
    return this.world.node(index).store.entities.open({ type } as never)
  }

  storeOf(index: number): EntityStore {
    return {
      open: (context) => {
        const table = this.world.node(index).store.entities.open(context)
        const through = (name: keyof Interceptors) => {
          return (...args: unknown[]) => {
            if (name === 'commit' && args[2] !== undefined && args[0] !== 'gyre:cluster')
              this.writes++
            const real = () => (table[name] as any)(...args)
            return (this.intercept[name] as any)?.(real, ...args) ?? real()
          }
        }
        return { ...table, load: through('load'), commit: through('commit'), due: through('due') }
      },
    }
  }
}

export async function withMembers(
  nodes: number,
  body: (members: Members, world: World) => Promise<void>,
  seed = 1,
): Promise<void> {
  await simulate({ nodes, seed }, async (world) => {
    await body(new Members(world, await world.joinAll()), world)
  })
}

/** Returns a key that this member owns. */
export function keyOn({ ring }: Pick<RegisteredEntities<any>, 'ring'>, prefix = 'k'): string {
  // `ring.owns` would be false for every key after a pause of the process.
  const { owned } = ring
  if (owned.length === 0) throw new Error('the member owns no slot')
  for (let i = 0; ; i++) if (owned.includes(ring.slotOf(`${prefix}${i}`))) return `${prefix}${i}`
}

export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, ms))
export const never = <T>(): Promise<T> => new Promise(() => {})

/** Resolves with the error of a promise, or with undefined if the promise is fulfilled. */
export const errorOf = (promise: Promise<unknown>): Promise<any> => {
  return promise.then(
    () => undefined,
    (error) => error,
  )
}
