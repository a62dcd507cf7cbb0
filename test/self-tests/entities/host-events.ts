import { others } from '../../../sim/plans/plan.js'
import type { SimulatedNode } from '../../../sim/simulate/world/simulated-node.js'
import type { SimulatedWorld } from '../../../sim/simulate/world/simulated-world.js'
import { oneOf } from './workload.js'

export const RECOVERY_MS = 120_000
/** The members of a graceful stop receive their signals within this time. */
const MAX_STOP_DELAY_MS = 300

export type HostEvent = 'kill' | 'pause' | 'partition' | 'deploy' | 'full restart' | 'full stop'
export type StoreKind = 'database' | 'memory'

export function inRandomOrder<T>(items: readonly T[]): T[] {
  const order: T[] = []
  for (const item of items) order.splice(Math.floor((order.length + 1) * Math.random()), 0, item)
  return order
}

/** Disturbs the hosts of a service with one event at a time, so that no store may lose data. */
export class HostEvents<Process extends { readonly cluster: SimulatedNode['cluster'] }> {
  private readonly world: SimulatedWorld
  private readonly hosts: readonly number[]
  private readonly store: StoreKind
  private readonly processes: readonly Process[]

  /** `processes` contains the newest process of each node that has joined. */
  constructor(
    world: SimulatedWorld,
    hosts: readonly number[],
    store: StoreKind,
    processes: readonly Process[],
  ) {
    this.world = world
    this.hosts = hosts
    this.store = store
    this.processes = processes
  }

  async playAll(events: readonly HostEvent[]): Promise<void> {
    for (const event of events) {
      await this.world.sleep(1_000 + 4_000 * Math.random())
      await this.play(event)
      await this.recovered()
    }
  }

  async recovered(): Promise<void> {
    const { world } = this
    const isReady = (index: number): boolean => {
      const cluster = this.processAt(index)?.cluster
      return cluster?.members.length === world.nodes && cluster.readiness().ready
    }
    await world.until(() => others(world.nodes, []).every(isReady), RECOVERY_MS)
    // The memory store survives a second fault only once it has restored its copies.
    if (this.store === 'memory') await world.sleep(5_000)
  }

  /** Returns undefined if the node has no process that has joined. */
  processAt(index: number): Process | undefined {
    const [node, process] = [this.world.node(index), this.processes[index]]
    return node.up && node.cluster === process?.cluster ? process : undefined
  }

  async play(event: HostEvent): Promise<void> {
    const { world, hosts } = this
    const victim = oneOf(hosts)
    if (event === 'deploy') {
      for (const index of hosts) {
        await world.node(index).run(() => world.node(index).cluster?.leave())
        world.start(index)
        await this.recovered()
      }
    } else if (event === 'full stop') {
      const stop = async (index: number): Promise<void> => {
        await world.sleep(MAX_STOP_DELAY_MS * Math.random())
        await world.node(index).run(() => world.node(index).cluster?.leave())
        world.kill(index)
      }
      await Promise.all(hosts.map(stop))
      for (const index of hosts) world.start(index)
    } else if (event === 'partition') {
      const heal = world.partition([[victim], others(world.nodes, [victim])])
      await world.sleep(20_000 * Math.random())
      heal()
    } else if (event === 'pause') {
      const forMs = Math.ceil(20_000 * Math.random())
      world.stall(victim, forMs)
      await world.sleep(forMs)
    } else {
      const victims = event === 'kill' ? [victim] : hosts
      for (const index of victims) world.kill(index)
      await world.sleep(8_000 * Math.random())
      for (const index of victims) world.start(index)
    }
  }
}
