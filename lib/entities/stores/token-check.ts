import { randomUUID } from 'node:crypto'
import { GyreError } from '../../base/error.js'
import type { AdapterProblem, Cluster, ClusterRing } from '../../index.js'
import { TOKEN_TYPE } from './built-in-store.js'
import type { EntityStore, EntityTable } from './entity-store.js'

const TOPIC = 'entity-store-token'
const CHECK_INTERVAL_MS = 30_000
const HALF_TICK_MS = 500
/** The interval after a check that has found a difference, or that had no other owner to use. */
const RECHECK_INTERVAL_MS = 2_000
/** The interval after a check that has failed, and while a difference is being reported. */
const RETRY_INTERVAL_MS = 10_000
/** Fewer differences can occur while the members reconnect after a failover of the database. */
const MIN_DIFFERENCES = 3
const REQUEST_TIMEOUT_MS = 15_000
/** A new host takes no slots until its comparison is complete, so it does not wait long for a peer. */
const ADMISSION_TIMEOUT_MS = 2_000
/** The number of owners that a check tries, because a member whose store is not `shared` cannot respond. */
const MAX_PEERS = 3
/** After this time, any member deletes a token that a crash or an outage has left behind. */
const TOKEN_LIFETIME_MS = 600_000
const MAX_EXPIRED_TOKENS = 32

/** The responses to a request, as the value of their only byte. */
const [MISSING, FOUND, FAILED] = [0, 1, 2]

/** The response of a peer. It is empty if no peer supports the check. */
interface Finding {
  readonly peer?: string
  readonly response?: number
}

/** With `unsupported`, no peer has a `shared` store. With `unknown`, a store or a peer has failed. */
export type Comparison =
  | { readonly outcome: 'same' | 'unsupported' }
  | { readonly outcome: 'different'; readonly peer: string }
  | { readonly outcome: 'unknown'; readonly cause?: unknown }

interface TokenCheckDeps {
  readonly cluster: Cluster
  readonly ring: ClusterRing
  readonly store: EntityStore
  /** Whether the types of the store share statements, which requires that their checks coincide. */
  readonly isPooled: boolean
}

/**
 * Detects members whose stores have the same description but different rows, such as two SQLite files
 * or a database and its clone. A stored identity would not do, because a clone shares it.
 *
 *     this member   writes a random token ──┐                      ┌──► deletes the token
 *     next owner                            └──► looks it up ──────┘
 *
 * The owners of slots form a cycle in the order of their ids, and each owner checks the next one. If
 * the owners use several databases, at least one member of each database therefore notices.
 */
export class TokenCheck {
  private readonly deps: TokenCheckDeps
  private readonly stopServing: () => void
  /** Opened on first use, because a single process never needs it. */
  private tokens: EntityTable | undefined
  private nextCheckAt = 0
  /** The number of consecutive checks that have found a difference, and the peer of the latest. */
  private differences = 0
  private peer = ''

  constructor(deps: TokenCheckDeps) {
    this.deps = deps
    this.stopServing = deps.ring.peers.handle(TOPIC, async (body) => {
      return Uint8Array.of(await this.lookUp(String(Buffer.from(body))))
    })
  }

  /** Runs a check if one is due. Call this method periodically. Never rejects. */
  async update(): Promise<void> {
    const { clock } = this.deps.ring.peers
    if (clock.now() < this.nextCheckAt) return
    // A store that never responds delays the next check by no more than this interval.
    this.nextCheckAt = clock.now() + CHECK_INTERVAL_MS
    const delayMs = await this.check().catch(() => RETRY_INTERVAL_MS)
    const at = clock.now() + delayMs
    const isAligned = this.deps.isPooled && delayMs === CHECK_INTERVAL_MS
    // The time lies between two ticks, because a tick can be slightly early or late.
    this.nextCheckAt = isAligned ? Math.round(at / delayMs) * delayMs - HALF_TICK_MS : at
  }

  /**
   * Compares the database of a new host with that of a few hosts, of which one match suffices.
   * @throws the error of this member's store
   */
  async compareWith(hosts: readonly string[]): Promise<Comparison> {
    // Another attempt can choose other hosts, in case these are failing.
    const start = Math.floor(Math.random() * hosts.length)
    const peers = [...hosts.slice(start), ...hosts.slice(0, start)].slice(0, MAX_PEERS)
    const { peer = '', response } = await this.withToken((token) => {
      return mostTelling(peers.map((id) => this.requestLookUp([id], token, ADMISSION_TIMEOUT_MS)))
    })
    if (response === undefined) return { outcome: 'unsupported' }
    if (response === MISSING) return { outcome: 'different', peer }
    return { outcome: response === FOUND ? 'same' : 'unknown' }
  }

  problems(): AdapterProblem[] {
    if (this.differences < MIN_DIFFERENCES) return []
    return [
      {
        code: 'STORES_DIFFER',
        message: this.describe(),
        effect: 'An entity changes its state when it moves between these members.',
        help: 'Connect all members to the same database. A SQLite file serves only one host.',
        urgent: true,
        alert: 'GyreStoresDiffer',
      },
    ]
  }

  async close(): Promise<void> {
    this.stopServing()
    await this.tokens?.close?.()
  }

  /** Resolves with the delay before the next check. A failure of the store or a peer proves nothing. */
  private async check(): Promise<number> {
    const peers = this.nextOwners()
    if (peers.length === 0) {
      this.differences = 0
      return RECHECK_INTERVAL_MS
    }
    const { peer, response } = await this.withToken((token) => {
      return this.requestLookUp(peers, token, REQUEST_TIMEOUT_MS)
    })
    if (response === FAILED) return RETRY_INTERVAL_MS
    this.record(response === MISSING ? peer : undefined)
    await this.deleteExpired(this.openTokens())
    if (this.differences === 0) return CHECK_INTERVAL_MS
    return this.differences < MIN_DIFFERENCES ? RECHECK_INTERVAL_MS : RETRY_INTERVAL_MS
  }

  /** Stores a new token while `search` looks for it. */
  private async withToken(search: (token: string) => Promise<Finding>): Promise<Finding> {
    const tokens = this.openTokens()
    const token = randomUUID()
    const wakeAt = this.deps.ring.peers.clock.wallMs() + TOKEN_LIFETIME_MS
    await tokens.commit(token, undefined, { etag: token, data: '{}', wakeAt })
    const finding = await search(token)
    // If the token has gone from this member's own database, as after a failover, the peer may be right.
    return (await tokens.commit(token, token, null)) ? finding : { response: FAILED }
  }

  /** A member without slots is left out, because it may not be meant to have access to the store. */
  private nextOwners(): string[] {
    const { ring, cluster } = this.deps
    if (ring.owned.length === 0 || ring.peers.members.length === 0) return []
    const others = [...new Set(ring.slotOwners)]
      .filter((id) => id !== '' && id !== cluster.id)
      .sort()
    const later = others.filter((id) => id > cluster.id)
    return [...later, ...others].slice(0, Math.min(others.length, MAX_PEERS))
  }

  /** Resolves with the response of the first peer that supports the check, or with nothing. */
  private async requestLookUp(
    peers: readonly string[],
    token: string,
    timeoutMs: number,
  ): Promise<Finding> {
    const options = { timeoutMs }
    for (const peer of peers) {
      try {
        const [response] = await this.deps.ring.peers.request(
          peer,
          TOPIC,
          Buffer.from(token),
          options,
        )
        return { peer, response }
      } catch (error) {
        if ((error as GyreError).code !== 'NO_HANDLER') return { response: FAILED }
      }
    }
    return {}
  }

  /** Uses a comparison, because a load may return outdated rows from a replica. */
  private async lookUp(token: string): Promise<number> {
    try {
      return (await this.openTokens().commit(token, token)) ? FOUND : MISSING
    } catch {
      return FAILED
    }
  }

  /** Records the outcome of a check. `peer` is undefined unless its store differs. */
  private record(peer: string | undefined): void {
    if (peer === undefined) {
      this.differences = 0
      return
    }
    this.peer = peer
    if (++this.differences !== MIN_DIFFERENCES) return
    const effect = 'so an entity changes its state when it moves between them'
    const advice = 'connect all members to the same database, and use SQLite on only one host'
    const message = `${this.describe()}, ${effect}; ${advice}`
    this.deps.ring.peers.fault(new GyreError('RING_MISMATCH', message))
  }

  private async deleteExpired(tokens: EntityTable): Promise<void> {
    const now = this.deps.ring.peers.clock.wallMs()
    const { keys } = await tokens.due(now, { limit: MAX_EXPIRED_TOKENS })
    await Promise.all(keys.map((token) => tokens.commit(token, token, null)))
  }

  private openTokens(): EntityTable {
    const { store, cluster, ring } = this.deps
    return (this.tokens ??= store.open({ type: TOKEN_TYPE, cluster, ring }))
  }

  private describe(): string {
    return `this member and member "${this.peer}" store the entities "${this.deps.ring.name}" in different databases`
  }
}

/** Resolves as soon as a peer has found the token, and otherwise prefers a difference to a failure. */
function mostTelling(findings: readonly Promise<Finding>[]): Promise<Finding> {
  return new Promise((resolve) => {
    for (const one of findings) void one.then((found) => found.response === FOUND && resolve(found))
    void Promise.all(findings).then((all) => {
      const withResponse = (wanted: number) => all.find(({ response }) => response === wanted)
      return resolve(withResponse(MISSING) ?? withResponse(FAILED) ?? {})
    })
  })
}
