import { badOption, GyreError } from '../../../base/error.js'
import { warnAboutClient, withTimeout } from '../../batching/index.js'
import { acquire, type Driver } from './driver.js'
import { isReadOnlyError, type Query } from './query.js'

type Rows = Awaited<ReturnType<Query>>['rows']

/** The parts of postgres.js that gyre uses. */
export interface PostgresJs {
  readonly options: {
    readonly max: number
    /** In seconds. Both timeouts exist from version 4. */
    readonly query_timeout?: number
    readonly cancel_timeout?: number
    readonly transform: Record<'column' | 'value' | 'row', { readonly from?: unknown }>
  }
  unsafe(text: string, values: unknown[]): Promise<Rows>
  reserve(): Promise<{
    unsafe(text: string, values: unknown[]): Promise<Rows> & { cancel(): Promise<void> }
    release(): void
  }>
}

/**
 * The client has no method that discards one connection, and would keep it for up to an hour. After
 * `SET ROLE`, only the login role may end the session, so the statement resets the role for its own transaction.
 */
const END_SESSION = `select pg_terminate_backend(pg_backend_pid())
  where (select set_config('role', 'none', true)) is not null`
/** The parameter keeps the client from pipelining other statements behind this one. */
const END_IF_READ_ONLY = `${END_SESSION} and current_setting($1) = 'on'`

const ignore = (): void => {}

/** @throws GyreError `BAD_OPTION` */
export function postgresJsDriver(sql: PostgresJs): Driver {
  const { transform, cancel_timeout: cancelTimeout } = sql.options
  if (transform.column.from ?? transform.value.from ?? transform.row.from) {
    throw badOption(
      "pool: expected an instance of postgres.js without a transform, because gyre reads its own columns; create a separate instance for gyre's stores",
    )
  }
  return cancelTimeout === undefined ? version3Driver(sql) : reservingDriver(sql)
}

/** Reserves a connection for each statement, so that a cancel request cannot hit another statement. */
function reservingDriver(sql: PostgresJs): Driver {
  const clientTimeoutMs = 1_000 * (sql.options.query_timeout || Infinity)
  return async (text, values, timeoutMs, closesConnection) => {
    const connection = await acquire(sql.reserve(), timeoutMs)
    const statement = connection.unsafe(text, values)
    // A cancelled commit can report success, so no result counts once the client may have cancelled it.
    const response = withTimeout(statement, Math.min(timeoutMs, clientTimeoutMs))
    let cleanUp: Promise<unknown> | undefined
    try {
      const rows = await response
      if (closesConnection) cleanUp = connection.unsafe(END_SESSION, [])
      return { rows }
    } catch (error) {
      if (isReadOnlyError(error)) {
        cleanUp = connection.unsafe(END_SESSION, [])
      } else if (error instanceof GyreError) {
        // The client closes the connection if the server does not respond to the cancel request.
        statement.cancel().catch(ignore)
        cleanUp = statement
      }
      throw error
    } finally {
      if (cleanUp === undefined) connection.release()
      else void cleanUp.catch(ignore).then(() => connection.release())
    }
  }
}

/**
 * Neither reserves nor cancels. Version 3 reuses a reserved connection that has closed, which ends the
 * process, and it loses a connection whose first statement is cancelled.
 */
function version3Driver(sql: PostgresJs): Driver {
  process.off('uncaughtExceptionMonitor', containTypeQueryError)
  process.on('uncaughtExceptionMonitor', containTypeQueryError)
  return async (text, values, timeoutMs) => {
    warnAboutClient(
      sql,
      'postgres.js 3 cannot close a silent connection, so calls can keep failing after the failover of a hung server; upgrade to postgres.js 4, or restart the process after such a failover',
    )
    try {
      return { rows: await withTimeout(sql.unsafe(text, values.map(withArrayLiteral)), timeoutMs) }
    } catch (error) {
      if (isReadOnlyError(error)) endReadOnlyConnection(sql).catch(ignore)
      throw error
    }
  }
}

/** Visits the idle connections, which the pool uses in turn. Rejects once it has ended one of them. */
async function endReadOnlyConnection(sql: PostgresJs): Promise<void> {
  for (let visited = 0; visited < sql.options.max; visited++) {
    await sql.unsafe(END_IF_READ_ONLY, ['transaction_read_only'])
  }
}

/**
 * Version 3 queries the array types on each new connection, and leaves the rejection unhandled if the
 * connection fails meanwhile. Nobody can reach that promise, and the pool recovers by itself.
 */
function containTypeQueryError(error: unknown, origin: string): void {
  if (origin !== 'unhandledRejection' || process.hasUncaughtExceptionCaptureCallback()) return
  const { query } = Object(error) as { readonly query?: unknown }
  if (/^\s*select b\.oid, b\.typarray\s/.test(String(query)))
    process.once('uncaughtException', ignore)
}

/** With `fetch_types: false`, version 3 knows no array types, and converts an array with `toString`. */
function withArrayLiteral(value: unknown): unknown {
  if (!Array.isArray(value)) return value
  const quote = (item: unknown): string => {
    return item === null ? 'null' : `"${String(item).replaceAll(/["\\]/g, '\\$&')}"`
  }
  return Object.assign([...value], { toString: () => `{${value.map(quote).join()}}` })
}
