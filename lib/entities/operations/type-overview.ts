import type {
  AdapterStatus,
  Cluster,
  ClusterRing,
  ClusterStatus,
  GyreError,
  Trouble,
} from '../../index.js'
import { addOperations } from '../backups/index.js'
import type { EntityHost } from '../host/entity-host.js'
import { type Rankings, mergeRankings } from '../reports/entity-statistics.js'
import type { EntityFailure } from '../reports/failure-log.js'
import { collector } from './collector.js'

const FIGURES_TOPIC = 'entities.figures'
const NOTABLE_TOPIC = 'entities.notable'
/** The most failures of each kind that are listed, so that one kind cannot hide another. */
const MAX_FAILURES_PER_KIND = 10
/** How long a status is reused. A status covers all types, and each type is requested separately. */
const STATUS_REUSE_MS = 250
const CALLER_TIMEOUT_MS = 1_000
/** How long a member is not requested again after it has proved not to use the type. */
const RECHECK_MS = 30_000

/** The measurements and problems of an entity type on one member. They contain no keys. */
interface Figures extends Pick<AdapterStatus, 'gauges' | 'counters' | 'histograms' | 'labelled'> {
  /** The time of the measurements on the member's monotonic clock, in milliseconds. */
  readonly at: number
  readonly troubles: readonly Trouble[]
}

interface NotableKeys extends Rankings {
  readonly failing: readonly EntityFailure[]
}

const statuses = new WeakMap<Cluster, { readonly at: number; readonly status: ClusterStatus }>()

/** Returns whether the hosts' counts of work may lack keys, because slots are moving or are being loaded. */
export function lacksKeys(ring: ClusterRing, host: EntityHost): boolean {
  return host.definition.isHost && (host.wakes.isLoading || !ring.status.settled)
}

/** Lets the admin server collect the figures and notable keys of a type, until its ring closes. */
export function serveOverview(cluster: Cluster, ring: ClusterRing, host: EntityHost): void {
  const figures = collector(
    ring,
    FIGURES_TOPIC,
    () => ({ ...figuresOf(cluster, ring), ...(lacksKeys(ring, host) && { lacksKeys: true }) }),
    callerSurvey(cluster, ring),
  )
  const notable = collector(ring, NOTABLE_TOPIC, (): NotableKeys => {
    const failures = host.failures.list().filter(({ key }) => ring.owns(key))
    // Stacks would multiply the size of a response that the status page polls from every member.
    const failing = limitFailures(failures).map((one) =>
      Object.assign({}, one, { stack: undefined }),
    )
    return { ...host.statistics.rankings(host.now()), failing }
  })
  addOperations(cluster, ring, {
    figures,
    async notable() {
      const { members, silent } = await notable()
      const failing = limitFailures(members.flatMap((one) => one.failing))
      return { ...mergeRankings(members), failing, silent }
    },
  })
}

/**
 * Returns a function that requests the figures of the members outside the ring. Callers count the calls,
 * and a member with `host: false` does not announce the types that it uses.
 */
function callerSurvey(cluster: Cluster, { peers }: ClusterRing): () => Promise<Uint8Array[]> {
  const strangers = new Set<string>()
  let recheckAt = 0
  const request = async ({ id }: { readonly id: string }): Promise<Uint8Array[]> => {
    try {
      return [
        await peers.request(id, FIGURES_TOPIC, new Uint8Array(0), { timeoutMs: CALLER_TIMEOUT_MS }),
      ]
    } catch (error) {
      if ((error as GyreError).code === 'NO_HANDLER') strangers.add(id)
      return []
    }
  }
  return async () => {
    if (peers.clock.now() >= recheckAt) {
      strangers.clear()
      recheckAt = peers.clock.now() + RECHECK_MS
    }
    const skipped = new Set([cluster.id, ...strangers, ...peers.members.map(({ id }) => id)])
    return (
      await Promise.all(cluster.members.filter(({ id }) => !skipped.has(id)).map(request))
    ).flat()
  }
}

/** Reads the member's status rather than the host, because the store adds to the same report. */
function figuresOf(cluster: Cluster, { name, peers }: ClusterRing): Figures {
  const now = peers.clock.now()
  let latest = statuses.get(cluster)
  if (latest === undefined || now - latest.at >= STATUS_REUSE_MS) {
    statuses.set(cluster, (latest = { at: now, status: cluster.status() }))
  }
  const { adapters, troubles } = latest.status
  const reports = adapters as readonly AdapterStatus[]
  const report = reports.find((one) => one.adapter === 'entities' && one.name === name)
  const { gauges, counters, histograms, labelled, problems = [] } = report ?? {}
  const isOwn = ({ code, ring }: Trouble): boolean => {
    return ring === name && problems.some((problem) => problem.code === code)
  }
  return { at: latest.at, gauges, counters, histograms, labelled, troubles: troubles.filter(isOwn) }
}

/** Keeps the most frequent failures, and lists the failures of calls last. */
function limitFailures(failures: readonly EntityFailure[]): EntityFailure[] {
  const counts = new Map<string, number>()
  const isCall = ({ kind }: EntityFailure): number => Number(kind === 'call')
  return failures
    .toSorted((a, b) => isCall(a) - isCall(b) || b.count - a.count)
    .filter(({ kind }) => {
      const count = (counts.get(kind) ?? 0) + 1
      counts.set(kind, count)
      return count <= MAX_FAILURES_PER_KIND
    })
}
