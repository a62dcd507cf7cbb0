import { GyreError } from '../../base/error.js'
import { ReportThrottle } from '../../base/report-throttle.js'
import type { StrangerMeeting } from '../../membership/conversations/index.js'
import { type Endpoint, type SwimNode, parseEndpoint } from '../../membership/core/index.js'
import { type EventNotifier, CoalescingTimer, type Runtime } from '../../runtime/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { Member } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { Messenger } from '../messages/messenger.js'
import type { GossipDisseminator } from '../dissemination/gossip-disseminator.js'

/**
 * The internal topics for asking a member which cluster it came from, and for announcing that two
 * clusters have merged.
 */
const ORIGIN_TOPIC = 'origin'
const MERGED_TOPIC = 'gyre:merged'
/**
 * How long this member waits before it asks peers which cluster they came from. The delay lets the
 * members of the two clusters discover each other.
 */
const SETTLE_MS = 3_000
/**
 * For this many seconds, a process counts as newly started and a peer counts as newly discovered.
 */
const OLD_SECONDS = 30
/** A refusal is reported once in `OLD_SECONDS` for each of at most this many addresses. */
const MAX_REFUSED_ADDRESSES = 64
const HELP = 'see docs/operations/troubleshooting.md'

/** A member's description of the cluster that it belonged to before a possible merge. */
interface Origin {
  /** The cluster id, which the founding member chose at random. */
  readonly genesis: number
  /** The number of live members that the member knew before the merge. */
  readonly members: number
  /**
   * Whether the member was part of an established cluster and has just discovered other
   * long-running members.
   */
  readonly hasMerged: boolean
}

interface MergeDetectorDeps {
  readonly id: string
  readonly node: Pick<SwimNode, 'genesis'>
  readonly driver: Pick<SwimNetworkAdapter, 'onOtherCluster' | 'strangerObserver'>
  /** Returns whether the seeds point to other members. */
  readonly expectsOthers: () => boolean
  /** See `ClusterJoiner.startedWithSeeds`. */
  readonly startedWithSeeds: () => boolean
  readonly runtime: Runtime
  readonly roster: MemberRoster
  readonly messenger: Messenger
  readonly disseminator: Pick<GossipDisseminator, 'broadcast'>
  readonly notifier: EventNotifier
}

/**
 * Reports when two established clusters with the same name have met, which is usually a mistake.
 * `StrangerCheck` recognises such a meeting during the sync. Its two members then report a refusal
 * themselves, and broadcast a merge, so that every member reports the merge.
 *
 * That check needs the current release on both members, and misses a member that has moved between
 * the clusters with its id and address. These merges are detected afterwards:
 *
 *     a sync shows another founder and no common member ─► the oldest member of each side is queried
 *       ─► both have just met long-running members ─► broadcast to both sides ─► each member reports it
 *
 * A different founder does not prove a merge by itself, because members that start at the same time
 * may each found a cluster.
 */
export class MergeDetector {
  private readonly deps: MergeDetectorDeps
  /**
   * The possible merges that have yet to be checked, keyed by the address of the peer in the other
   * cluster. Each entry names the oldest member of each cluster, and is retained for at most
   * `SETTLE_MS`.
   */
  private readonly pending = new Map<Endpoint, readonly [ours: string, theirs: string]>()
  private isStopped = false
  private cancelReport: (() => void) | undefined
  /** When the refusal for each address was last reported. */
  private readonly refusals = new Map<Endpoint, number>()
  private readonly checkTimer: CoalescingTimer
  private readonly reports = new ReportThrottle(1_000 * OLD_SECONDS)

  constructor(deps: MergeDetectorDeps) {
    this.deps = deps
    this.checkTimer = new CoalescingTimer(deps.runtime, () => this.checkPending())
    deps.driver.onOtherCluster = (at, oldest) => this.recordCandidate(at, oldest)
    deps.driver.strangerObserver = {
      expectsPeers: deps.startedWithSeeds,
      met: (meeting) => this.recordMeeting(meeting),
    }
    const { handlers } = deps.messenger
    handlers.addInternal(ORIGIN_TOPIC, (_body, from) =>
      Buffer.from(JSON.stringify(this.originFor(from))),
    )
    handlers.add(MERGED_TOPIC, ({ body, from }) => this.receive(from, String(body).split(' ')))
  }

  stop(): void {
    this.checkTimer.stop()
    this.cancelReport?.()
    this.isStopped = true
  }

  private recordMeeting(meeting: StrangerMeeting): void {
    if (meeting.conflict !== undefined) return this.reportRefusal(meeting)
    // Both members announce the merge, because each is known only to its own side so far.
    const { address, members, by } = meeting
    this.deps.notifier.enqueue(() => this.announce(`${address} ${members} ${by}`))
  }

  private reportRefusal({ by, address, conflict }: StrangerMeeting): void {
    const { refusals } = this
    const { notifier, runtime } = this.deps
    for (const [other, at] of refusals)
      if (at <= runtime.now() - 1_000 * OLD_SECONDS) refusals.delete(other)
    if (refusals.has(address) || refusals.size === MAX_REFUSED_ADDRESSES) return
    refusals.set(address, runtime.now())
    const what = `refusing to merge two clusters of the same name, which have met because "${by}" contacted ${address} (ID_CONFLICT)`
    const why = `each cluster has a live member "${conflict}"; give each cluster its own name`
    const ownMember =
      'if this is one cluster, and that member was replaced while it was cut off, stop its old process instead'
    const message = `${what}: ${why}; ${ownMember} (${HELP})`
    const error = new GyreError('JOIN_REFUSED', message, { endpoint: address })
    // Listeners must not run while the engine handles the sync.
    notifier.enqueue(() => notifier.fault(error))
  }

  /** Records a possible merge. The roster does not contain the members of the other cluster yet. */
  private recordCandidate(at: Endpoint, theirs: string): void {
    const [ours] = this.deps.roster
      .live()
      .toSorted((one, other) => one.incarnation - other.incarnation)
    this.pending.set(at, [ours.id, theirs])
    this.checkTimer.schedule(SETTLE_MS)
  }

  private async checkPending(): Promise<void> {
    const pending = [...this.pending]
    this.pending.clear()
    for (const [at, oldest] of pending) {
      const [ours, theirs] = await Promise.all(oldest.map((id) => this.originOf(id)))
      if (ours.hasMerged && theirs.hasMerged) this.announce(`${at} ${theirs.members}`)
    }
  }

  private announce(merge: string): void {
    try {
      void this.deps.disseminator.broadcast(MERGED_TOPIC, Buffer.from(merge), false)
    } catch {
      // There is no room for another broadcast, so at least this member reports the merge.
      this.receive(this.deps.id, merge.split(' '))
    }
  }

  private async originOf(id: string): Promise<Partial<Origin>> {
    if (id === this.deps.id) return this.originFor(id)
    const answer = this.deps.messenger.callInternal(id, ORIGIN_TOPIC, Buffer.of())
    const read = answer.then((bytes) => Object(JSON.parse(String(bytes))) as Partial<Origin>)
    return read.catch(() => ({}))
  }

  private originFor(asker: string): Origin {
    const { runtime, roster, node } = this.deps
    const oldest = runtime.epochSeconds() - OLD_SECONDS
    const strangers = this.newcomers.filter(
      ({ id, incarnation }) => id !== asker && incarnation < oldest,
    )
    const members = roster.live().length - this.newcomers.length
    // A member that was alone while waiting for its seeds does not count as a separate cluster. It
    // has merely joined late.
    const wasCluster = !this.isYoung && (members > 1 || !this.deps.expectsOthers())
    return { genesis: node.genesis, members, hasMerged: wasCluster && strangers.length > 0 }
  }

  /** Whether this member has only just started. */
  private get isYoung(): boolean {
    return this.isNew(this.deps.id)
  }

  /** The live members that this member has only recently discovered. */
  private get newcomers(): Member[] {
    return this.deps.roster.live().filter(({ id }) => this.isNew(id))
  }

  private isNew(id: string): boolean {
    const { roster, runtime } = this.deps
    return roster.seen(id).metAt > runtime.now() - 1_000 * OLD_SECONDS
  }

  /**
   * Reports a merge that was caused by a member's seed. Duplicates are suppressed, because several
   * members may detect the same merge.
   */
  private receive(from: string, [address, members, ...initiator]: readonly string[]): void {
    const { runtime } = this.deps
    const seed = parseEndpoint(address)
    if (this.isStopped || !this.reports.admit(runtime.now())) return
    if (initiator.length === 0) return this.report(from, seed, members)
    // An announcement that names the initiator can arrive before the new members are known.
    this.cancelReport = runtime.after(SETTLE_MS, () =>
      this.report(initiator.join(' '), seed, members),
    )
  }

  private report(by: string, seed: Endpoint, members: string): void {
    // A member that has just started sees every peer as new, so it uses the member count from the
    // report instead of its own count.
    const count = this.isYoung ? Number(members) : this.newcomers.length
    const met = `merged with another cluster of the same name through seed ${seed} and gained ${count} members`
    const advice = `the seed is configured on "${by}"; to separate the clusters, ${HELP}`
    this.deps.notifier.fault(new GyreError('CLUSTERS_MERGED', `${met} (${advice})`))
  }
}
