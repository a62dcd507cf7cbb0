import type { AdapterStatus, Cluster } from '../../lib/cluster/index.js'
import type { JournalProcess, JournalService } from './journal-service.js'

/** The time in which the members connect to a new process, and in which they confirm its exit. */
const WATCH_MS = 1_500

/**
 * Acts as the operator, who confirms that a process will not return. The operator intervenes only
 * where the documentation says that the store waits, so every other wait fails the progress check.
 */
export class Operator {
  private readonly service: JournalService

  constructor(service: JournalService) {
    this.service = service
  }

  /** Forgets the members that ended unobserved, if the store needs them and its status names them. */
  intervene(): void {
    const { serving, processes, views } = this.service
    if (!views.dependsOnEnded) return
    const unobserved = processes.filter((one) => this.hasEndedUnobserved(one))
    const ids = new Set(unobserved.map(({ cluster }) => cluster.id))
    // A leaving member no longer serves, but it still holds copies and must not be forgotten.
    for (const { cluster } of processes.filter((one) => one.isRunning())) ids.delete(cluster.id)
    for (const { node, cluster } of serving) {
      const named = [...ids].filter((id) => isAwaited(cluster, id))
      for (const id of named.filter(
        (one) => (cluster.member(one)?.state ?? 'faulty') === 'faulty',
      )) {
        node.run(() => cluster.forget(id))
      }
    }
  }

  /** Returns whether no running process can have seen the connections of a process close. */
  private hasEndedUnobserved({ startedAtMs, endedAtMs, hasVanished }: JournalProcess): boolean {
    const { processes, disturbances } = this.service
    if (endedAtMs === undefined) return false
    const isWitness = (one: JournalProcess): boolean => {
      return one.isRunning() && Math.max(startedAtMs, one.startedAtMs) + WATCH_MS < endedAtMs
    }
    const isHidden = disturbances.losesPackets(endedAtMs - 2 * WATCH_MS, endedAtMs + WATCH_MS)
    return hasVanished || isHidden || !processes.some(isWitness)
  }
}

function isAwaited(cluster: Cluster, id: string): boolean {
  const reports = cluster.status().adapters as readonly AdapterStatus[]
  return reports.some(({ problems = [] }) => {
    return problems.some(
      ({ code, message }) => code === 'SLOTS_WAITING' && message.includes(`"${id}"`),
    )
  })
}
