import { GyreError } from '../../base/error.js'
import type { Endpoint } from '../../membership/core/index.js'
import type { Lookup, RegistryEntry } from '../../membership/discovery/index.js'
import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { MemberRoster } from '../members/member-roster.js'

/** How long a registered member may take to join, before a failure to contact it counts. */
const JOIN_GRACE_MS = 20_000

/** The proof that a member is running outside this member's cluster. */
export interface Split {
  readonly code: 'ADDRESS_SHARED' | 'NOT_REACHED'
  readonly message: string
  readonly help: string
}

/** A registered member that is not live in this member's view. */
interface Absentee {
  entry: RegistryEntry
  state: 'listed' | 'overdue' | 'unreached' | 'apart'
  readonly listedAt: number
  /** The incarnation in this member's view. It changes if the member has been live, however briefly. */
  readonly incarnation: number | undefined
}

interface SplitDetectorDeps {
  readonly runtime: Pick<Runtime, 'now'>
  readonly roster: Pick<MemberRoster, 'get' | 'isLive' | 'live'>
  readonly notifier: Pick<EventNotifier, 'fault'>
}

/**
 * Reports a split brain that the entries of a registry prove. It sends no requests, and changes no
 * slot. The proof is a rival that overwrites this member's entry, or an absentee that takes these steps:
 *
 *     listed ── renews after JOIN_GRACE_MS ──► overdue ── a contact fails ──► unreached ── renews ──► apart
 *
 * A crashed member does not renew its entry. A member that only slow gossip has hidden accepts the
 * contact. An absentee starts again when its entry has expired, or when the member has been live.
 */
export class SplitDetector {
  private readonly deps: SplitDetectorDeps
  private absentees = new Map<Endpoint, Absentee>()
  private rival: Pick<RegistryEntry, 'id' | 'endpoint'> | undefined
  private reported: Split['code'] | undefined

  constructor(deps: SplitDetectorDeps) {
    this.deps = deps
  }

  /** The current split. It ends as soon as the members have met, even between two lookups. */
  get split(): Split | undefined {
    const { rival } = this
    // `NetworkDiagnosis` reports an address that two members of one cluster share.
    if (rival === undefined || this.deps.roster.isLive(rival.id)) return this.unreachedSplit()
    return {
      code: 'ADDRESS_SHARED',
      message: `the cluster is split, because the member ${JSON.stringify(rival.id)} keeps registering this member's address ${rival.endpoint} in the seeds, so neither member can find the other`,
      help: "set advertise to an address that is unique to each member; for a container on a bridge network, use the host's address and the published port",
    }
  }

  contactFailed(endpoint: Endpoint): void {
    const absentee = this.absentees.get(endpoint)
    if (absentee?.state === 'overdue') absentee.state = 'unreached'
  }

  /** Evaluates the latest lookups, and emits a fault if a split has started. */
  update(lookups: readonly Lookup[], self: Endpoint): void {
    const registries = lookups.flatMap(({ registry }) => registry ?? [])
    if (registries.length === 0) return
    // Each registry has its own stamps, so only one entry may stand for an endpoint.
    const entries = new Map(
      registries.flatMap((one) => one.entries()).map((one) => [one.endpoint, one]),
    )
    const live = this.liveEndpoints()
    const absent = [...entries.values()].filter(({ endpoint }) => !live.has(endpoint))
    this.absentees = new Map(absent.map((entry) => [entry.endpoint, this.advance(entry)]))
    const id = registries.map((one) => one.rivalAt(self)).find(Boolean)
    this.rival = id === undefined ? undefined : { id, endpoint: self }
    const { split, reported } = this
    this.reported = split?.code
    if (split !== undefined && split.code !== reported)
      this.deps.notifier.fault(new GyreError(split.code, `${split.message}; ${split.help}`))
  }

  private advance(entry: RegistryEntry): Absentee {
    const now = this.deps.runtime.now()
    const member = this.deps.roster.get(entry.id)
    const incarnation = member?.endpoint === entry.endpoint ? member.incarnation : undefined
    const known = this.absentees.get(entry.endpoint)
    if (known?.entry.id !== entry.id || known.incarnation !== incarnation)
      return { entry, state: 'listed', listedAt: now, incarnation }
    if (known.entry.stamp === entry.stamp) return known
    known.entry = entry
    if (known.state === 'unreached') known.state = 'apart'
    else if (known.state === 'listed' && now - known.listedAt >= JOIN_GRACE_MS)
      known.state = 'overdue'
    return known
  }

  private unreachedSplit(): Split | undefined {
    if (this.absentees.size === 0) return undefined
    const live = this.liveEndpoints()
    const overdue = [...this.absentees.values()].filter(
      ({ entry, state }) => state !== 'listed' && !live.has(entry.endpoint),
    )
    const entry = overdue.find(({ state }) => state === 'apart')?.entry
    if (entry === undefined) return undefined
    const count =
      overdue.length > 1 ? ` (${overdue.length} running members are missing from this cluster)` : ''
    return {
      code: 'NOT_REACHED',
      message: `the cluster is split, because the member ${JSON.stringify(entry.id)} keeps renewing its entry in the seeds, but this member cannot connect to it at ${entry.endpoint}${count}`,
      help: 'check that the firewalls between the members allow UDP and TCP, and compare their advertised addresses, cluster names and encryption keys; if the clusters are meant to be separate, give their seeds different names',
    }
  }

  private liveEndpoints(): Set<Endpoint> {
    return new Set(this.deps.roster.live().map(({ endpoint }) => endpoint))
  }
}
