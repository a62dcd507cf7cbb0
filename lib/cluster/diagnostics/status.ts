import { GyreError } from '../../base/error.js'
import type { Counters, Endpoint, HistogramView, MemberIndex, StateName } from '../../core/index.js'
import type { Runtime } from '../../runtime/index.js'
import type { Driver } from '../driver/network-driver.js'
import { type Member, isLiveMember } from '../members/member.js'
import type { Roster } from '../members/member-roster.js'
import { type Messenger, gatherReplies } from '../messages/messenger.js'
import type { Reachability } from '../connectivity/reachability-monitor.js'
import type { Reached } from '../connectivity/peer-dialer.js'
import { explain } from './explain-member.js'
import { judge, type Trouble } from './cluster-diagnosis.js'
import type { NetworkFault, NetworkFaults } from './network-diagnosis.js'
import type { RingStatus } from '../rings/slots/ring-status.js'
import type { Rings } from '../rings/ring-registry.js'
import type { TransportFailures } from '../../transport/index.js'
import type { MessageCounters } from '../messages/message.js'

/** A member, as the asked one sees it. */
export interface MemberStatus {
  readonly id: string
  readonly endpoint: Endpoint
  readonly state: StateName
  /** For how long it has had this state there, in milliseconds. */
  readonly sinceMs: number
  readonly incarnation: number
  /** Whether it says that it is slow. */
  readonly degraded: boolean
  readonly weight: number
  readonly zone: string | undefined
  readonly host: string | undefined
  readonly roles: readonly string[]
  /** Names of the rings in which it takes part. */
  readonly rings: readonly string[]
  /** The last direct round trip, in milliseconds; undefined: none of late. */
  readonly rttMs: number | undefined
  /** The members that suspect it. */
  readonly accusers: readonly string[]
}

/** `leaving`: hands off its work; `closed`: the membership has ended. */
export type Phase = 'active' | 'leaving' | 'closed'

/** A member's knowledge of its cluster: plain data, as docs/status.schema.json describes it. */
export interface ClusterStatus {
  /** Rises when a field changes its meaning or goes; new fields may come without that. */
  readonly version: 1
  /** The cluster's name. */
  readonly cluster: string
  /** The id of the member that was asked. */
  readonly id: string
  readonly phase: Phase
  /** The member's clock, in milliseconds since 1970. */
  readonly timeMs: number
  /** Whether it has addresses to join through, but sees no other live member. */
  readonly alone: boolean
  /** Local health, from 0 (well) to 8 (worst): how slow or badly connected its process is. */
  readonly health: number
  /** Versions of gyre and Node that it runs; undefined: one from before it told them. */
  readonly software?: { readonly gyre: string; readonly node: string } | undefined
  /** A hash of all that it knows of the members: equal ones mean equal views. */
  readonly viewHash: string
  /** All live members, and the 256 most recent departures. */
  readonly members: readonly MemberStatus[]
  /** Number of remembered departures that `members` omits. Undefined for members of earlier releases. */
  readonly unlistedDepartures?: number | undefined
  readonly rings: readonly RingStatus[]
  /** Troubles that this member sees, the most urgent first. Empty: all is well. */
  readonly troubles: readonly Trouble[]
  /** Present faults of the network between this member and the others. */
  readonly faults: readonly NetworkFault[]
  /** Kinds of traffic that reach it at its address; undefined: no other member has been asked yet. */
  readonly reached: Reached | undefined
  /** Counters since its start. */
  readonly stats: ClusterStats
  /** The ids of the keys that it understands, the one in use first; never the keys. */
  readonly keys: readonly string[]
  /** Whether a process without a key can join over the network; undefined: the member is too old to say. */
  readonly open?: boolean | undefined
}

/** The version of package.json, which a bundle does not have beside it. */
export const VERSION = '0.1.0'

const MAX_LISTED_DEPARTURES = 256

/** The parts of a cluster that its status is read from. */
interface StatusParts {
  readonly name: string
  readonly runtime: Pick<Runtime, 'now' | 'wallMs'>
  readonly driver: Driver
  readonly roster: Roster
  readonly rings: Rings
  readonly keys: { readonly used: string; readonly ids: readonly string[] } | undefined
  readonly open: boolean
  readonly networkFaults: Pick<NetworkFaults, 'present'>
  readonly reachability: Pick<Reachability, 'reached'>
  readonly phase: Phase
  readonly alone: boolean
  readonly stats: ClusterStats
}

/** Reads all but the troubles, which are judged from it. */
export function statusOf(parts: StatusParts): Omit<ClusterStatus, 'troubles'> {
  const { name: cluster, runtime, driver, roster, rings, keys, phase, alone, stats } = parts
  const { node, journal } = driver
  const roundTrips = journal.roundTrips()
  const now = runtime.now()
  const departed = roster.all().filter((member) => !isLiveMember(member))
  departed.sort((one, other) => roster.since(other.id) - roster.since(one.id))
  const unlisted = departed.splice(MAX_LISTED_DEPARTURES)
  const members = [...roster.live(), ...departed].map((member): MemberStatus => {
    const { id, endpoint, state, incarnation, degraded, weight, zone, host, roles } = member
    const slot = node.table.findId(id)
    return {
      id,
      endpoint,
      state,
      sinceMs: Math.round(now - roster.since(id)),
      incarnation,
      degraded,
      weight,
      zone,
      host,
      roles,
      rings: member.rings.map(({ name }) => name),
      rttMs: roundTrips.get(slot),
      accusers: accusersOf(driver, member, slot),
    }
  })
  const viewHash = [node.viewHigh, node.viewLow].map((part) => {
    return (part >>> 0).toString(16).padStart(8, '0')
  })
  return {
    version: 1,
    cluster,
    id: node.table.id(node.self),
    phase,
    timeMs: Math.round(runtime.wallMs()),
    alone,
    health: node.health,
    software: { gyre: VERSION, node: process.version },
    viewHash: viewHash.join(''),
    members: members.toSorted((one, other) => (one.id < other.id ? -1 : 1)),
    unlistedDepartures: unlisted.length + node.archivedCount,
    rings: rings.statuses(),
    faults: parts.networkFaults.present,
    reached: parts.reachability.reached,
    stats,
    open: parts.open,
    keys: keys === undefined ? [] : [keys.used, ...keys.ids.filter((id) => id !== keys.used)],
  }
}

function accusersOf(driver: Driver, member: Member, slot: MemberIndex): readonly string[] {
  if (driver.node.inside.suspicions.of(slot) === undefined) return []
  const { suspicion } = explain(driver, member.id, member)
  return (suspicion as NonNullable<typeof suspicion>).accusers
}

/** The topic of the internal call by which members ask each other for their status. */
export const STATUS = 'status'
/** Members that are asked at one time. */
const ASKED_AT_ONCE = 32

/** The status of a member, or why there is none. */
export type StatusAnswer =
  | { readonly member: string; readonly status: ClusterStatus; readonly error?: undefined }
  | { readonly member: string; readonly status?: undefined; readonly error: Error }

/** Asks members for their status; us, too, if we are among them. */
export function askStatuses(
  members: readonly Member[],
  messenger: Pick<Messenger, 'callInternal'>,
  own: { status(): ClusterStatus },
): AsyncGenerator<StatusAnswer> {
  const ask = async ({ id: member, isSelf }: Member): Promise<StatusAnswer> => {
    try {
      if (isSelf) return { member, status: own.status() }
      const json = await messenger.callInternal(member, STATUS, new Uint8Array(0))
      return { member, status: readStatus(json, member) }
    } catch (error) {
      return { member, error: error as Error }
    }
  }
  return gatherReplies(members, ask, ASKED_AT_ONCE, () => {})
}

/** The longest status that is read: that of some thousand members. */
const STATUS_BYTES_MAX = 4 * 1_024 * 1_024

/** Reads a member's status. @throws GyreError `CALL_LOST` if it is unreadable */
export function readStatus(json: Uint8Array, from: string): ClusterStatus {
  try {
    const status: unknown =
      json.length > STATUS_BYTES_MAX ? undefined : JSON.parse(String(Buffer.from(json)))
    if (looksLike(status, EXAMPLE) && status.version === 1) {
      // Members of the first release tell no faults, and judge nothing.
      const seen = { ...status, faults: faultsIn(status) }
      return { ...seen, troubles: troublesIn(status) ?? judge(seen) }
    }
  } catch {
    // As if it had another version.
  }
  throw new GyreError('CALL_LOST', `${from} sent an unreadable status (expected version 1)`)
}

function faultsIn({ faults }: Partial<ClusterStatus>): readonly NetworkFault[] {
  return looksLike({ faults }, { faults: [{ code: '', member: '', sentence: '' }] })
    ? (faults as readonly NetworkFault[])
    : []
}

function troublesIn({ troubles }: Partial<ClusterStatus>): readonly Trouble[] | undefined {
  const trouble = {
    code: '',
    sentence: '',
    effect: '',
    help: '',
    members: [''],
    sinceMs: 0,
    urgent: true,
  }
  if (!looksLike({ troubles }, { troubles: [trouble] })) return undefined
  // Members of earlier releases send only `sentence`.
  return (troubles as readonly Trouble[]).map((one) =>
    Object.assign(one, { message: one.sentence }),
  )
}

/** The fields that readers rely on, each with a value of its type. */
const EXAMPLE = {
  version: 1,
  cluster: '',
  id: '',
  phase: '',
  alone: false,
  health: 0,
  members: [
    { id: '', endpoint: '', state: '', sinceMs: 0, degraded: false, weight: 0, accusers: [''] },
  ],
  rings: [
    {
      name: '',
      mode: '',
      slots: 0,
      settled: false,
      minority: false,
      unowned: 0,
      voters: [''],
      shares: [{ id: '', owned: 0, due: 0 }],
    },
  ],
}

/** Whether a value has all fields of an example, with values of the same types. */
function looksLike(value: unknown, example: unknown): value is ClusterStatus {
  if (Array.isArray(example)) {
    return Array.isArray(value) && value.every((one) => looksLike(one, example[0]))
  }
  if (typeof example !== 'object' || example === null) return typeof value === typeof example
  const fields = (value ?? {}) as Record<string, unknown>
  return Object.entries(example).every(([name, field]) => looksLike(fields[name], field))
}

/** Result of `Cluster.metrics`: counters, present values and histograms, as plain numbers. */
export interface ClusterMetrics {
  readonly counters: ClusterStats
  readonly gauges: {
    /** Live members, this one included. */
    readonly live: number
    /** Local health, from 0 (well) to 8 (worst). */
    readonly health: number
    /** Rumours about members that are still being sent. */
    readonly rumours: number
    /** Suspicions under way. */
    readonly suspicions: number
    /** Members to which a stream is kept open, to notice at once when their process ends. */
    readonly watches: number
  }
  readonly histograms: {
    /** Round trips of direct probes. */
    readonly roundTripMs: HistogramView
    /** How late the protocol's timer fired. */
    readonly lateMs: HistogramView
    /** How long suspicions lasted, however they ended. */
    readonly suspicionMs: HistogramView
  }
}

export function metricsOf(
  { node, journal, conversations }: Pick<Driver, 'node' | 'journal' | 'conversations'>,
  counters: ClusterStats,
): ClusterMetrics {
  const { roundTripMs, lateMs, suspicionMs } = journal
  return {
    counters,
    gauges: {
      live: node.liveCount,
      health: node.health,
      rumours: node.rumourCount,
      suspicions: node.inside.suspicions.size,
      watches: conversations.watches.open,
    },
    histograms: {
      roundTripMs: roundTripMs.view,
      lateMs: lateMs.view,
      suspicionMs: suspicionMs.view,
    },
  }
}

/** Result of `Cluster.stats`: plain numbers for monitoring. */
export interface ClusterStats
  extends Readonly<Counters>, Readonly<TransportFailures>, Readonly<MessageCounters> {
  /** Live members, ourselves included. */
  readonly live: number
  /** Local health, from 0 (well) to 8 (worst): how slow or badly connected this process is. */
  readonly health: number
}

export function statsOf(
  { node, transport }: Pick<Driver, 'node' | 'transport'>,
  counters: MessageCounters,
): ClusterStats {
  const { liveCount: live, health } = node
  return { ...node.counters, ...transport.failures, ...counters, live, health }
}
