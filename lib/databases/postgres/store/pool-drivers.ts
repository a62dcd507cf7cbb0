import type { EventEmitter } from 'node:events'
import { badOption, GyreError } from '../../../base/error.js'
import { formatValue } from '../../../base/option-validation.js'
import { withTimeout } from '../../batching/index.js'
import { acquire, type Driver } from './driver.js'
import { postgresJsDriver, type PostgresJs } from './postgres-js-drivers.js'
import { errorCode, type Query } from './query.js'
import { StatementGate } from './statement-gate.js'

/** Matches the SQLSTATEs that a statement causes, and after which its connection is still usable. */
const STATEMENT_ERROR = /^(22|23|40|42|54|55|P0)...$/

/** The parts of a pool of `pg` that gyre uses. */
interface PgPool extends EventEmitter {
  readonly options: { readonly max: number }
  readonly totalCount: number
  connect(): Promise<EventEmitter & { query: Query; release(mustClose?: boolean): void }>
}

/** All stores that use the same pool or the same function share one limit. */
const gates = new WeakMap<object, StatementGate>()

const ignore = (): void => {}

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
  return gates.getOrInsertComputed(Object(pool ?? query), () => createGate(pool, query as Query))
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
  // The pool removes its own listener before `connect` resolves, and an error can arrive in between.
  pool.on('acquire', (client: EventEmitter) => client.off('error', ignore).on('error', ignore))
  return async (text, values, timeoutMs, closesConnection = false) => {
    const client = await acquire(pool.connect(), timeoutMs)
    let isCancelled = false
    const noticed = ({ routine }: { readonly routine?: string }): void => {
      isCancelled ||= routine === 'SyncRepWaitForLSN'
    }
    let mustClose = closesConnection
    let cleanUp: Promise<unknown> | undefined
    const release = (): void =>
      client.off('error', ignore).off('notice', noticed).release(mustClose)
    client.on('error', ignore).on('notice', noticed)
    try {
      const result = await withTimeout(client.query(text, values), timeoutMs)
      // PgBouncer closes its own connection to the server only if the client leaves in a transaction.
      if (closesConnection) cleanUp = withTimeout(client.query('begin', []), timeoutMs)
      if (!isCancelled) return result
    } catch (error) {
      mustClose ||= !STATEMENT_ERROR.test(errorCode(error))
      throw error
    } finally {
      if (cleanUp === undefined) release()
      else void cleanUp.then(release, release)
    }
    // If the wait for a synchronous standby is cancelled, the server reports success with a warning.
    throw new GyreError(
      'BAD_STORE',
      'PostgreSQL has not confirmed a commit because its wait for the synchronous standby was cancelled; check the standby',
    )
  }
}
