import { isMajority, type Membership, type View } from '../replication/index.js'
import { parseName } from './replica-name.js'
import type { TableSettings } from './table-settings.js'

/** The default `hangMs` of a ring, after which a member with a blocked event loop is evicted. */
const HANG_MS = 3_000
/** The number of probes within the shortest time in which a silent member can be evicted. */
const PROBES_PER_EVICTION = 4
/** The time for finding successors. A member that is alone contacts its seeds at least every 5 s. */
const DISCOVERY_MS = 6_000

type Doubts = Pick<Membership, 'unheard' | 'missing' | 'isDiscovering' | 'overdueIn'>

/**
 * Remembers when this member was last in contact with each voter, and which processes have appeared
 * while it lacked a majority. The quorum rule concludes from these facts whether other voters can
 * have continued without this member.
 */
export class ContactHistory {
  readonly probeIntervalMs: number
  private readonly settings: TableSettings
  /** The shortest silence after which the other members can evict this member. */
  private readonly evictionMs: number
  /** When the latest request was sent to which each replica responded from the same view. */
  private readonly heardAt = new Map<string, number>()
  /** When this member learned that each voter had ended. */
  private endedAt = new Map<string, number>()
  /** When the live replicas lost their majority. Infinity while they have one. */
  private minoritySince = Infinity
  /** The member id of each process that has appeared since `minoritySince`, by instance id. */
  private readonly appeared = new Map<string, string>()

  constructor(settings: TableSettings) {
    const { suspicionMult, periodMs } = settings.cluster.protocol
    this.settings = settings
    this.evictionMs = Math.min(suspicionMult * periodMs, HANG_MS)
    this.probeIntervalMs = Math.ceil(this.evictionMs / PROBES_PER_EVICTION)
  }

  /** Records that a replica was still in this member's view at `sentAt` or later. */
  heard(name: string, sentAt: number): void {
    this.heardAt.set(name, Math.max(sentAt, this.heardAt.get(name) ?? sentAt))
  }

  /** Updates the history, and returns the facts that matter if the voters lack a majority. */
  doubts(view: View | undefined, live: readonly string[], ended: readonly string[]): Doubts {
    const { ring, quorumWaitMs } = this.settings
    const now = ring.peers.clock.now()
    const voters = (view?.voters ?? []).map(({ name }) => name)
    for (const name of this.heardAt.keys()) {
      if (!live.includes(name) && !voters.includes(name)) this.heardAt.delete(name)
    }
    const endedVoters = voters.filter((name) => ended.includes(name))
    this.endedAt = new Map(endedVoters.map((name) => [name, this.endedAt.get(name) ?? now]))
    if (view === undefined || isMajority(view, live)) {
      this.minoritySince = Infinity
      this.appeared.clear()
      return { unheard: [], missing: [], isDiscovering: false, overdueIn: 0 }
    }
    this.minoritySince = Math.min(this.minoritySince, now)
    const unheard = [...this.endedAt].filter(([name, at]) => this.wasSilentUntil(name, at))
    const isDiscovering = unheard.some(([, at]) => now - at < DISCOVERY_MS)
    // A member that has peers would otherwise try only one seed in each `reconnectMs`.
    if (isDiscovering) ring.peers.contactSeeds()
    return {
      unheard: unheard.map(([name]) => name),
      missing: this.missing(voters),
      isDiscovering,
      overdueIn: now - this.minoritySince >= quorumWaitMs ? view.number : 0,
    }
  }

  /** Returns whether a replica was out of contact for long enough to evict this member. */
  private wasSilentUntil(name: string, endedAt: number): boolean {
    const heardAt = this.heardAt.get(name)
    if (heardAt === undefined) return true
    // An exit can be confirmed seconds after the kernel has closed the connections of the process.
    const closedAt = this.settings.cluster.disconnectedAt(parseName(name).instance) ?? -Infinity
    return (closedAt >= heardAt ? Math.min(closedAt, endedAt) : endedAt) - heardAt > this.evictionMs
  }

  /** Returns the ids of the processes that have appeared, and may be running out of reach. */
  private missing(voters: readonly string[]): string[] {
    const { cluster, ring } = this.settings
    // Gossip can report the new process of a voter as faulty without ever reporting it as alive.
    const restarted = voters.map((name) => cluster.member(parseName(name).id))
    for (const member of [...ring.peers.members, ...restarted]) {
      if (member?.instance !== undefined) this.appeared.set(member.instance, member.id)
    }
    const ids: string[] = []
    for (const [instance, id] of this.appeared) {
      const state = cluster.processState(id, instance)
      const isHanging = cluster
        .member(id)
        ?.rings.some((one) => one.name === ring.name && one.hanging)
      if (state !== 'live' && state !== 'unknown') this.appeared.delete(instance)
      else if (state === 'unknown' || isHanging) ids.push(id)
    }
    return ids
  }
}
