import { AsyncResource } from 'node:async_hooks'
import { clearInterval, clearTimeout, setInterval, setTimeout } from 'node:timers'
import { GyreError } from '../../../base/error.js'
import { withTimeout } from '../../batching/index.js'
import type { Driver } from './driver.js'
import { errorCode, type Query } from './query.js'

/** The limit for a `query` function, whose pool is unknown. Both clients have this default size. */
const DEFAULT_POOL_SIZE = 10
/** The sessions that may exist beyond the pool's size, as a share of that size. */
const EXCESS_SHARE = 0.5
/** The part of them for tables that are not stalled. Probes use the remainder. */
const RESERVE_SHARE = 0.25
/** A statement is overdue after this time, or after twice the latest response time if that is longer. */
const MIN_OVERDUE_MS = 500
/** A faster failure, such as a refused connection, is not a timeout of the client. */
const MIN_CLIENT_TIMEOUT_MS = 100
const PROBE_INTERVAL_MS = 250
/** How often a probe discards its connection. A new session for every probe would burden the server. */
const RECONNECT_INTERVAL_MS = 1_000
const TICK_MS = 100
/** If no probe succeeds for this long, statements are sent again, because only the probes may be failing. */
const MAX_UNKNOWN_MS = 30_000

/** Matches the SQLSTATEs that prove that a statement has finished. A proxy reports a timeout as class 08. */
const FINISHED = /^(?!08)(\d\w|P0|XX)\w{3}$/

/** The server truncates the text of a running statement, so only its beginning is compared. */
const COMPARED_LENGTH = 256
/**
 * Counts the running statements that contain one of `$1` and are over `$2` ms old. It reads none of gyre's tables.
 *
 * After `SET ROLE`, the server hides the statements of the login role, so the probe resets the role for its own
 * transaction. If it still cannot see itself, it counts the sessions that hold or await a lock on the tables `$3`.
 */
const PROBE = `with activity as (
    select * from pg_stat_activity
      where datname = current_database() and (select set_config('role', 'none', true)) is not null)
  select count(*)::int as waiting from activity where case
    when (select state from activity where pid = pg_backend_pid()) = 'active' then state = 'active'
      and exists (select from unnest($1::text[]) as known where strpos(query, known) > 0)
      and query_start <= statement_timestamp() - $2::float8 * interval '1 millisecond'
    else pid in (select pid from pg_locks join pg_class on pg_class.oid = relation
      where relname::text = any($3::text[])) end`

/** A statement that the server may be running. */
interface Outstanding {
  readonly table: string
  readonly text: string
  readonly sentAt: number
  /** When the client stopped waiting for the response, or will stop. */
  abandonedAt: number
}

/** A statement that has not been sent yet. */
interface Held {
  readonly table: string
  readonly timeoutMs: number
  readonly send: () => void
}

/**
 * Limits the statements that one pool leaves on a stalled server.
 *
 * A server that waits for a lock or a standby does not notice that a client has closed its socket. Each
 * timeout would therefore leave a session behind, until the server rejects all other applications. The
 * gate keeps counting such an abandoned statement, until a probe shows that the server no longer runs it:
 *
 *     held ──► in flight ─┬─► finished
 *                         └─► abandoned ──► missing from pg_stat_activity
 *
 * After a failover, the probe reaches a server that runs none of the statements, so the gate opens. The probes
 * must keep reconnecting, because a deposed primary can respond to them while its commits wait for ever.
 */
export class StatementGate {
  private readonly driver: Driver
  private readonly limit: number
  private readonly reserve: number
  /** If the pool's size is unknown, the limit must not slow down a database that responds. */
  private readonly isLimitKnown: boolean
  /** The oldest statement comes first. */
  private readonly outstanding = new Set<Outstanding>()
  private readonly held = new Set<Held>()
  private overdueMs = MIN_OVERDUE_MS
  private probes = 0
  private probedAt = -Infinity
  private countedAt = -Infinity
  private reconnectedAt = -Infinity
  private ticker: NodeJS.Timeout | undefined

  constructor(driver: Driver, poolSize: number | undefined) {
    this.driver = driver
    this.limit = poolSize ?? DEFAULT_POOL_SIZE
    this.reserve = Math.floor(this.limit * RESERVE_SHARE)
    this.isLimitKnown = poolSize !== undefined
  }

  /** Returns the function that runs the statements for `table`. */
  queryFor(table: string, timeoutMs: number): Query {
    return (text, values) => {
      const send = (): ReturnType<Query> => this.send(table, text, values, timeoutMs)
      if (this.held.size > 0) this.sendHeld()
      // The user's function may read its tenant from the async context.
      return this.admits(table) ? send() : this.hold(table, timeoutMs, AsyncResource.bind(send))
    }
  }

  private admits(table: string): boolean {
    const { outstanding, limit } = this
    if (outstanding.size < limit) return true
    const overdueBefore = performance.now() - this.overdueMs
    const [oldest] = outstanding
    if (oldest.sentAt > overdueBefore) return !this.isLimitKnown
    // A locked table must not stop the other tables of the pool.
    return (
      outstanding.size < limit + this.reserve &&
      ![...outstanding].some((one) => one.table === table && one.sentAt <= overdueBefore)
    )
  }

  private async send(
    table: string,
    text: string,
    values: unknown[],
    timeoutMs: number,
  ): ReturnType<Query> {
    const sentAt = performance.now()
    const statement = { table, text, sentAt, abandonedAt: sentAt + timeoutMs }
    this.outstanding.add(statement)
    try {
      const result = await this.driver(text, values, timeoutMs)
      this.overdueMs = Math.max(MIN_OVERDUE_MS, 2 * (performance.now() - sentAt))
      this.outstanding.delete(statement)
      // After a session has ended within a result, postgres.js 3 starts the next result with empty items.
      return Array.isArray(result?.rows) ? { rows: result.rows.filter(Boolean) } : result
    } catch (error) {
      const now = performance.now()
      if (FINISHED.test(errorCode(error)) || now - sentAt < MIN_CLIENT_TIMEOUT_MS) {
        this.outstanding.delete(statement)
      } else {
        // A probe may have forgotten the statement while it was still queued in the pool.
        this.outstanding.add(statement)
        statement.abandonedAt = now
      }
      throw error
    } finally {
      if (this.held.size > 0) this.advance()
    }
  }

  private hold(table: string, timeoutMs: number, send: () => ReturnType<Query>): ReturnType<Query> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.held.delete(held)
        const message = `a statement was not sent within ${timeoutMs} ms because PostgreSQL has not finished ${this.outstanding.size} earlier statements; check the connection, and look in pg_stat_activity for a lock or a wait for a standby`
        reject(new GyreError('DEADLINE', message))
      }, timeoutMs)
      const held: Held = {
        table,
        timeoutMs,
        send: () => {
          clearTimeout(timer)
          resolve(send())
        },
      }
      this.held.add(held)
      this.ticker ??= setInterval(this.tick, TICK_MS).unref()
      this.advance()
    })
  }

  private readonly tick = (): void => {
    this.advance()
    if (this.held.size > 0) return
    clearInterval(this.ticker)
    this.ticker = undefined
  }

  /** Sends the statements that may go now, and starts a probe if others remain. */
  private advance(): void {
    this.sendHeld()
    const [first] = this.held
    // Probes overlap at even intervals, so that those to a hung server do not delay a recovery.
    const isDue = performance.now() - this.probedAt >= PROBE_INTERVAL_MS * (1 + this.probes)
    const hasRoom = this.probes < Math.max(1, Math.floor(this.limit * EXCESS_SHARE) - this.reserve)
    if (first !== undefined && isDue && hasRoom) void this.probe(first.timeoutMs)
  }

  private sendHeld(): void {
    const stalled = new Set<string>()
    for (const held of this.held) {
      if (stalled.has(held.table) || !this.admits(held.table)) {
        stalled.add(held.table)
        continue
      }
      this.held.delete(held)
      held.send()
    }
  }

  /** Forgets the abandoned statements that exceed the server's count, which includes other members'. */
  private async probe(timeoutMs: number): Promise<void> {
    const now = performance.now()
    const abandoned = [...this.outstanding].filter(({ abandonedAt }) => abandonedAt <= now)
    if (abandoned.length === 0) return
    const ageMs = now - Math.max(...abandoned.map(({ abandonedAt }) => abandonedAt))
    this.probedAt = now
    this.probes++
    const texts = new Set(abandoned.map(({ text }) => text.slice(0, COMPARED_LENGTH)))
    const tables = new Set(abandoned.map(({ table }) => table.toLowerCase().split('.').at(-1)))
    const waiting = await this.countWaiting([[...texts], ageMs, [...tables]], ageMs, timeoutMs)
    this.probes--
    for (const statement of abandoned.toReversed().slice(waiting))
      this.outstanding.delete(statement)
    this.sendHeld()
  }

  /** Resolves with infinity if the probe fails, because nothing is known then. */
  private async countWaiting(values: unknown[], ageMs: number, timeoutMs: number): Promise<number> {
    const closesConnection =
      Math.min(ageMs, this.probedAt - this.reconnectedAt) >= RECONNECT_INTERVAL_MS
    if (closesConnection) this.reconnectedAt = this.probedAt
    try {
      const response = this.driver(PROBE, values, timeoutMs, closesConnection)
      const { rows } = await withTimeout(response, timeoutMs)
      this.countedAt = performance.now()
      return Number(rows[0].waiting)
    } catch {
      const unknownMs = Math.min(ageMs, performance.now() - this.countedAt)
      return unknownMs > MAX_UNKNOWN_MS ? 0 : Infinity
    }
  }
}
