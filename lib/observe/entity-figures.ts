import { performance } from 'node:perf_hooks'
import { singleFlight } from '../base/single-flight.js'
import { runOperation } from '../entities/backups/index.js'
import type { AdapterStatus, Cluster, GyreError } from '../index.js'

/** How long a ring of other members is not requested again after it has proved to be no entity type. */
const RECHECK_MS = 60_000

/** Collects the figures of every entity type from all members, for `GET /entities`. */
export class EntityFigures {
  private readonly cluster: Cluster
  private readonly plainRings = new Set<string>()
  private recheckAt = 0

  constructor(cluster: Cluster) {
    this.cluster = cluster
  }

  /** Concurrent requests share their result. */
  readonly read: () => Promise<object[]> = singleFlight(() => this.collect())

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

  /** Returns the rings that may be entity types. Only the members of a ring know whether it is one. */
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
