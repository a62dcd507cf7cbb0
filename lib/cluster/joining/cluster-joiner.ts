import { isLoopback, isWildcard, splitEndpoint } from '../../base/endpoint.js'
import { GyreError } from '../../base/error.js'
import type { SyncOutcome, SyncPolicy } from '../../membership/conversations/index.js'
import type { Endpoint } from '../../membership/core/index.js'
import {
  seedsOf,
  type Discovery,
  type Found,
  type Lookup,
  type Seed,
} from '../../membership/discovery/index.js'
import { waitAtMost, type Runtime, type EventNotifier } from '../../runtime/index.js'
import type { SwimNetworkAdapter } from '../driver/swim-network-adapter.js'
import type { Member } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import { DepartedSeedWatcher } from './departed-seed-watcher.js'
import type { RememberedPeers } from './remembered-peers.js'
import { SeedRanking } from './seed-ranking.js'
import { type Split, SplitDetector } from './split-detector.js'
import { Backoff } from '../../base/backoff.js'

/**
 * The number of seeds that are contacted concurrently, and how long to wait for them before also
 * contacting the next batch.
 */
const SEED_BATCH_SIZE = 10
const NEXT_SEEDS_MS = 500
/** The initial and maximum delay of the exponential backoff between join attempts. */
const RETRY_DELAY_MS = 200
const MAX_RETRY_DELAY_MS = 5_000
/**
 * While all seeds refuse connections, the first `MAX_QUICK_RETRIES` attempts follow each other after
 * about `QUICK_RETRY_MS`. This member then finds a starting seed before that seed acquires slots on
 * its own, which it does after `COLD_START_ALONE_MS`.
 */
const QUICK_RETRY_MS = 250
const MAX_QUICK_RETRIES = 120
/** The shortest time between two searches that an adapter has requested. */
const CONTACT_INTERVAL_MS = 2_000
/** How long `refresh` waits for the seeds, whose hosts may be down. */
const REFRESH_MS = 250

/** An address that has neither accepted nor refused a connection, or a lookup without a result. */
interface SilentSeed {
  readonly name: string
  /** Whether the seed is part of a fixed list, which may name hosts that do not exist. */
  readonly isFixed: boolean
  /** Whether an attempt to connect has finished. */
  readonly wasTried: boolean
  /** Whether the seed comes from a registry, in which every running member keeps an entry. */
  readonly isRegistered: boolean
}

interface ClusterJoinerDeps {
  readonly discovery: Discovery
  /**
   * Finds only the configured seeds, whereas `discovery` also returns the addresses from the
   * snapshot.
   */
  readonly given: Discovery
  /** Whether the options name any seed or discovery source. */
  readonly hasSources: boolean
  /** Whether every configured seed is an address that cannot change. */
  readonly hasLiteralSeeds?: boolean
  readonly runtime: Runtime
  readonly driver: Pick<SwimNetworkAdapter, 'node' | 'syncWith' | 'transport'>
  readonly roster: Pick<MemberRoster, 'all' | 'get' | 'isLive' | 'live'>
  readonly notifier: Pick<EventNotifier, 'fault'>
  readonly remembered: Pick<RememberedPeers, 'expectedAt'>
  /** The merge detector, which stops together with the joiner. */
  readonly mergeDetector: { stop(): void }
}

/**
 * Joins the cluster through its seeds, and rejoins whenever this member is left without peers. Each
 * attempt resolves the seeds again, and attempts continue indefinitely with exponential backoff.
 */
export class ClusterJoiner {
  /**
   * Whether other members may exist. This is also true if discovery returns no addresses, because
   * the members may not have been discovered yet.
   */
  expectsOthers = false
  /** The value of `expectsOthers` after the first lookup. */
  startedWithSeeds: boolean | undefined
  /**
   * Whether this member is itself a seed, and all other seeds refused the latest connections. No other
   * seed is running then, and one that starts later will contact this member.
   */
  isFirstSeed = false
  /** A seed from the latest attempt that is on another host, if there is such a seed. */
  remoteSeed: Endpoint | undefined
  /** When this member last started to search for peers. Infinity if it has never been alone. */
  aloneSince: number = Infinity
  /** `stop` spares this watcher, because a leaving member still owns slots. */
  readonly departedSeeds: DepartedSeedWatcher
  private readonly deps: ClusterJoinerDeps
  private readonly backoff = new Backoff(RETRY_DELAY_MS, MAX_RETRY_DELAY_MS)
  /** The outcome of the latest finished sync with each current seed. */
  private readonly contacts = new Map<Endpoint, SyncOutcome>()
  /** The syncs in flight whose seed has accepted the connection. */
  private readonly connected = new Set<{ readonly seed: Endpoint }>()
  private readonly splits: SplitDetector
  private areSeedsClosed = false
  private lookupsInFlight = 0
  /** Whether the seeds have changed during a lookup, whose result may therefore be outdated. */
  private isLookupStale = false
  private quickRetries = 0
  private nextContactAt = -Infinity
  private refreshing: Promise<unknown> | undefined
  private hasMetRegistry = false
  private hasReportedRenewal = false
  private hasReportedRejection = false
  private trying = false
  private stopped = false
  private cancelRetry: () => void = () => {}
  private cancelWatch: () => void = () => {}
  private cancelRefresh: () => void = () => {}
  private stopDiscovery: () => void = () => {}
  private withdraw: (() => void) | undefined

  constructor(deps: ClusterJoinerDeps) {
    this.deps = deps
    this.splits = new SplitDetector(deps)
    this.departedSeeds = new DepartedSeedWatcher({
      runtime: deps.runtime,
      roster: deps.roster,
      seeds: () => (deps.hasSources && !this.isListed ? this.givenSeeds : undefined),
      firstSeed: () => (deps.hasLiteralSeeds ? this.withoutSelf(this.givenSeeds)[0] : undefined),
      lookUp: () => this.findSeeds(),
      sync: (seed) => this.sync(seed),
    })
  }

  /**
   * Makes the first attempt to join. If a seed rejects this member, retries for up to `retryForMs`,
   * because the seed's address may be stale and belong to another cluster. The member must not
   * start on its own in the meantime. If its encryption key were wrong, it would take every slot
   * while the real cluster still owns them.
   * @throws GyreError the last rejection
   */
  async joinFirst(retryForMs: number): Promise<boolean> {
    const { runtime, notifier } = this.deps
    const endsAt = runtime.now() + retryForMs
    const backoff = new Backoff(RETRY_DELAY_MS, MAX_RETRY_DELAY_MS)
    for (;;) {
      const waitMs = backoff.next()
      try {
        return await this.attempt()
      } catch (rejection) {
        if (this.stopped || runtime.now() + waitMs > endsAt) throw rejection
        notifier.fault(rejection)
      }
      await new Promise<void>((resolve) => (this.cancelRetry = runtime.after(waitMs, resolve)))
    }
  }

  /**
   * Tries every seed until one accepts this member, and returns whether one did.
   * @throws GyreError the first rejection, if seeds responded but none accepted this member
   */
  async attempt(): Promise<boolean> {
    const { table, self } = this.deps.driver.node
    this.withdraw ??=
      this.deps.discovery.announce?.(table.endpoint(self), table.id(self)) ?? (() => {})
    const { endpoints, failures } = await this.findSeeds()
    if (this.stopped) return false
    for (const failure of failures) this.deps.notifier.fault(failure)
    const seeds = this.withoutSelf(endpoints)
    this.remoteSeed = seeds.find((seed) => !this.isOnThisHost(seed))
    const isUnknown = this.deps.hasSources && endpoints.length === 0
    this.expectsOthers = isUnknown || seeds.length + failures.length > 0
    this.startedWithSeeds ??= this.expectsOthers
    // The cluster may have rotated its key since this member was configured, so try each configured
    // key in turn.
    const { transport } = this.deps.driver
    const refusals = new Map<Endpoint, Error>()
    const [, ...otherKeys] = transport.keyIds ?? []
    for (const keyId of [undefined, ...otherKeys]) {
      const result = await this.tryAll(seeds, keyId)
      this.areSeedsClosed =
        seeds.length > 0 && seeds.every((seed) => this.contacts.get(seed) === 'closed')
      this.isFirstSeed =
        this.areSeedsClosed && failures.length === 0 && seeds.length < endpoints.length
      if (result === true && keyId !== undefined) transport.useKey?.(keyId)
      if (result === true || result.size === 0) return result === true
      for (const [seed, refusal] of result) if (!refusals.has(seed)) refusals.set(seed, refusal)
    }
    // Ignore rejections from addresses that only the snapshot lists, because they may belong to
    // another cluster by now.
    const { endpoints: given } = await this.deps.given.find()
    const counting = given.find((seed) => refusals.has(seed))
    if (counting !== undefined) throw refusals.get(counting) as Error
    return false
  }

  /**
   * Tries every seed with one encryption key. Resolves with true as soon as a seed accepts this
   * member, without waiting for seeds that hang. If no seed accepts it, resolves with the
   * rejections.
   */
  private async tryAll(
    seeds: readonly Endpoint[],
    keyId: string | undefined,
    explicit?: Found,
  ): Promise<true | ReadonlyMap<Endpoint, Error>> {
    const { runtime } = this.deps
    const refusals = new Map<Endpoint, Error>()
    let isIn = false
    const { promise: entered, resolve: enter } = Promise.withResolvers<void>()
    const ranking = new SeedRanking(seeds)
    const attempt = async (seed: Endpoint): Promise<void> => {
      const policy: SyncPolicy = {
        postpone: (cluster) => !explicit && ranking.postpone(seed, cluster),
        isExpected: (addresses) => ranking.isLikely(seed, addresses),
      }
      try {
        if (!(await this.sync(seed, keyId, explicit, policy))) return
        isIn = true
        enter()
      } catch (refusal) {
        refusals.set(seed, refusal as Error)
      }
    }
    const attempts: Promise<void>[] = []
    for (let at = 0; at < seeds.length; at += SEED_BATCH_SIZE) {
      attempts.push(...seeds.slice(at, at + SEED_BATCH_SIZE).map(attempt))
      const ends = [entered, Promise.all(attempts)]
      const isLast = at + SEED_BATCH_SIZE >= seeds.length
      const waitForBatch = () => waitAtMost(runtime, NEXT_SEEDS_MS, Promise.race(ends))
      await (isLast ? Promise.race([...ends, ranking.doubted]) : waitForBatch())
      if (ranking.hasDoubts) {
        if (isLast) await waitForBatch()
        await this.retryPostponed(ranking.take(), attempt)
        if (isLast) await Promise.race(ends)
      }
      if (isIn) return true
    }
    return refusals
  }

  /**
   * Syncs with the postponed seeds in order until one accepts this member. The remaining seeds that
   * are not members by then belong to other clusters, and are contacted in the background.
   */
  private async retryPostponed(
    seeds: readonly Endpoint[],
    attempt: (seed: Endpoint) => Promise<void>,
  ): Promise<void> {
    for (const seed of seeds) {
      if (this.stopped) return
      if (this.isAlone) await attempt(seed)
      else if (!this.deps.roster.live().some(({ endpoint }) => endpoint === seed))
        void attempt(seed)
    }
  }

  /**
   * Joins through an additional seed.
   * @throws GyreError the same errors as `Cluster.join`
   */
  async joinVia(seed: Seed): Promise<void> {
    const found = await seedsOf([seed], this.deps.given.lookupControl).find()
    const { endpoints, failures } = found
    const others = this.withoutSelf(endpoints)
    const result = await this.tryAll(others, undefined, found)
    if (result === true) return
    const [refusal] = result.values()
    if (refusal !== undefined) throw refusal
    const [cause] = failures
    const why =
      cause === undefined
        ? 'did not respond; check the address and that the member is running'
        : `could not be resolved: ${cause.message}`
    throw new GyreError('SEED_UNREACHED', `${String(seed)} ${why}`, { cause })
  }

  /**
   * Retries the join in the background for as long as this member has no peers. It is safe to call
   * this method repeatedly.
   */
  keepTrying(): void {
    if (this.trying || this.stopped) return
    this.trying = true
    this.aloneSince = this.deps.runtime.now()
    this.backoff.reset()
    this.quickRetries = 0
    this.scheduleRetry()
  }

  /**
   * Starts syncing periodically with a random seed that is not the address of a live member. This
   * merges clusters that were partitioned or that started separately.
   */
  watch(intervalMs: number): void {
    if (this.stopped) return
    this.scheduleHeal(intervalMs)
    const { discovery } = this.deps
    this.stopDiscovery = discovery.watch?.(() => void this.onSeedsChanged()) ?? (() => {})
  }

  private scheduleHeal(intervalMs: number): void {
    if (this.stopped) return
    this.cancelWatch = this.deps.runtime.after(intervalMs, () => this.heal(intervalMs))
  }

  /** Contacts the seeds again after the discovery source has reported a change. */
  private async onSeedsChanged(): Promise<void> {
    if (this.stopped) return
    const failure = this.renewalFailure
    if (failure !== undefined && !this.hasReportedRenewal) this.deps.notifier.fault(failure)
    this.hasReportedRenewal = failure !== undefined
    // A new lookup would only share the result of the lookup that is in flight.
    this.isLookupStale ||= this.lookupsInFlight > 0
    if (this.isAlone)
      await this.attempt().catch((error: GyreError) => this.deps.notifier.fault(error))
    else await this.tryMissing()
  }

  stop(): void {
    this.stopped = true
    this.deps.mergeDetector.stop()
    this.cancelRetry()
    this.cancelWatch()
    this.cancelRefresh()
    this.runCleanup(this.stopDiscovery)
    this.stopDiscovery = () => {}
    // A registry must list this member while it owns slots, or a new member could acquire them too.
    if (!this.hasRegistry) this.deregister()
  }

  /** Removes this member's address from the discovery sources. */
  deregister(): void {
    this.runCleanup(this.withdraw)
    this.withdraw = () => {}
  }

  /** Also cancels the lookups, which `stop` spares so that `joinVia` can finish during a leave. */
  close(): void {
    this.stop()
    this.departedSeeds.stop()
    this.deregister()
    this.deps.given.lookupControl?.abort()
  }

  /**
   * Calls a cleanup function of a discovery source. The function may be user code, and an error in
   * it must not prevent the shutdown.
   */
  private runCleanup(call: (() => void) | undefined): void {
    try {
      call?.()
    } catch (error) {
      this.deps.notifier.fault(error, 'a discovery source')
    }
  }

  private async heal(intervalMs: number): Promise<void> {
    // A member without peers is already retrying all its seeds.
    if (!this.isAlone) await this.tryMissing()
    this.scheduleHeal(intervalMs)
  }

  /** Syncs with several seeds that are not live members, unless that has just been done. */
  contactMissing(): void {
    const now = this.deps.runtime.now()
    // A member without peers is already retrying all its seeds.
    if (this.isAlone || now < this.nextContactAt) return
    this.nextContactAt = now + CONTACT_INTERVAL_MS
    void this.tryMissing(SEED_BATCH_SIZE)
  }

  /**
   * Syncs with the seeds, which know a new member before gossip has announced it, or are that member.
   * Returns undefined if this member has no other seed, or knows of no other member.
   */
  refresh(): Promise<unknown> | undefined {
    if (this.refreshing !== undefined) return this.refreshing
    const { roster, runtime } = this.deps
    const seeds = this.withoutSelf(this.givenSeeds).slice(0, SEED_BATCH_SIZE)
    if (seeds.length === 0 || roster.all().length === 1) return undefined
    const syncs = Promise.allSettled(seeds.map((seed) => this.sync(seed)))
    this.refreshing = waitAtMost(runtime, REFRESH_MS, syncs)
    return this.refreshing.finally(() => (this.refreshing = undefined))
  }

  private async tryMissing(count: number = 1): Promise<void> {
    const { endpoints } = await this.findSeeds()
    const live = new Set(this.deps.roster.live().map(({ endpoint }) => endpoint))
    const missing = this.withoutSelf(endpoints).filter((seed) => !live.has(seed))
    const first = (this.deps.runtime.random() >>> 0) % missing.length
    const seeds = [...missing.slice(first), ...missing.slice(0, first)].slice(0, count)
    // Ignore rejections, because they were already reported during the initial join.
    if (!this.stopped) await Promise.allSettled(seeds.map((seed) => this.sync(seed)))
  }

  /**
   * Syncs with a seed, and returns false if the seed cannot be reached. `explicit` is the lookup that
   * returned the seed, if the seed was passed to `joinVia`.
   * @throws GyreError if the seed rejects this member
   */
  private async sync(
    seed: Endpoint,
    keyId?: string,
    explicit?: Found,
    policy?: SyncPolicy,
  ): Promise<boolean> {
    const { driver, remembered } = this.deps
    const expectedIds = explicit ? explicit.ids?.get(seed) : remembered.expectedAt(seed)
    const attempt = { seed }
    let outcome: SyncOutcome = 'failed'
    try {
      const isJoining = !driver.node.started
      outcome = await driver.syncWith(seed, isJoining, keyId, expectedIds, {
        ...policy,
        isExplicit: explicit !== undefined,
        onConnected: () => this.connected.add(attempt),
      })
      return outcome === 'accepted'
    } catch (rejection) {
      if (explicit === undefined) this.reportFirstRejection(seed, keyId, rejection)
      throw rejection
    } finally {
      this.connected.delete(attempt)
      this.contacts.set(seed, outcome)
      if (outcome !== 'accepted') this.splits.contactFailed(seed)
    }
  }

  /**
   * Members with the same wrong key find each other in a registry. Their joins succeed, so no attempt
   * would report that the other members have rejected them.
   */
  private reportFirstRejection(seed: Endpoint, keyId: string | undefined, error: unknown): void {
    const hasUntriedKeys =
      this.isAlone && keyId !== this.deps.driver.transport.keyIds?.slice(1).at(-1)
    if (this.hasReportedRejection || hasUntriedKeys || !this.registeredSeeds.includes(seed)) return
    this.hasReportedRejection = true
    this.deps.notifier.fault(error)
  }

  private async findSeeds(): Promise<Found> {
    this.lookupsInFlight++
    const found = await this.deps.discovery.find()
    if (--this.lookupsInFlight === 0 && this.isLookupStale && !this.stopped) {
      this.isLookupStale = false
      this.cancelRefresh()
      this.cancelRefresh = this.deps.runtime.after(RETRY_DELAY_MS, () => this.onSeedsChanged())
    }
    const current = new Set(found.endpoints)
    for (const seed of this.contacts.keys()) if (!current.has(seed)) this.contacts.delete(seed)
    this.hasMetRegistry ||= !this.hasRegistry || this.unmetInRegistry().length === 0
    const { table, self } = this.deps.driver.node
    if (!this.stopped) this.splits.update(this.lookups, table.endpoint(self))
    return found
  }

  /** Records that a member has come or gone, which outdates the latest sync with its address. */
  livenessChanged({ endpoint, isSelf }: Pick<Member, 'endpoint' | 'isSelf'>): void {
    this.contacts.delete(endpoint)
    if (!isSelf && this.deps.hasSources) this.departedSeeds.review()
  }

  /** The configured seeds that have accepted a connection, but have not responded on it. */
  get lateSeeds(): Endpoint[] {
    const connected = new Set([...this.connected].map(({ seed }) => seed))
    return this.givenSeeds.filter((seed) => {
      return connected.has(seed) || this.contacts.get(seed) === 'late'
    })
  }

  /** The configured seeds, or none if this member is one of them. */
  get seedsIfUnlisted(): Endpoint[] {
    return this.isListed ? [] : this.givenSeeds
  }

  /**
   * Returns the configured seeds behind which an unreached member may be running. The addresses from
   * the snapshot are left out, because they are often obsolete after a restart of the whole cluster.
   */
  silentSeeds(): SilentSeed[] {
    const { driver, roster } = this.deps
    const live = new Set(roster.live().map(({ endpoint }) => endpoint))
    const isSilent = (seed: Endpoint): boolean => {
      // `localhost` can resolve to an address family that this host has disabled.
      const isOtherFamily = seed.startsWith('[') !== driver.transport.endpoint.startsWith('[')
      if (live.has(seed) || (isOtherFamily && isLoopback(seed))) return false
      const outcome = this.contacts.get(seed)
      return outcome !== 'accepted' && outcome !== 'closed'
    }
    return this.lookups.flatMap(({ name, endpoints, isAnswered, registry, isFixed = false }) => {
      const isRegistered = registry !== undefined
      const silent = this.withoutSelf(endpoints).filter(isSilent)
      const seeds = silent.map((one): SilentSeed => ({
        name: one,
        isFixed,
        isRegistered,
        wasTried: this.contacts.has(one),
      }))
      const lookup = { name: `the lookup of ${name}`, isFixed, isRegistered, wasTried: false }
      return isAnswered ? seeds : seeds.concat(lookup)
    })
  }

  /**
   * Names the silent members and the incomplete lookups of the registries. Once a lookup has left none,
   * the result stays empty, so that a running member does not depend on the database.
   */
  unmetInRegistry(): string[] {
    const seeds = this.hasMetRegistry ? [] : this.silentSeeds()
    return seeds.filter(({ isRegistered }) => isRegistered).map(({ name }) => name)
  }

  get hasRegistry(): boolean {
    return this.lookups.some(({ registry }) => registry !== undefined)
  }

  /** The error with which this member keeps failing to renew its entry in a registry. */
  get renewalFailure(): GyreError | undefined {
    return this.lookups.map(({ registry }) => registry?.failure()).find(Boolean)
  }

  /** The split that the entries of a registry prove. A member that is leaving no longer reads them. */
  get split(): Split | undefined {
    return this.stopped ? undefined : this.splits.split
  }

  /** A seed that shows that other members use the address family that this member cannot reach. */
  get foreignSeed(): Endpoint | undefined {
    const { table, self } = this.deps.driver.node
    const isIPv6 = table.endpoint(self).startsWith('[')
    const isForeign = (seed: Endpoint): boolean => seed.startsWith('[') !== isIPv6
    // A registry has one address for each member, whereas a host name can have one in each family.
    const registered = this.withoutSelf(this.registeredSeeds.filter(isForeign))
    if (registered.length > 0 || !this.isAlone) return registered[0]
    const all = this.givenSeeds
    const others = this.withoutSelf(all)
    // If only this host is listed, later members will look for this member at those addresses.
    const seeds = others.length > 0 ? others : all.filter((seed) => !isLoopback(seed))
    return seeds.every(isForeign) ? seeds[0] : undefined
  }

  private get lookups(): readonly Lookup[] {
    return this.deps.given.lookups?.() ?? []
  }

  private get givenSeeds(): Endpoint[] {
    return [...new Set(this.lookups.flatMap(({ endpoints }) => endpoints))]
  }

  /** Whether a configured seed leads to this member, if only through address translation. */
  get isListed(): boolean {
    const seeds = this.givenSeeds
    if (this.withoutSelf(seeds).length < seeds.length) return true
    return seeds.some((seed) => this.contacts.get(seed) === 'self')
  }

  private get registeredSeeds(): Endpoint[] {
    return this.lookups.flatMap(({ registry, endpoints }) => (registry ? endpoints : []))
  }

  private get isAlone(): boolean {
    return this.deps.driver.node.liveCount === 1
  }

  /**
   * Removes the seeds that stand for this member. Apart from the advertised address, these are the
   * other addresses on which the member listens, and this machine's addresses in the other family,
   * which a name with both A and AAAA records also returns.
   */
  private withoutSelf(seeds: readonly Endpoint[]): Endpoint[] {
    const { node, transport } = this.deps.driver
    const advertised = node.table.endpoint(node.self)
    const bound = splitEndpoint(transport.endpoint)
    return seeds.filter((seed) => {
      if (seed === advertised) return false
      const { ip, port } = splitEndpoint(seed)
      const isOtherFamily = ip.includes(':') !== bound.ip.includes(':')
      return !(
        port === bound.port &&
        (isOtherFamily || isWildcard(bound.ip)) &&
        this.isOnThisHost(seed)
      )
    })
  }

  private isOnThisHost(endpoint: Endpoint): boolean {
    const { ip } = splitEndpoint(endpoint)
    return isLoopback(endpoint) || this.deps.runtime.addresses?.().includes(ip) === true
  }

  private scheduleRetry(): void {
    // Add jitter so that the members of a starting cluster do not all retry at the same time.
    const jitter = 0.5 + (this.deps.runtime.random() >>> 0) / 2 ** 32
    const isQuick = this.areSeedsClosed && this.quickRetries++ < MAX_QUICK_RETRIES
    const delayMs = isQuick ? QUICK_RETRY_MS : this.backoff.next()
    this.cancelRetry = this.deps.runtime.after(delayMs * jitter, () => this.retry())
  }

  private async retry(): Promise<void> {
    if (this.isAlone && !this.stopped) {
      await this.attempt().catch((error: GyreError) => this.deps.notifier.fault(error))
    }
    this.trying = this.isAlone && !this.stopped
    if (this.trying) this.scheduleRetry()
  }
}
