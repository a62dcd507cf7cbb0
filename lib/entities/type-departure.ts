import type { Cluster, ClusterRing, Member, RingPart } from '../index.js'
import type { EntityClient } from './client/entity-client.js'
import type { EntityHost } from './host/entity-host.js'
import type { TaskSharing } from './tasks/task-sharing.js'

/** The receiver responds once it has finished the work that may call entities. */
const TOPIC = 'entities.await-work'
const EMPTY = new Uint8Array(0)
/** How long a leaving member keeps accepting new calls while earlier calls are unfinished. */
const LEAVE_GRACE_MS = 500
/** How long the unfinished calls of a leaving member wait for another member to host the type. */
const SUCCESSOR_WAIT_MS = 2_000
const POLL_MS = 5

interface OpenType {
  readonly host: EntityHost
  readonly sharing: TaskSharing
}

/**
 * Keeps one type usable while its member leaves. If no host stays, the last hosts keep their entities until
 * every leaving member has finished its work, because any job, turn, worker or hook may still call them.
 */
export class TypeDeparture {
  private readonly cluster: Cluster
  private readonly ring: ClusterRing
  private readonly client: EntityClient
  private readonly types: ReadonlyMap<string, OpenType>
  private readonly stopServing: () => void
  /** For each leaving member that has been asked, whether its work has finished. */
  private readonly peers = new Map<string, boolean>()
  private requests: AbortController | undefined
  /** Later turns are not awaited, because calls and alarms may never stop. */
  private startedAt: number | undefined
  private ownWork: Promise<Uint8Array> | undefined

  /** `types` contains all types of the member. */
  constructor(
    cluster: Cluster,
    ring: ClusterRing,
    client: EntityClient,
    types: ReadonlyMap<string, OpenType>,
  ) {
    this.cluster = cluster
    this.ring = ring
    this.client = client
    this.types = types
    this.stopServing = ring.peers.handle(TOPIC, () => {
      return this.hasWork ? (this.ownWork ??= this.awaitOwnWork()) : EMPTY
    })
  }

  /** Whether this member must keep its slots, although no host stays. */
  get needsSlots(): boolean {
    const { cluster } = this
    if (cluster.phase !== 'leaving') return this.leavingTypes.some(needsSlots)
    const busyPeers = cluster.members.filter((member) => this.mayHaveWork(member))
    return this.hasWork || busyPeers.length > 0
  }

  /** Delays a leave until the runs have ended, and each call of this member has finished or is never sent. */
  async finish(signal: AbortSignal): Promise<void> {
    await Promise.all(this.leavingTypes.map(({ sharing }) => sharing.drain(signal)))
    const { cluster, client, ring } = this
    const { clock } = ring.peers
    // The requests of a stopping server may call entities until the ring closes.
    const refuseCalls = (): void => {
      if (!cluster.isDepartureDelayed) client.close()
    }
    let graceEndsAt = clock.now() + LEAVE_GRACE_MS
    let givesUpAt = clock.now() + SUCCESSOR_WAIT_MS
    while (!signal.aborted && clock.now() < givesUpAt) {
      // A member that has just started may stay, although gossip has not reported it here yet.
      if (this.hasHost) givesUpAt = clock.now() + SUCCESSOR_WAIT_MS
      else if (client.size === 0) break
      if (this.isDraining(() => true)) graceEndsAt = clock.now() + LEAVE_GRACE_MS
      else if (client.size === 0) break
      if (clock.now() >= graceEndsAt) refuseCalls()
      await this.pause()
    }
    refuseCalls()
  }

  close(): void {
    this.stopServing()
    this.requests?.abort()
  }

  /** A run of any type may call the entities of this type. */
  private get leavingTypes(): OpenType[] {
    const { cluster, ring, types } = this
    return cluster.phase === 'leaving' ? [...types.values()] : [types.get(ring.name) ?? []].flat()
  }

  /** Whether this member is leaving, and has runs, turns, workers or hooks that it lets finish. */
  private get hasWork(): boolean {
    const { cluster, ring, types } = this
    if (cluster.phase !== 'leaving' || ring.closed) return false
    const since = (this.startedAt ??= ring.peers.clock.now())
    const isBusy = (type: OpenType): boolean =>
      needsSlots(type) || type.host.handoffs.awaitsTurnsFrom(since)
    return types.values().some(isBusy) || this.isDraining((name) => !types.has(name))
  }

  /** Whether another host stays, or keeps its entities for the work of this member. */
  private get hasHost(): boolean {
    const { name, peers } = this.ring
    const { members } = peers
    const stays = (part: RingPart): boolean => part.name === name && !part.leaving
    return members.some(({ rings }) => rings.some(stays)) || (members.length > 0 && this.hasWork)
  }

  /** Returns whether this leaving member still has slots or runs in any of the selected rings. */
  private isDraining(isSelected: (ring: string) => boolean): boolean {
    const { cluster } = this
    const hasSlotsOrRuns = ({ name }: RingPart): boolean => {
      try {
        const ring = cluster.ring(name)
        return isSelected(name) && (ring.owned.length > 0 || ring.hasRecentRuns)
      } catch {
        // The ring has already closed.
        return false
      }
    }
    return cluster.phase === 'leaving' && cluster.self.rings.some(hasSlotsOrRuns)
  }

  /** Asks each leaving member once. The request fails if the member has gone, lacks the type, or runs 0.10.0. */
  private mayHaveWork({ id, isSelf, rings }: Member): boolean {
    if (isSelf || !rings.some(({ leaving }) => leaving)) return false
    if (!this.peers.has(id)) {
      const { peers } = this.ring
      const { signal } = (this.requests ??= new AbortController())
      const finished = (): unknown => this.peers.set(id, true)
      this.peers.set(id, false)
      peers.request(id, TOPIC, EMPTY, { timeoutMs: peers.leaveMs, signal }).then(finished, finished)
    }
    return !this.peers.get(id)
  }

  private async awaitOwnWork(): Promise<Uint8Array> {
    while (this.hasWork) await this.pause()
    return EMPTY
  }

  private pause(): Promise<void> {
    return new Promise((resolve) => void this.ring.peers.clock.after(POLL_MS, resolve))
  }
}

function needsSlots({ sharing }: OpenType): boolean {
  return sharing.needsSlots
}
