import { GyreError } from '../../base/error.js'
import type { Endpoint } from '../../core/index.js'
import { seedsOf, type Discovery, type Seed } from '../../discovery/index.js'
import { waitAtMost, type Runtime, type EventNotifier } from '../../runtime/index.js'
import type { Driver } from '../driver/network-driver.js'
import type { Roster } from '../members/member-roster.js'
import type { RememberedPeers } from './remembered-peers.js'

/** Seeds that are tried together; and the longest wait for them before the next ones are tried, too. */
const SEEDS_AT_ONCE = 10
const NEXT_SEEDS_MS = 500
/** The wait before the first retry; doubled each time, up to the maximum. */
const RETRY_MS = 200
const RETRY_MS_MAX = 5_000

interface JoinerParts {
  readonly discovery: Discovery
  /** The seeds of the options: `discovery` has those of the snapshot, too. */
  readonly given: Discovery
  /** Whether the options name any seed or discovery source. */
  readonly hasSources: boolean
  readonly runtime: Runtime
  readonly driver: Pick<Driver, 'node' | 'syncWith' | 'transport'>
  readonly roster: Pick<Roster, 'live'>
  readonly notifier: Pick<EventNotifier, 'fault'>
  readonly remembered: Pick<RememberedPeers, 'expectedAt'>
  /** The merge detector, which stops together with the joiner. */
  readonly encounters: { stop(): void }
}

/**
 * Joins the cluster through its seeds, and again whenever we are alone. Each attempt asks the
 * discovery for seeds anew; attempts go on for ever, with growing pauses.
 */
export class Joiner {
  /** Whether other members may exist. An empty answer from discovery means that they are not known yet. */
  expectsOthers = false
  private readonly parts: JoinerParts
  private retryMs = RETRY_MS
  private trying = false
  private stopped = false
  private cancelRetry: () => void = () => {}
  private cancelWatch: () => void = () => {}
  private stopDiscovery: () => void = () => {}
  private withdraw: (() => void) | undefined

  constructor(parts: JoinerParts) {
    this.parts = parts
  }

  /**
   * Makes the first attempt to join, and repeats it for `retryForMs` while rejected: a stale address may
   * belong to another cluster. The member must not start alone meanwhile, because with a wrong key it would
   * take every slot beside the real cluster.
   * @throws GyreError the last rejection
   */
  async joinFirst(retryForMs: number): Promise<boolean> {
    const { runtime, notifier } = this.parts
    const endsAt = runtime.now() + retryForMs
    for (let waitMs = RETRY_MS; ; waitMs = Math.min(RETRY_MS_MAX, 2 * waitMs)) {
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
   * Tries all seeds, until one lets us in. Returns whether one has.
   * @throws GyreError the first refusal, if seeds answered and none let us in.
   */
  async attempt(): Promise<boolean> {
    const { table, self } = this.parts.driver.node
    this.withdraw ??= this.parts.discovery.announce?.(table.endpoint(self)) ?? (() => {})
    const { endpoints, failures } = await this.parts.discovery.find()
    for (const failure of failures) this.parts.notifier.fault(failure)
    const seeds = endpoints.filter((endpoint) => !this.isSelf(endpoint))
    const isUnknown = this.parts.hasSources && endpoints.length === 0
    this.expectsOthers = isUnknown || seeds.length + failures.length > 0
    // The others may have changed the key since our list of keys was written: then theirs comes later in it.
    const { transport } = this.parts.driver
    const refusals = new Map<Endpoint, Error>()
    const [, ...otherKeys] = transport.keyIds ?? []
    for (const keyId of [undefined, ...otherKeys]) {
      const result = await this.tryAll(seeds, keyId)
      if (result === true && keyId !== undefined) transport.useKey?.(keyId)
      if (result === true || result.size === 0) return result === true
      for (const [seed, refusal] of result) if (!refusals.has(seed)) refusals.set(seed, refusal)
    }
    // An address that only the snapshot knows may belong to another cluster by now.
    const { endpoints: given } = await this.parts.given.find()
    const counting = given.find((seed) => refusals.has(seed))
    if (counting !== undefined) throw refusals.get(counting) as Error
    return false
  }

  /**
   * Tries all seeds with one of our keys. Resolves with true as soon as one has let us in, whatever the
   * others do: one that hangs may take seconds. If none does, resolves with the refusals.
   */
  private async tryAll(
    seeds: readonly Endpoint[],
    keyId: string | undefined,
    isExplicit = false,
  ): Promise<true | ReadonlyMap<Endpoint, Error>> {
    const refusals = new Map<Endpoint, Error>()
    let isIn = false
    let enter!: () => void
    const entered = new Promise<void>((resolve) => (enter = resolve))
    const attempt = async (seed: Endpoint): Promise<void> => {
      try {
        if (!(await this.sync(seed, keyId, isExplicit))) return
        isIn = true
        enter()
      } catch (refusal) {
        refusals.set(seed, refusal as Error)
      }
    }
    const attempts: Promise<void>[] = []
    for (let at = 0; at < seeds.length; at += SEEDS_AT_ONCE) {
      attempts.push(...seeds.slice(at, at + SEEDS_AT_ONCE).map(attempt))
      const done = Promise.race([entered, Promise.all(attempts)])
      const isLast = at + SEEDS_AT_ONCE >= seeds.length
      await (isLast ? done : waitAtMost(this.parts.runtime, NEXT_SEEDS_MS, done))
      if (isIn) return true
    }
    return refusals
  }

  /** Joins over this seed, besides those of the options. @throws GyreError as `Cluster.join` */
  async joinOver(seed: Seed): Promise<void> {
    const { endpoints, failures } = await seedsOf([seed]).find()
    const others = endpoints.filter((endpoint) => !this.isSelf(endpoint))
    const result = await this.tryAll(others, undefined, true)
    if (result === true) return
    const [refusal] = result.values()
    if (refusal !== undefined) throw refusal
    const [cause] = failures
    const why = cause === undefined ? 'does not answer' : `cannot be looked up: ${cause.message}`
    throw new GyreError('SEED_UNREACHED', `${String(seed)} ${why}`, { cause })
  }

  /** Repeats `attempt` in the background for as long as we are alone. May be called at any time. */
  keepTrying(): void {
    if (this.trying || this.stopped) return
    this.trying = true
    this.retryMs = RETRY_MS
    this.later()
  }

  /**
   * From now on syncs with one seed each interval, picked at random among those that are no live
   * member's address. So clusters that grew apart, or never knew each other, merge through their
   * seeds.
   */
  watch(intervalMs: number): void {
    if (this.stopped) return
    this.healLater(intervalMs)
    const { discovery } = this.parts
    this.stopDiscovery = discovery.watch?.(() => void this.look()) ?? (() => {})
  }

  private healLater(intervalMs: number): void {
    if (this.stopped) return
    this.cancelWatch = this.parts.runtime.after(intervalMs, () => this.heal(intervalMs))
  }

  /** Tries other seeds: the discovery says that there may be some. */
  private async look(): Promise<void> {
    if (this.isAlone)
      await this.attempt().catch((error: GyreError) => this.parts.notifier.fault(error))
    else await this.tryMissing()
  }

  stop(): void {
    this.stopped = true
    this.parts.encounters.stop()
    this.cancelRetry()
    this.cancelWatch()
    for (const end of [this.stopDiscovery, this.withdraw]) this.end(end)
    this.stopDiscovery = this.withdraw = () => {}
  }

  /** Ends a user's discovery: an error of it must not keep us from ending. */
  private end(call: (() => void) | undefined): void {
    try {
      call?.()
    } catch (error) {
      this.parts.notifier.fault(error, 'a discovery')
    }
  }

  private async heal(intervalMs: number): Promise<void> {
    // When alone, `retry` tries all seeds anyway.
    if (!this.isAlone) await this.tryMissing()
    this.healLater(intervalMs)
  }

  private async tryMissing(): Promise<void> {
    const { endpoints } = await this.parts.discovery.find()
    const live = new Set(this.parts.roster.live().map(({ endpoint }) => endpoint))
    const missing = endpoints.filter((seed) => !live.has(seed) && !this.isSelf(seed))
    const seed = missing[(this.parts.runtime.random() >>> 0) % missing.length]
    // A refusal was reported when we joined, and is nothing new.
    if (seed !== undefined && !this.stopped) await this.sync(seed).catch(() => false)
  }

  /** Syncs with a seed; false if it cannot be reached. @throws GyreError if it refuses */
  private sync(seed: Endpoint, keyId?: string, isExplicit = false): Promise<boolean> {
    const { driver, remembered } = this.parts
    const expectedIds = isExplicit ? undefined : remembered.expectedAt(seed)
    return driver.syncWith(seed, !driver.node.started, keyId, expectedIds)
  }

  private get isAlone(): boolean {
    return this.parts.driver.node.liveCount === 1
  }

  private isSelf(seed: Endpoint): boolean {
    const { table, self } = this.parts.driver.node
    return table.endpoint(self) === seed
  }

  private later(): void {
    // Random, or the members of a starting cluster would all try at the same moments.
    const spread = 0.5 + (this.parts.runtime.random() >>> 0) / 2 ** 32
    this.cancelRetry = this.parts.runtime.after(this.retryMs * spread, () => this.retry())
    this.retryMs = Math.min(RETRY_MS_MAX, this.retryMs * 2)
  }

  private async retry(): Promise<void> {
    if (this.isAlone && !this.stopped) {
      await this.attempt().catch((error: GyreError) => this.parts.notifier.fault(error))
    }
    this.trying = this.isAlone && !this.stopped
    if (this.trying) this.later()
  }
}
