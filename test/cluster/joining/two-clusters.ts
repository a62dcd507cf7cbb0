import { Rng } from '../../../lib/base/rng.js'
import type { Cluster, ClusterOptions } from '../../../lib/cluster/index.js'
import type { GyreError } from '../../../lib/base/error.js'
import type { simulate } from '../../../sim/index.js'

export type World = Parameters<Parameters<typeof simulate>[1]>[0]

/** A deployment whose pods find each other through a list that can be stale, as with DNS. */
export class Deployment {
  /** The nodes that the discovery source lists. */
  listed: number[]
  /** The current pod of each ordinal. */
  readonly pods: { readonly cluster: Cluster; readonly node: number }[] = []
  readonly faults: GyreError[] = []
  /** Each id and node that has been in use, as `id@node`. */
  readonly placements = new Set<string>()
  private readonly world: World
  private readonly prefix: string

  constructor(world: World, prefix: string, nodes: readonly number[]) {
    this.world = world
    this.prefix = prefix
    this.listed = [...nodes]
  }

  idOf(ordinal: number): string {
    return `${this.prefix}-${ordinal}`
  }

  async start(ordinal: number, node: number, options: ClusterOptions = {}): Promise<Cluster> {
    const { world } = this
    const find = async () => {
      return { endpoints: this.listed.map((index) => world.node(index).endpoint), failures: [] }
    }
    const id = this.idOf(ordinal)
    this.placements.add(`${id}@${node}`)
    const cluster = await world.join(node, { id, seeds: [{ find }], ...options })
    cluster.on('fault', (error) => void this.faults.push(error as GyreError))
    this.pods[ordinal] = { cluster, node }
    return cluster
  }

  async startAll(): Promise<this> {
    await Promise.all(this.listed.map((node, ordinal) => this.start(ordinal, node)))
    return this
  }

  count(code: string): number {
    return this.faults.filter((fault) => fault.code === code).length
  }

  /** The number of live members that each pod sees, or 0 if the pod has shut down. */
  get sizes(): number[] {
    return this.pods.map(({ cluster }) => (cluster.closed ? 0 : cluster.members.length))
  }
}

const range = (from: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => from + at)

export const NODES = 10

/**
 * Restarts random pods of two deployments. Each pod takes the address that was released last, which
 * the other deployment may list for up to 30 s more.
 */
export async function exchangeAddresses(world: World, seed: number, hasEqualIds: boolean) {
  const rng = new Rng(seed, 113)
  const sides = [0, 4].map((first, side) => {
    const prefix = hasEqualIds ? 'api' : `side${side}`
    return new Deployment(world, prefix, range(first, 2 + rng.below(3)))
  })
  const free = range(0, NODES).filter((node) => !sides.some(({ listed }) => listed.includes(node)))
  // Clusters that start in the same second have equal hashes if they have equal ids.
  if (rng.below(2) === 0) await sides[0].startAll().then(() => world.sleep(7_000))
  await Promise.all(sides.filter(({ pods }) => pods.length === 0).map((side) => side.startAll()))
  await world.sleep(31_000)
  let exchanges = 0
  for (let step = 0; step < 6; step++) {
    const [side, other] = step % 2 === 0 ? sides : sides.toReversed()
    const ordinal = rng.below(side.pods.length)
    const old = side.pods[ordinal]
    const stop = rng.below(3)
    if (stop === 0) await old.cluster.leave()
    if (stop === 1) world.crash(old.node)
    else world.kill(old.node)
    // Clusters that have had the same id at the same address look like the sides of a partition.
    const isAllowed = (one: number): boolean =>
      !other.placements.has(`${side.idOf(ordinal)}@${one}`)
    const node = free.findLast(isAllowed) as number
    free.splice(free.indexOf(node), 1)
    free.push(old.node)
    exchanges += Number(other.listed.includes(node))
    side.listed.push(node)
    const unlist = (): void => void side.listed.splice(side.listed.indexOf(old.node), 1)
    void world.sleep(rng.below(30_000)).then(unlist)
    await side.start(ordinal, node)
    await world.sleep([0, 500, 12_000][rng.below(3)])
  }
  await world.sleep(50_000)
  return { sides, exchanges }
}
