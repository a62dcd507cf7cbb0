import type { EventEmitter } from 'node:events'
import { badOption, GyreError } from '../../../base/error.js'
import { formatValue } from '../../../base/option-validation.js'
import { withTimeout } from '../batching/index.js'
import { errorCode, type Query } from './query.js'
import { StatementGate, type Driver } from './statement-gate.js'

/** The SQLSTATE with which a standby or another read-only server rejects a write. */
const READ_ONLY = '25006'
/** Matches the SQLSTATEs that a statement causes, and after which its connection is still usable. */
const STATEMENT_ERROR = /^(22|23|40|42|54|55|P0)...$/

type Rows = Awaited<ReturnType<Query>>['rows']

/** The parts of a pool of `pg` that gyre uses. */
interface PgPool extends EventEmitter {
  readonly options: { readonly max: number }
  readonly totalCount: number
  connect(): Promise<EventEmitter & { query: Query; release(mustClose?: boolean): void }>
}

/** The parts of postgres.js that gyre uses. */
interface PostgresJs {
  readonly options: {
    readonly max: number
    /** In seconds. Both timeouts exist from version 4. */
    readonly query_timeout?: number
    readonly cancel_timeout?: number
    readonly transform: Record<'column' | 'value' | 'row', { readonly from?: unknown }>
  }
  reserve(): Promise<{
    unsafe(text: string, values: unknown[]): Promise<Rows> & { cancel(): Promise<void> }
    release(): void
  }>
}

/** All stores that use the same pool or the same function share one limit. */
const gates = new WeakMap<object, StatementGate>()

const ignore = (): void => {}

export function isReadOnlyError(error: unknown): boolean {
  return errorCode(error) === READ_ONLY
}

/**
 * Returns the gate for the `pool` or the `query` option. `caller` names the function that received them.
 * @throws GyreError `BAD_OPTION`
 */
export function gateOf(options: unknown, caller: string): StatementGate {
  const { pool, query, connect } = Object(options) as Record<string, unknown>
  // A pool has a `query` method too, so passing it instead of the options is an easy mistake.
  const hasQuery = typeof query === 'function' && connect === undefined
  if (pool === undefined ? !hasQuery : query !== undefined) {
    throw badOption(
      `expected either a pool of pg or postgres.js, as in ${caller}({ pool }), or a function that runs an SQL statement, as in ${caller}({ query: (text, values) => pool.query(text, values) })`,
    )
  }
  const source = (pool ?? query) as object
  const gate = gates.get(source) ?? createGate(pool, query as Query)
  gates.set(source, gate)
  return gate
}

function createGate(pool: unknown, query: Query): StatementGate {
  if (pool === undefined) return new StatementGate((text, values) => query(text, values), undefined)
  const found = Object(pool) as PgPool & PostgresJs
  if (typeof found.reserve === 'function') {
    return new StatementGate(postgresJsDriver(found), found.options.max)
  }
  if (typeof found.totalCount === 'number') {
    return new StatementGate(pgDriver(found), found.options.max)
  }
  throw badOption(
    `pool: expected the result of new pg.Pool() or of postgres(), got ${typeof pool === 'string' ? 'a string' : formatValue(pool)}`,
  )
}

/** Runs each statement on a connection of its own, which it discards after a timeout. */
function pgDriver(pool: PgPool): Driver {
  // The pool has already removed the connection, but an error without a listener ends the process.
  pool.on('error', ignore)
  return async (text, values, timeoutMs) => {
    const client = await acquire(pool.connect(), timeoutMs)
    let isCancelled = false
    const noticed = ({ routine }: { readonly routine?: string }): void => {
      isCancelled ||= routine === 'SyncRepWaitForLSN'
    }
    let mustClose = false
    client.on('error', ignore).on('notice', noticed)
    try {
      const result = await withTimeout(client.query(text, values), timeoutMs)
      if (!isCancelled) return result
    } catch (error) {
      mustClose = !STATEMENT_ERROR.test(errorCode(error))
      throw error
    } finally {
      client.off('error', ignore).off('notice', noticed).release(mustClose)
    }
    // If the wait for a synchronous standby is cancelled, the server reports success with a warning.
    throw new GyreError(
      'BAD_STORE',
      'PostgreSQL has not confirmed a commit because its wait for the synchronous standby was cancelled; check the standby',
    )
  }
}

/** Reserves a connection for each statement, so that a cancel request cannot hit another statement. */
function postgresJsDriver(sql: PostgresJs): Driver {
  const { transform, query_timeout: clientTimeout, cancel_timeout: cancelTimeout } = sql.options
  if (transform.column.from ?? transform.value.from ?? transform.row.from) {
    throw badOption(
      "pool: expected an instance of postgres.js without a transform, because gyre reads its own columns; create a separate instance for gyre's stores",
    )
  }
  return async (text, values, timeoutMs) => {
    const connection = await acquire(sql.reserve(), timeoutMs)
    const statement = connection.unsafe(text, values)
    // A cancelled commit can report success, so no result counts once the client may have cancelled it.
    const response = withTimeout(
      statement,
      Math.min(timeoutMs, 1_000 * (clientTimeout || Infinity)),
    )
    let cleanUp: Promise<unknown> | undefined
    try {
      return { rows: await response }
    } catch (error) {
      if (isReadOnlyError(error)) {
        // The client has no method that discards one connection, and would keep it for up to an hour.
        cleanUp = connection.unsafe('select pg_terminate_backend(pg_backend_pid())', [])
      } else if (error instanceof GyreError) {
        // The client closes the connection if the server does not respond to the cancel request.
        if (cancelTimeout !== undefined) statement.cancel().catch(ignore)
        cleanUp = statement
      }
      throw error
    } finally {
      if (cleanUp === undefined) connection.release()
      else void cleanUp.catch(ignore).then(() => connection.release())
    }
  }
}

/** Waits for a connection. If the connection arrives too late, it returns to its pool unused. */
function acquire<Connection extends { release(): void }>(
  request: Promise<Connection>,
  timeoutMs: number,
): Promise<Connection> {
  return withTimeout(request, timeoutMs).catch((error: unknown) => {
    request.then((connection) => connection.release(), ignore)
    throw error
  })
}
