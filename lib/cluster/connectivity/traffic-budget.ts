import type { Runtime } from '../../runtime/index.js'
import type { MemberRoster } from '../members/member-roster.js'

/**
 * The cost of one attempt for each kind of traffic, in milliseconds of token bucket refill time.
 * Each kind has its own bucket, so that retries of one kind cannot starve another.
 */
const COST_MS = {
  /**
   * Opening a connection for RPC calls, including retries and replacements of unresponsive
   * channels.
   */
  connect: 250,
  /** Asking a peer to connect back to this member. */
  reverse: 250,
  /** Connecting to a peer via a relay. */
  relay: 250,
  /**
   * Opening a connection at a peer's request. The connection may be for a relay, a reversed
   * connection or a reachability test.
   */
  serve: 250,
  /** A reachability check. */
  check: 1_000,
} as const
/**
 * The capacity of each token bucket, measured in refill time. It allows a burst of 64 connections
 * or 16 checks.
 */
const CAPACITY_MS = 16_000
/**
 * The cost of an attempt in the global token bucket, which limits the total fallback traffic to all
 * members. This cost allows a burst of 512 attempts, and then 32 per second.
 */
const TOTAL_COST_MS = CAPACITY_MS / 512
const TOTAL = 'total'
/** The factor by which the cost of an attempt increases while this member or the peer is slow. */
const SLOW_FACTOR = 16
/** How long a member is treated as slow after it has responded late. */
const SLOW_MS = 30_000

export type TrafficKind = keyof typeof COST_MS

interface TrafficBudgetDeps {
  readonly id: string
  readonly runtime: Pick<Runtime, 'now'>
  readonly roster: Pick<MemberRoster, 'get'>
}

/**
 * Limits the extra traffic that failures cause, using a token bucket for each member and kind of
 * traffic. Callers cannot distinguish a slow member from a broken link. Without a limit, their
 * retries and fallback connections would keep a slow member overloaded after the original cause has
 * gone.
 *
 * Expired entries are pruned during use, so only members that were contacted in about the last
 * minute take up memory.
 */
export class TrafficBudget {
  private readonly deps: TrafficBudgetDeps
  /** The time at which each bucket is full again. A bucket without an entry is full. */
  private readonly fullAt = new Map<string, number>()
  private readonly slowUntil = new Map<string, number>()
  private pruneAt = 0

  constructor(deps: TrafficBudgetDeps) {
    this.deps = deps
  }

  /** Whether a member reports that it is slow, or has recently responded late. */
  isSlow(id: string): boolean {
    const { roster, runtime } = this.deps
    return (
      roster.get(id)?.degraded === true || runtime.now() < (this.slowUntil.get(id) ?? -Infinity)
    )
  }

  /**
   * Whether traffic to a peer is restricted. It is restricted while either the peer or this member
   * is slow.
   */
  isRestricted(id: string): boolean {
    return this.isSlow(id) || this.isSlow(this.deps.id)
  }

  /** Records whether a member's latest response was late. */
  recordResponse(id: string, isLate: boolean): void {
    if (isLate) this.slowUntil.set(id, this.deps.runtime.now() + SLOW_MS)
    else this.slowUntil.delete(id)
  }

  /**
   * Charges one attempt to the budget, and returns a function that refunds the charge. Returns
   * undefined if the budget is exhausted.
   */
  take(kind: TrafficKind, id: string): (() => void) | undefined {
    const now = this.deps.runtime.now()
    if (now >= this.pruneAt) this.prune(now)
    const costs = new Map([
      [`${kind} ${id}`, COST_MS[kind] * (this.isRestricted(id) ? SLOW_FACTOR : 1)],
    ])
    // Ordinary connections are exempt from the global limit, because a single query legitimately
    // opens a connection to every member.
    if (kind !== 'connect')
      costs.set(TOTAL, TOTAL_COST_MS * (this.isSlow(this.deps.id) ? SLOW_FACTOR : 1))
    const fullAt = (key: string): number => Math.max(now, this.fullAt.get(key) ?? now)
    for (const [key, ms] of costs) if (fullAt(key) + ms > now + CAPACITY_MS) return undefined
    for (const [key, ms] of costs) this.fullAt.set(key, fullAt(key) + ms)
    return () => {
      for (const [key, ms] of costs) this.fullAt.set(key, fullAt(key) - ms)
    }
  }

  /**
   * Runs an attempt if the budget allows it, and returns undefined otherwise. The cost of a
   * successful attempt is refunded unless this member or the peer is slow. Healthy members can
   * therefore use working fallback paths without a limit.
   */
  spend<T>(kind: TrafficKind, id: string, attempt: () => Promise<T>): Promise<T> | undefined {
    const refund = this.take(kind, id)
    if (refund === undefined) return undefined
    return attempt().then((result) => {
      if (!this.isRestricted(id)) refund()
      return result
    })
  }

  private prune(now: number): void {
    for (const table of [this.fullAt, this.slowUntil]) {
      for (const [key, until] of table) if (until <= now) table.delete(key)
    }
    this.pruneAt = now + SLOW_MS
  }
}
