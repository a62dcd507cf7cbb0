import { GyreError } from '../../base/error.js'
import type { EventNotifier, Runtime } from '../../runtime/index.js'
import type { RingListFetcher } from '../dissemination/ring-list-fetcher.js'
import type { ClusterJoiner } from '../joining/cluster-joiner.js'
import type { MemberRoster } from '../members/member-roster.js'
import type { ProcessTracker } from '../members/process-tracker.js'

/** How long a member waits for peers that no discovery source lists, and that may not exist. */
const MAX_WAIT_MS = 300_000
/** The number of peers that a message names. */
const MAX_NAMES = 5

interface SilentPeersDeps {
  readonly runtime: Pick<Runtime, 'now'>
  readonly joiner: Pick<
    ClusterJoiner,
    'aloneSince' | 'contactMissing' | 'hasRegistry' | 'silentSeeds' | 'unmetInRegistry'
  >
  readonly roster: Pick<MemberRoster, 'live'>
  readonly processes: Pick<ProcessTracker, 'lostMembers'>
  readonly ringListFetcher: Pick<RingListFetcher, 'lacks'>
  readonly notifier: Pick<EventNotifier, 'fault'>
}

/** Distinguishes a ring that has no other members from a ring whose other members do not respond. */
export class SilentPeers {
  private readonly deps: SilentPeersDeps
  private hasReported = false

  constructor(deps: SilentPeersDeps) {
    this.deps = deps
  }

  /**
   * Names the peers that must respond before this member may conclude that no other member has a
   * ring's data, or returns undefined if there are none. Emits a fault if the wait has expired.
   */
  awaited(ring: string): string | undefined {
    const { runtime, joiner, roster, notifier } = this.deps
    const unlisted = this.unlistedMembers()
    if (unlisted.length > 0) return listNames(unlisted)
    // Once this member has been alone, a peer does not end the wait, because it may be isolated too.
    if (roster.live().length > 1 && joiner.aloneSince === Infinity) return undefined
    joiner.contactMissing()
    const seeds = joiner.silentSeeds()
    const names = listNames([...seeds.map(({ name }) => name), ...this.lostMembers(ring)])
    const isOverdue = runtime.now() - joiner.aloneSince >= MAX_WAIT_MS
    if (names === undefined || !isOverdue || seeds.some(({ isFixed }) => !isFixed)) return names
    if (this.hasReported) return undefined
    this.hasReported = true
    const message = `this member has stopped waiting for ${names} after five minutes without a response, and reports that it is ready without the data of "${ring}"; if other members are running, stop the rollout and check the network, and pass minMembers: 2 to joinCluster to prevent a recurrence`
    notifier.fault(new GyreError('SEED_UNREACHED', message, { ring }))
    return undefined
  }

  /**
   * Names what must respond before this member has met every member of its registries, or returns
   * undefined. Other sources cannot support such a wait, because they may list a silent address forever.
   */
  awaitedInRegistry(): string | undefined {
    const { joiner } = this.deps
    if (!joiner.hasRegistry) return undefined
    const seeds = joiner.unmetInRegistry()
    if (seeds.length > 0) joiner.contactMissing()
    return listNames([...seeds, ...this.unlistedMembers()])
  }

  /** Returns whether this member has failed to reach a peer that may be a member of a ring. */
  hasUnreached(ring: string): boolean {
    const seeds = this.deps.joiner.silentSeeds()
    return seeds.some(({ wasTried }) => wasTried) || this.lostMembers(ring).length > 0
  }

  /** Returns the live members whose rings are not known yet. */
  private unlistedMembers(): string[] {
    const { roster, ringListFetcher } = this.deps
    return roster
      .live()
      .flatMap(({ id, endpoint }) => (ringListFetcher.lacks(id) ? [endpoint] : []))
  }

  private lostMembers(ring: string): string[] {
    return this.deps.processes.lostMembers(ring).map(({ endpoint }) => endpoint)
  }
}

function listNames(all: readonly string[]): string | undefined {
  const names = [...new Set(all)]
  if (names.length === 0) return undefined
  const rest = names.length > MAX_NAMES ? ` and ${names.length - MAX_NAMES} more` : ''
  return names.slice(0, MAX_NAMES).join(', ') + rest
}
