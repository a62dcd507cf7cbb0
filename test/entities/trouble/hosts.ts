import type { Entities, Entity } from '../../../lib/entities/index.js'
import type { Cluster } from '../../../lib/index.js'
import { type SimulatedNode, type SimulatedWorld, simulate } from '../../../sim/index.js'
import { never, sleep } from '../members.js'

/** The time after which a supervisor restarts a process. */
const RESTART_MS = 2_000

interface Host<E extends Entity<any>> {
  readonly node: SimulatedNode
  readonly cluster: Cluster
  readonly type: Entities<E>
}

interface HostOptions<E extends Entity<any>> {
  readonly nodes?: number
  readonly seed?: number
  open(cluster: Cluster, node: SimulatedNode): Entities<E>
}

/** Supervised processes that host one entity type, as their operator sees them. */
export class Hosts<E extends Entity<any>> {
  world!: SimulatedWorld
  /** The running processes by the index of their node, oldest first. */
  readonly running = new Map<number, Host<E>>()

  /** Runs a function in the oldest process. */
  ask<T>(request: (host: Host<E>) => T): T {
    const [host] = this.running.values()
    return host.node.run(() => request(host))
  }

  /** Ends a process, which is restarted soon. Code in that process can await the result. */
  exit(index: number): Promise<never> {
    const { world } = this
    this.running.delete(index)
    world.at(world.now + RESTART_MS, () => world.start(index))
    world.kill(index)
    return never()
  }

  async leave(index: number): Promise<void> {
    const { node, cluster } = this.running.get(index)!
    this.running.delete(index)
    await node.run(() => cluster.leave())
    this.world.kill(index)
  }

  ownerOf(key: string): number {
    return [...this.running.values()].find(({ type }) => type.ring.owns(key))!.node.index
  }

  /** Returns the codes of the problems in the status of each member. */
  problems(): string[][] {
    return [...this.running.values()].map(({ node, cluster }) => {
      return node.run(() => cluster.status().troubles.map(({ code }) => code))
    })
  }

  failingKeys(): Promise<string[]> {
    return this.ask(async ({ type }) => {
      const keys: string[] = []
      for await (const key of type.keys({ failing: true })) keys.push(key)
      return keys
    })
  }
}

export function withHosts<E extends Entity<any>>(
  hosts: Hosts<E>,
  { nodes = 3, seed = 1, open }: HostOptions<E>,
  body: () => Promise<void>,
): Promise<void> {
  const program = async (node: SimulatedNode): Promise<void> => {
    const cluster = await node.join()
    cluster.on('fault', () => {})
    hosts.running.set(node.index, { node, cluster, type: open(cluster, node) })
  }
  return simulate({ nodes, seed, program, checks: false, limitMs: 7_200_000 }, async (world) => {
    hosts.world = world
    await sleep(5_000)
    await body()
  })
}

/** Polls in virtual time, and resolves with whether the condition has become true. */
export async function within(ms: number, holds: () => boolean, everyMs = 250): Promise<boolean> {
  for (let leftMs = ms; leftMs > 0 && !holds(); leftMs -= everyMs) await sleep(everyMs)
  return holds()
}
