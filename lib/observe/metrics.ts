import { performance } from 'node:perf_hooks'
import { Registry, type Metric } from 'prom-client'
import { badOption } from '../base/error.js'
import { attached } from '../base/package-copies.js'
import type {
  AdapterStatus,
  Cluster,
  ClusterStats,
  ClusterStatus,
  HistogramView,
  NetworkFault,
  RingShare,
  RingStatus,
} from '../index.js'
import { ADAPTER_METRICS } from './adapter-metrics.js'

/** One sample of a metric, in the format that prom-client uses. */
export interface Sample {
  readonly value: number
  readonly labels: Readonly<Record<string, string | number>>
  /** For histograms, the full series name, which ends in `_bucket`, `_sum` or `_count`. */
  readonly metricName?: string
}

/** A metric's name, type and help text, with a function that reads its current samples. */
export interface Family {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  samples(cluster: Cluster): Sample[]
}

/** The `ClusterStats` counters that are exported, each with its metric name and help text. */
const COUNTS: readonly (readonly [keyof ClusterStats, name: string, help: string])[] = [
  ['datagramsSent', 'datagrams_sent', 'Datagrams sent by this member.'],
  ['datagramsReceived', 'datagrams_received', 'Datagrams received by this member.'],
  ['bytesSent', 'sent_bytes', 'Total size of the datagrams sent by this member, in bytes.'],
  [
    'bytesReceived',
    'received_bytes',
    'Total size of the datagrams received by this member, in bytes.',
  ],
  ['probes', 'probes', 'Failure-detection probes sent to other members.'],
  ['probesFailed', 'probes_failed', 'Failure-detection probes that received no response.'],
  [
    'probesRelayed',
    'probes_relayed',
    'Probes that succeeded only when relayed through another member or sent over TCP.',
  ],
  [
    'accusations',
    'accusations',
    'Number of times this member raised or confirmed a suspicion about another member.',
  ],
  [
    'refutations',
    'refutations',
    'Number of times this member refuted a suspicion that it had failed.',
  ],
  ['verdicts', 'verdicts', 'Number of times this member declared another member faulty.'],
  [
    'lateTicks',
    'late_ticks',
    'Number of times a protocol timer fired late because the event loop was delayed.',
  ],
  ['droppedMalformed', 'dropped_malformed', 'Datagrams dropped because they could not be decoded.'],
  [
    'droppedKey',
    'dropped_key',
    'Datagrams and connections dropped because no installed key could decrypt them.',
  ],
  ['droppedReplay', 'dropped_replay', 'Datagrams dropped by replay protection.'],
  [
    'droppedDamaged',
    'dropped_damaged',
    'Datagrams dropped because they were corrupted or modified in transit.',
  ],
  ['sendsDropped', 'sends_dropped', 'Outgoing datagrams dropped because the send queue was full.'],
  [
    'streamsUnopened',
    'streams_unopened',
    'Connections that could not be opened because the process ran out of file descriptors.',
  ],
  ['messagesSent', 'messages_sent', 'Messages sent to individual members.'],
  ['messagesReceived', 'messages_received', 'Messages delivered to handlers.'],
  ['callsFailed', 'calls_failed', 'Requests to members that failed, including errors of handlers.'],
]
const FAULTS: Readonly<Record<NetworkFault['code'], true>> = {
  ADDRESS_LOST: true,
  ADDRESS_SHARED: true,
  CLOCK_SKEW: true,
  NOT_REACHED: true,
  NO_DATAGRAMS: true,
  NO_STREAMS: true,
}
const STATES = ['alive', 'suspect', 'faulty', 'left'] as const
/**
 * Maximum number of members that get their own time series. The limit is needed because half of a
 * large cluster may appear to be down during a partition.
 */
const MAX_NAMED_MEMBERS = 16

const one = (value: number): Sample[] => [{ value, labels: {} }]

/** Caches each cluster's status for the current turn of the event loop. */
const statuses = new WeakMap<Cluster, ClusterStatus>()

/**
 * Returns the cluster's status. It is computed once per scrape and shared by all metrics, because
 * computing it takes several milliseconds for large rings.
 */
function statusOf(cluster: Cluster): ClusterStatus {
  const known = statuses.get(cluster)
  if (known !== undefined) return known
  const status = cluster.status()
  statuses.set(cluster, status)
  queueMicrotask(() => statuses.delete(cluster))
  return status
}

/** State that is carried over from one scrape to the next. */
interface ScrapeHistory {
  /** Ids of the members that have been reported as down. */
  readonly down: Set<string>
  /**
   * Whether all other known members have left gracefully. The value is retained between scrapes,
   * because the member list drops departed members after a day.
   */
  haveLeft: boolean
}
const histories = new WeakMap<Cluster, ScrapeHistory>()

function historyOf(cluster: Cluster): ScrapeHistory {
  return histories.getOrInsertComputed(cluster, () => ({ down: new Set(), haveLeft: false }))
}

/** Returns the faulty members that hosted nothing, and whose exit must therefore raise no alert. */
function faultyCallers(cluster: Cluster): readonly string[] {
  const { troubles } = statusOf(cluster)
  return troubles.find(({ code, urgent }) => code === 'MEMBERS_FAULTY' && !urgent)?.members ?? []
}

/**
 * Returns a sample of 1 for each faulty member, and 0 for each previously reported member that is
 * no longer faulty. The explicit 0 matters because a missing series is ambiguous: a restarted
 * member does not know about earlier failures.
 */
function downMemberSamples(cluster: Cluster): Sample[] {
  const { down } = historyOf(cluster)
  const faulty = statusOf(cluster).members.filter(({ state }) => state === 'faulty')
  const now = new Set(faulty.map(({ id }) => id))
  for (const id of faultyCallers(cluster)) now.delete(id)
  const recovered = [...down].filter((id) => !now.has(id))
  const newlyDown = [...now].filter((id) => !down.has(id))
  const room = Math.max(0, MAX_NAMED_MEMBERS - (down.size - recovered.length))
  for (const id of newlyDown.slice(0, room)) down.add(id)
  for (const id of recovered.slice(0, -MAX_NAMED_MEMBERS)) down.delete(id)
  return [...down].map((member) => ({ value: Number(now.has(member)), labels: { member } }))
}

/**
 * Returns whether this member is unexpectedly alone. Being alone is expected if all other members
 * left gracefully, because the cluster was then simply scaled down.
 */
function isUnexpectedlyAlone(cluster: Cluster): boolean {
  const known = historyOf(cluster)
  const others = statusOf(cluster).members.filter(({ id }) => id !== cluster.id)
  const callers = faultyCallers(cluster)
  if (others.length > 0)
    known.haveLeft = others.every(({ id, state }) => state === 'left' || callers.includes(id))
  return cluster.alone && !known.haveLeft
}

/** Returns one sample for each ring that has a value. */
function byRing(cluster: Cluster, valueOf: (ring: RingStatus) => number | undefined): Sample[] {
  return statusOf(cluster).rings.flatMap((ring) => {
    const value = valueOf(ring)
    return value === undefined ? [] : [{ value, labels: { ring: ring.name } }]
  })
}

/**
 * Returns this member's share of a ring. A member that lacks the ring's role has an empty share.
 */
function ownShare({ id }: Cluster, { shares }: RingStatus): RingShare {
  return shares.find((share) => share.id === id) ?? { id, owned: 0, due: 0 }
}

/** Returns one sample for each ring in which this member's share has a value. */
function byShare(cluster: Cluster, valueOf: (share: RingShare) => number | undefined): Sample[] {
  return byRing(cluster, (ring) => valueOf(ownShare(cluster, ring)))
}

/** Returns one sample per ring and reason. */
function byReason(cluster: Cluster, what: 'acquired' | 'released'): Sample[] {
  return statusOf(cluster).rings.flatMap(({ name: ring, moves }) => {
    return Object.entries(moves[what]).map(([reason, value]) => ({
      value,
      labels: { ring, reason },
    }))
  })
}

/**
 * Histogram bucket bounds. They are fixed, because Prometheus needs stable buckets to compute
 * quantiles.
 */
const BOUNDS_MS = Array.from({ length: 15 }, (_, i) => 2 ** i)

/** Converts a histogram in milliseconds into Prometheus samples in seconds. */
function inSeconds(name: string, { atMost, sum, count }: HistogramView): Sample[] {
  const bucket = (le: number | string, value: number): Sample => {
    return { value, labels: { le }, metricName: `${name}_bucket` }
  }
  const buckets = BOUNDS_MS.map((bound) => {
    const [, value] = atMost.findLast(([ms]) => ms <= bound) ?? [0, 0]
    return bucket(bound / 1_000, value)
  })
  return [
    ...buckets,
    bucket('+Inf', count),
    { value: sum / 1_000, labels: {}, metricName: `${name}_sum` },
    { value: count, labels: {}, metricName: `${name}_count` },
  ]
}

const seconds = (
  name: string,
  help: string,
  of: 'roundTripMs' | 'lateMs' | 'suspicionMs',
): Family => {
  const samples = (cluster: Cluster): Sample[] => inSeconds(name, cluster.metrics.histograms[of])
  return { name, type: 'histogram', help, samples }
}

/**
 * Wraps a metric so that a gauge reports no samples after the member has shut down. Otherwise, the
 * gauge would report stale values forever.
 */
function whileMember(family: Family): Family {
  if (family.type !== 'gauge') return family
  return { ...family, samples: (cluster) => (cluster.closed ? [] : family.samples(cluster)) }
}

const ALL: readonly Family[] = [
  {
    name: 'gyre_info',
    type: 'gauge',
    help: 'Always 1. The labels contain the member id and the gyre version.',
    samples(cluster) {
      // The local status always includes `software`. Only statuses from other members may lack it.
      const { software } = statusOf(cluster) as Required<ClusterStatus>
      return [
        { value: 1, labels: { version: (software as { gyre: string }).gyre, id: cluster.id } },
      ]
    },
  },
  {
    name: 'gyre_start_time_seconds',
    type: 'gauge',
    help: 'Start time of this process, in seconds since the Unix epoch.',
    samples: ({ id }) => [{ value: performance.timeOrigin / 1_000, labels: { member: id } }],
  },
  {
    name: 'gyre_members',
    type: 'gauge',
    help: 'Number of members in each state, as seen by this member. The count includes this member.',
    samples(cluster) {
      const states = statusOf(cluster).members.map(({ state }) => state)
      return STATES.map((state) => {
        return { value: states.filter((other) => other === state).length, labels: { state } }
      })
    },
  },
  {
    name: 'gyre_member_down',
    type: 'gauge',
    help: `1 while the labelled member is faulty, and 0 after it rejoins, leaves or is removed. At most ${MAX_NAMED_MEMBERS} members are listed, and members that hosted nothing are omitted.`,
    samples: downMemberSamples,
  },
  {
    name: 'gyre_member_unreliable',
    type: 'gauge',
    help: `1 for each member that its healthy peers keep failing to reach, or that is on probation after a crash loop (at most ${MAX_NAMED_MEMBERS} series). The evidence is "lost probes", "outages", "stalls" or "crashes", and the slots are "yielded" or "kept".`,
    samples({ members }) {
      const unreliable = members.filter(({ outlier }) => outlier).slice(0, MAX_NAMED_MEMBERS)
      return unreliable.map(({ id: member, outlier, rings }) => {
        const kinds = ['crashes', 'stalls', 'outages'] as const
        const evidence = kinds.find((kind) => outlier?.[kind]) ?? 'lost probes'
        const slots = rings.every(({ hanging }) => hanging) ? 'yielded' : 'kept'
        return { value: 1, labels: { member, evidence, slots } }
      })
    },
  },
  {
    name: 'gyre_trouble',
    type: 'gauge',
    help: '1 for each kind of problem that this member currently detects. The label contains the problem code.',
    samples(cluster) {
      const codes = new Set(statusOf(cluster).troubles.map(({ code }) => code))
      return [...codes].map((code) => ({ value: 1, labels: { code } }))
    },
  },
  {
    name: 'gyre_health_score',
    type: 'gauge',
    help: 'Local health score, from 0 (healthy) to 8. It rises when this process is slow or poorly connected.',
    samples: ({ metrics }) => one(metrics.gauges.health),
  },
  {
    name: 'gyre_alone',
    type: 'gauge',
    help: '1 if this member is isolated, otherwise 0. A member is isolated if its seeds do not respond or all other members are faulty.',
    samples: (cluster) => one(Number(isUnexpectedlyAlone(cluster))),
  },
  {
    name: 'gyre_network_faults',
    type: 'gauge',
    help: 'Number of current network faults, such as blocked ports or clock skew, by error code.',
    samples: ({ faults }) => {
      return Object.keys(FAULTS).map((code) => {
        return { value: faults.filter((fault) => fault.code === code).length, labels: { code } }
      })
    },
  },
  {
    name: 'gyre_member_fault',
    type: 'gauge',
    help: `1 for each current network fault, labelled with the affected member and the error code (at most ${MAX_NAMED_MEMBERS} series).`,
    samples: ({ faults }) => {
      return faults.slice(0, MAX_NAMED_MEMBERS).map(({ member, code }) => {
        return { value: 1, labels: { member, code } }
      })
    },
  },
  seconds(
    'gyre_round_trip_seconds',
    'Round-trip time of direct probes, in seconds.',
    'roundTripMs',
  ),
  seconds(
    'gyre_event_loop_delay_seconds',
    'Delay between the scheduled and actual firing of protocol timers, in seconds.',
    'lateMs',
  ),
  seconds(
    'gyre_suspicion_seconds',
    'Time that members spent in the suspect state, in seconds.',
    'suspicionMs',
  ),
  ...COUNTS.map(([count, name, help]): Family => {
    const samples = ({ stats }: Cluster): Sample[] => one(stats[count])
    return { name: `gyre_${name}_total`, type: 'counter', help, samples }
  }),
  {
    name: 'gyre_ring_slots',
    type: 'gauge',
    help: 'Number of ring slots owned by this member.',
    samples: (cluster) => byRing(cluster, (ring) => ownShare(cluster, ring).owned),
  },
  {
    name: 'gyre_ring_load_ratio',
    type: 'gauge',
    help: "This member's share of the ring's load, from 0 to 1. Only rings with the balance option report it.",
    samples: (cluster) => byShare(cluster, ({ load }) => load),
  },
  {
    name: 'gyre_ring_hot_slot',
    type: 'gauge',
    help: "1 if a single slot exceeds this member's fair share of the ring's load, and otherwise 0.",
    samples: (cluster) => {
      return byShare(cluster, ({ load, hotSlot }) =>
        load === undefined ? undefined : Number(hotSlot !== undefined),
      )
    },
  },
  {
    name: 'gyre_ring_version',
    type: 'gauge',
    help: "The version of this member's entity type. It is reported only while the hosts' versions differ.",
    samples: (cluster) => byShare(cluster, ({ version }) => version),
  },
  {
    name: 'gyre_ring_slots_marked',
    type: 'gauge',
    help: "Number of this member's slots that are kept from hosts with a lower version, while the versions differ.",
    samples: (cluster) => byShare(cluster, ({ markedSlots }) => markedSlots),
  },
  {
    name: 'gyre_ring_size',
    type: 'gauge',
    help: 'Total number of slots in the ring.',
    samples: (cluster) => byRing(cluster, ({ slots }) => slots),
  },
  {
    name: 'gyre_ring_slots_due',
    type: 'gauge',
    help: 'Number of slots that this member should own once the ring is balanced.',
    samples: (cluster) => byRing(cluster, (ring) => ownShare(cluster, ring).due),
  },
  {
    name: 'gyre_ring_slots_unowned',
    type: 'gauge',
    help: 'Number of ring slots with no known live owner.',
    samples: (cluster) => byRing(cluster, ({ unowned }) => unowned),
  },
  {
    name: 'gyre_ring_slots_moving',
    type: 'gauge',
    help: 'Number of slots that this member must still hand off to other members.',
    samples: (cluster) => byRing(cluster, ({ moving }) => moving),
  },
  {
    name: 'gyre_ring_minority',
    type: 'gauge',
    help: "1 if this member cannot reach a majority of the ring's members or voters, otherwise 0.",
    samples: (cluster) => byRing(cluster, ({ minority }) => Number(minority)),
  },
  {
    name: 'gyre_ring_slots_acquired_total',
    type: 'counter',
    help: 'Slots acquired by this member, by reason.',
    samples: (cluster) => byReason(cluster, 'acquired'),
  },
  {
    name: 'gyre_ring_slots_released_total',
    type: 'counter',
    help: 'Slots released by this member, by reason.',
    samples: (cluster) => byReason(cluster, 'released'),
  },
  {
    name: 'gyre_ring_slots_balanced_total',
    type: 'counter',
    help: 'Slots that the balance option has moved to this member. They also count as acquired with the reason "moved".',
    samples: (cluster) => byRing(cluster, ({ balancedSlots = 0 }) => balancedSlots),
  },
  {
    name: 'gyre_ring_keys_running',
    type: 'gauge',
    help: 'Number of workers of eachKey that are running on this member, without those that wait for a restart. Only rings with eachKey report it.',
    samples: (cluster) => byRing(cluster, ({ runningKeys }) => runningKeys),
  },
  {
    name: 'gyre_ring_conflicts_total',
    type: 'counter',
    help: 'Number of times another member claimed a slot that this member owned.',
    samples: (cluster) => byRing(cluster, ({ conflicts }) => conflicts),
  },
  ...ADAPTER_METRICS.map(({ name, type, help, measure }): Family => {
    const samples = (cluster: Cluster): Sample[] => {
      // The local status always includes `adapters`.
      const reports = statusOf(cluster).adapters as readonly AdapterStatus[]
      return measure(reports).flatMap(({ value, labels }) => {
        if (typeof value === 'number') return [{ value, labels }]
        return inSeconds(name, value).map((sample) => {
          return Object.assign(sample, { labels: { ...labels, ...sample.labels } })
        })
      })
    }
    return { name, type, help, samples }
  }),
]

/**
 * All metrics that gyre exports. The number of series is bounded regardless of the cluster's size.
 */
export const FAMILIES: readonly Family[] = ALL.map(whileMember)

/**
 * The gauges that describe the whole cluster or a condition, rather than a member's own share. When
 * prom-client aggregates the workers of `node:cluster`, adding them up would multiply them by the
 * number of workers, so it takes their maximum.
 */
const NOT_ADDITIVE: ReadonlySet<string> = new Set([
  'gyre_info',
  'gyre_start_time_seconds',
  'gyre_members',
  'gyre_member_down',
  'gyre_member_unreliable',
  'gyre_trouble',
  'gyre_health_score',
  'gyre_alone',
  'gyre_network_faults',
  'gyre_member_fault',
  'gyre_ring_size',
  'gyre_ring_version',
  'gyre_ring_slots_unowned',
  'gyre_ring_minority',
  'gyre_entities_outbox_age_seconds',
])

/** Returns the members whose samples a metric reports. The set is empty unless the metric is gyre's. */
function membersOf(metric: object): Set<Cluster> {
  return attached(metric, 'members', () => new Set())
}

/**
 * Registers a member's metrics with a registry of prom-client or of its successor,
 * `@prometheus-io/client`, or with a new registry if you omit it.
 * The metrics are computed only when the registry is scraped. If several members share a registry,
 * each sample has an `id` label. A member that has shut down is replaced by the next one that you add.
 *
 * @example
 * const text = await exportMetrics(cluster).metrics()
 *
 * @throws GyreError `BAD_OPTION` if the registry has another metric with one of gyre's names
 */
export function exportMetrics<
  R extends { getSingleMetric(name: string): unknown; registerMetric(metric: never): void },
>(cluster: Cluster, registry: R): R
/** Registers the metrics with a new prom-client registry if you omit `registry`. */
export function exportMetrics(cluster: Cluster, registry?: Registry): Registry
export function exportMetrics(cluster: Cluster, registry: Registry = new Registry()): Registry {
  for (const { name } of FAMILIES) {
    const metric = registry.getSingleMetric(name)
    if (metric === undefined || membersOf(metric).size > 0) continue
    throw badOption(`the registry already has a metric named "${name}"; rename that metric`)
  }
  for (const family of FAMILIES) {
    const members = membersOf(registry.getSingleMetric(family.name) ?? register(family, registry))
    for (const member of members) if (member.closed) members.delete(member)
    members.add(cluster)
  }
  return registry
}

/** Registers and returns a metric, which initially reports no member. */
function register({ name, type, help, samples }: Family, registry: Registry): object {
  const aggregator = NOT_ADDITIVE.has(name) ? 'max' : 'sum'
  const get = async (): Promise<object> => {
    const members = membersOf(metric)
    const values = [...members].flatMap((cluster) => {
      const own = { cluster: cluster.name, ...(members.size > 1 && { id: cluster.id }) }
      return samples(cluster).map(({ labels, ...sample }) => {
        return Object.assign(sample, { labels: { ...own, ...labels } })
      })
    })
    // Use `metric.name`, because an OpenMetrics registry strips `_total` from a counter's name
    // and appends it to the samples.
    return { name: metric.name, type, help, aggregator, values }
  }
  const metric = { name, type, get, reset: () => {} }
  registry.registerMetric(metric as unknown as Metric)
  return metric
}
