import { GyreError, errorMessage } from '../../../base/error.js'
import type { Cluster, ClusterRing } from '../../../index.js'
import type { Deadlines } from '../../calls/deadlines.js'
import { backgroundDelayMs } from '../../calls/retry-delays.js'
import { serversOf, UnreportedSettingError } from '../built-in-store.js'
import type { Comparison, TokenCheck } from '../token-check.js'
import { type ClaimRows, ClusterClaim } from './cluster-claim.js'
import type { Obstacle } from './obstacle.js'

/** The built-in stores give up sooner, so this limit is for a custom store that never responds. */
const TIMEOUT_MS = 30_000
const COMPARISON_TIMEOUT_MS = 10_000
/** The delay before a retry stops growing after this many failures, at about four seconds. */
const MAX_BACKOFF_STEPS = 3

const PENDING: Obstacle = { reason: 'it is checking its database' }
const ACCEPT_LOSS = 'or pass mayLoseWrites: true to the store to accept the loss'
const TRUST_PROVIDER =
  'confirm with its provider that the server persists every write and evicts nothing, and then pass mayLoseWrites: true to the store'

interface DatabaseCheckDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly rows: ClaimRows
  readonly deadlines: Deadlines
  /** Undefined unless the store is `shared`. */
  readonly tokenCheck: TokenCheck | undefined
  /** Called after each attempt. */
  readonly finished: () => void
}

interface Verdict {
  readonly refusal?: Obstacle | undefined
  /** The cluster to which the entities belonged before an adoption. */
  readonly formerHolder?: string | undefined
}

/**
 * Decides whether a new host may use its database, and retries until it may. An attempt stops at the
 * first step that fails, so a host that is refused leaves no claim behind.
 *
 *     responds ──► is durable ──► is the database of the other hosts ──► belongs to this cluster
 */
export class DatabaseCheck {
  /** Why the latest attempt has failed, if it has. */
  refusal: Obstacle | undefined
  private readonly deps: DatabaseCheckDeps
  private readonly claim: ClusterClaim
  /** With `alone`, there was no other host, so the check is repeated if one is admitted first. */
  private passed: 'no' | 'alone' | 'yes' = 'no'
  private hosts: readonly string[] = []
  /**
   * A host that has proved to use another database. It is remembered after it has stopped, because this
   * member would otherwise serve empty entities, and then keep that host from returning.
   */
  private stranger: string | undefined
  private attempt: Promise<Verdict> | undefined
  private failures = 0
  private retryAt = -Infinity

  constructor(deps: DatabaseCheckDeps) {
    this.deps = deps
    this.claim = new ClusterClaim({ name: deps.cluster.name, rows: deps.rows, limit: this.limit })
  }

  /**
   * Returns why this member must not join `hosts` yet, and starts an attempt if one is due. Must be
   * called about once per second until it returns undefined.
   */
  findObstacle(hosts: readonly string[]): Obstacle | undefined {
    this.hosts = hosts
    if (this.passed === 'yes' || (this.passed === 'alone' && hosts.length === 0)) return undefined
    if (this.deps.ring.peers.clock.now() >= this.retryAt) this.attempt ??= this.run(false)
    return this.refusal ?? PENDING
  }

  /**
   * Resolves once this member may use its database for work that needs no slot.
   * @throws GyreError `BAD_STORE`
   */
  async require(): Promise<void> {
    if (this.passed === 'no') this.unlessRefused(await (this.attempt ??= this.run(false)))
  }

  /**
   * Gives the entities to this cluster, provided that the other steps pass. Resolves with the name of
   * the cluster to which they belonged, or with undefined if they belonged to no other cluster.
   * @throws GyreError `BAD_STORE`
   */
  async adopt(): Promise<string | undefined> {
    while (this.attempt !== undefined) await this.attempt
    // The list of an admitted member is outdated, and its database needs no further comparison.
    if (this.passed !== 'no') this.hosts = []
    return this.unlessRefused(await (this.attempt = this.run(true))).formerHolder
  }

  private unlessRefused(verdict: Verdict): Verdict {
    if (verdict.refusal === undefined) return verdict
    const { reason, advice, cause } = verdict.refusal
    const problem = `this member cannot use the entities "${this.deps.ring.name}", because ${reason}`
    const detail = cause === undefined ? '' : ` (${errorMessage(cause)})`
    throw new GyreError('BAD_STORE', `${problem}${detail}; ${advice}`, { cause })
  }

  /** Never rejects. */
  private async run(mayAdopt: boolean): Promise<Verdict> {
    const { ring, finished } = this.deps
    const { hosts } = this
    // The store must not be called within the ring's gate, because it may call back into the ring.
    const inspection = Promise.resolve().then(() => this.inspect(hosts, mayAdopt))
    const verdict = await this.limit(inspection, TIMEOUT_MS).catch((cause: unknown) => {
      const advice = "check the database, and this member's connection and credentials"
      return refuse('its database has failed a request', advice, cause)
    })
    this.attempt = undefined
    this.refusal = verdict.refusal
    this.failures = verdict.refusal ? Math.min(this.failures + 1, MAX_BACKOFF_STEPS) : 0
    this.retryAt = verdict.refusal ? ring.peers.clock.now() + backgroundDelayMs(this.failures) : 0
    this.passed = verdict.refusal ? 'no' : hosts.length > 0 ? 'yes' : 'alone'
    if (!ring.closed) finished()
    return verdict
  }

  private async inspect(hosts: readonly string[], mayAdopt: boolean): Promise<Verdict> {
    const { name } = this.deps.cluster
    const isClaimed = (await this.claim.read()) === name
    const verdict = (await this.checkDurability()) ?? (await this.compare(hosts, isClaimed))
    if (verdict !== undefined) return verdict
    const holder = (await this.claim.take(mayAdopt)) ?? name
    if (holder === name) return {}
    if (mayAdopt) return { formerHolder: holder }
    return refuse(
      `they belong to the cluster "${holder}" in its database, and this cluster is "${name}"`,
      'give this cluster its own database, table or prefix, or run `gyre entities adopt` if the cluster has been renamed or the database is a copy',
    )
  }

  private async checkDurability(): Promise<Verdict | undefined> {
    let risks: readonly string[]
    try {
      risks = (await Promise.all([...serversOf(this.deps.ring)].map((find) => find()))).flat()
    } catch (cause) {
      const advice =
        cause instanceof UnreportedSettingError
          ? TRUST_PROVIDER
          : `if the user lacks a permission, grant it (in Redis, add +info to its ACL); otherwise, ${TRUST_PROVIDER}`
      return refuse('its database hides the settings that decide its durability', advice, cause)
    }
    if (risks.length === 0) return undefined
    const reason = `its database can lose acknowledged writes: ${[...new Set(risks)].join(', and ')}`
    return refuse(reason, `correct the server as described, ${ACCEPT_LOSS}`)
  }

  /**
   * If no host can respond, a claim of this cluster is accepted instead. Otherwise, hosts that have lost
   * their database, for example with an old password, would block the rollout that repairs them.
   */
  private async compare(
    hosts: readonly string[],
    isClaimed: boolean,
  ): Promise<Verdict | undefined> {
    const comparing = hosts.length > 0 ? this.deps.tokenCheck?.compareWith(hosts) : undefined
    const unknown = (cause: unknown): Comparison => ({ outcome: 'unknown', cause })
    const comparison =
      comparing && (await this.limit(comparing, COMPARISON_TIMEOUT_MS).catch(unknown))
    if (comparison?.outcome === 'same') this.stranger = undefined
    if (comparison?.outcome === 'different') this.stranger = comparison.peer
    if (this.stranger !== undefined) {
      const reason = `member "${this.stranger}" keeps them in another database, table or prefix`
      const advice =
        'restart this member with the store of the other hosts, and use SQLite on only one machine'
      return { refusal: { reason, advice } }
    }
    if (comparison?.outcome !== 'unknown' || isClaimed) return undefined
    const reason = 'it cannot compare its database with that of the other hosts'
    const advice = 'check that all hosts can reach each other and write to their database'
    return refuse(reason, advice, comparison.cause)
  }

  private readonly limit = <T>(operation: Promise<T>, timeoutMs: number): Promise<T> => {
    const { ring, deadlines } = this.deps
    return deadlines.limit(operation, ring.peers.clock.now() + timeoutMs, timeoutMs)
  }
}

function refuse(reason: string, advice: string, cause?: unknown): Verdict {
  return { refusal: { reason, advice, code: 'BAD_STORE', cause } }
}
