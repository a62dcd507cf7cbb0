import { performance } from 'node:perf_hooks'
import { runOperation } from '../entities/backups/index.js'
import type { AdapterStatus, Cluster, GyreError } from '../index.js'

/** How long a ring of other members is not requested again after it has proved to be no entity type. */
const RECHECK_MS = 60_000

/** Collects the figures of every entity type from all members, for `GET /entities`. */
export class EntityFigures {
  private readonly cluster: Cluster
  private readonly plainRings = new Set<string>()
  private recheckAt = 0
  private pending: Promise<object[]> | undefined

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** Concurrent requests share their result. */
  read(): Promise<object[]> {
    return (this.pending ??= this.collect().finally(() => (this.pending = undefined)))
  }

  private async collect(): Promise<object[]> {
    const all = this.candidates().map(async (type) => {
      try {
        return [{ type, ...(await runOperation(this.cluster, type, 'figures', {})) }]
      } catch (error) {
        const { code, message } = error as GyreError
        if (code !== 'BAD_OPTION') return [{ type, members: [], silent: [], error: message }]
        this.plainRings.add(type)
        return []
      }
    })
    return (await Promise.all(all)).flat()
  }

  /** Only its members know whether a ring that this member does not use is an entity type. */
  private candidates(): string[] {
    const { cluster, plainRings } = this
    if (performance.now() >= this.recheckAt) {
      plainRings.clear()
      this.recheckAt = performance.now() + RECHECK_MS
    }
    const names = new Set(cluster.members.flatMap(({ rings }) => rings.map(({ name }) => name)))
    for (const name of [...plainRings, ...cluster.self.rings.map((ring) => ring.name)]) {
      names.delete(name)
    }
    for (const { adapter, name } of cluster.status().adapters as readonly AdapterStatus[]) {
      if (adapter === 'entities') names.add(name)
    }
    return [...names].toSorted()
  }
}
