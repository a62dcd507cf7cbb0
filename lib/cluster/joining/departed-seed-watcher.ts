import type { Endpoint } from '../../membership/core/index.js'
import { waitAtMost, type Runtime } from '../../runtime/index.js'
import type { MemberRoster } from '../members/member-roster.js'

/** The pause between two rounds. A round is at most as long again, and a restarted seed waits for both. */
const INTERVAL_MS = 250
/** The number of members that watch. Several do, because their seeds may differ, or one may be blocked. */
const WATCHERS = 3
/** The number of rounds that look the seeds up again, because a seed may return at another address. */
const MAX_LOOKUPS = 120
/** The number of seeds that one round contacts. */
const MAX_SEEDS = 10

interface DepartedSeedWatcherDeps {
  readonly runtime: Runtime
  readonly roster: Pick<MemberRoster, 'all' | 'live'>
  /** Returns the configured seeds from the latest lookup, or undefined if this member is one of them. */
  seeds(): readonly Endpoint[] | undefined
  /** Returns the first seed other than this member, provided that all seeds are literal addresses. */
  firstSeed(): Endpoint | undefined
  lookUp(): Promise<unknown>
  /** Syncs with a seed, and resolves with whether the seed has accepted this member. */
  sync(seed: Endpoint): Promise<boolean>
}

/**
 * Contacts the seeds frequently while none of them is a member. A seed that restarts then knows no
 * running member, and would found a second ring unless a member reaches it within its short wait.
 * The first seed is also contacted after its leave, because that member often has no seeds of its own.
 * A leaving member watches until its handoffs have finished, because it owns slots until then.
 */
export class DepartedSeedWatcher {
  private readonly deps: DepartedSeedWatcherDeps
  private isWatching = false
  /** Whether a seed has responded at an address that no member advertises, such as that of a proxy. */
  private hasReachedAlias = false
  private isStopped = false
  private cancelRound: () => void = () => {}

  constructor(deps: DepartedSeedWatcherDeps) {
    this.deps = deps
  }

  /** Starts watching if that is necessary. Call this method when another member has come or gone. */
  review(): void {
    this.hasReachedAlias = false
    if (this.isWatching) return
    this.isWatching = true
    this.schedule(0)
  }

  stop(): void {
    this.isStopped = true
    this.cancelRound()
  }

  private schedule(round: number): void {
    const { runtime } = this.deps
    if (this.isStopped) return
    this.cancelRound = runtime.after(INTERVAL_MS, async () => {
      this.isWatching = !this.hasReachedAlias && this.watchedSeeds() !== undefined
      if (!this.isWatching) return
      // An attempt to connect to a host that is down lasts much longer than a round.
      await waitAtMost(runtime, INTERVAL_MS, this.contact(round))
      this.schedule(round + 1)
    })
  }

  /** Returns the seeds to contact, or undefined if this member need not watch. */
  private watchedSeeds(): readonly Endpoint[] | undefined {
    const { roster } = this.deps
    const [seeds, first, members] = [this.deps.seeds(), this.deps.firstSeed(), roster.live()]
    if (!members.slice(0, WATCHERS).some(({ isSelf }) => isSelf)) return undefined
    const isLive = (seed: Endpoint): boolean => members.some(({ endpoint }) => endpoint === seed)
    if (seeds !== undefined && !seeds.some(isLive)) return seeds.slice(0, MAX_SEEDS)
    if (first === undefined || isLive(first)) return undefined
    const hasLeft = roster
      .all()
      .some(({ endpoint, state }) => endpoint === first && state === 'left')
    return hasLeft ? [first] : undefined
  }

  private async contact(round: number): Promise<void> {
    const { roster } = this.deps
    if (round < MAX_LOOKUPS) await this.deps.lookUp()
    if (this.isStopped) return
    const seeds = this.watchedSeeds() ?? []
    const syncWith = async (seed: Endpoint): Promise<void> => {
      const isAccepted = await this.deps.sync(seed).catch(() => false)
      this.hasReachedAlias ||= isAccepted && roster.all().every(({ endpoint }) => endpoint !== seed)
    }
    await Promise.all(seeds.map(syncWith))
  }
}
