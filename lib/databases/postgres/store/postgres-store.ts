import { checkOptionNames } from '../../../base/option-validation.js'
import { singleFlight } from '../../../base/single-flight.js'
import {
  BatchedTable,
  logClientWarnings,
  resolveMayLoseWrites,
  resolveTimeout,
  WakeBand,
} from '../../batching/index.js'
import {
  type DirectUse,
  publicOpen,
  serversOf,
  TOKEN_TYPE,
} from '../../../entities/stores/built-in-store.js'
import type {
  EntityStore,
  EntityStoreContext,
  EntityTable,
} from '../../../entities/stores/entity-store.js'
import { SharedListings } from './due-listing.js'
import { entityStatements } from './entity-statements.js'
import { gateOf } from './pool-drivers.js'
import { findRisks } from './postgres-risks.js'
import { PostgresRows } from './postgres-rows.js'
import { PrimaryKeyCheck } from './primary-key-check.js'
import { isReadOnlyError, type Query } from './query.js'

export interface PostgresStoreOptions {
  /** Runs one parameterised SQL statement, like the `query` method of a `pg` pool. */
  readonly query: Query
  /**
   * Name of the entity table, optionally with a schema. It may contain letters, digits and
   * underscores. A missing table is created automatically. If the database role is not allowed to
   * create tables, run the `schema` statement beforehand.
   * @default 'gyre_entities'
   */
  readonly table?: string | undefined
  /**
   * How long a request may wait to be sent, and then how long it may wait for the database's
   * response, in milliseconds. The range is 1 to 600,000.
   * @default 5,000
   */
  readonly timeoutMs?: number | undefined
  /**
   * Whether to accept a server that can lose acknowledged writes, as with `fsync=off`, or that
   * hides its settings. Otherwise, a member with such a server takes no slots and stays unready.
   * With `true`, commits also obey `synchronous_commit = off`, which the store otherwise overrides.
   * @default false
   */
  readonly mayLoseWrites?: boolean | undefined
}

/** The options of `postgresStore` for a pool of `pg` or postgres.js. */
export interface PostgresPoolStoreOptions extends Omit<PostgresStoreOptions, 'query'> {
  /**
   * The result of `new pg.Pool()` or of `postgres()`. gyre limits the duration of its statements, and
   * discards connections that are silent or read-only. It never closes the pool or changes its options.
   */
  readonly pool:
    | { readonly totalCount: number; connect(): Promise<unknown> }
    | { readonly options: object; reserve(): Promise<unknown> }
}

/** An entity store that is backed by PostgreSQL. */
export interface PostgresStore extends EntityStore {
  /** The statement that creates the table and its index if the table does not exist. */
  readonly schema: string
}

/**
 * Creates an entity store that keeps one row per entity in a PostgreSQL table. Concurrent commits
 * are combined into one statement, and so are concurrent loads. The store keeps no session state,
 * so it works through PgBouncer in transaction mode.
 *
 * @example
 * const store = postgresStore({ pool: new pg.Pool({ connectionTimeoutMillis: 2_000 }) })
 *
 * @throws GyreError `BAD_OPTION`
 */
export function postgresStore(options: PostgresPoolStoreOptions): PostgresStore
/** Creates the same store from a function that runs statements, for any other client. */
export function postgresStore(options: PostgresStoreOptions): PostgresStore
export function postgresStore(options: Partial<PostgresPoolStoreOptions>): PostgresStore {
  const gate = gateOf(options, 'postgresStore')
  checkOptionNames<object>(
    { pool: true, query: true, table: true, timeoutMs: true, mayLoseWrites: true },
    options,
  )
  const { table = 'gyre_entities' } = options
  const mayLoseWrites = resolveMayLoseWrites(options.mayLoseWrites)
  const statements = entityStatements(table, mayLoseWrites)
  const timeoutMs = resolveTimeout(options.timeoutMs)
  const query = gate.queryFor(table, timeoutMs)
  // The types of a process start together, so they share one statement.
  const findOwnRisks = singleFlight(() => findRisks(query, table))
  const keyCheck = new PrimaryKeyCheck(query, table)
  const isPooled = options.pool !== undefined
  const listings = new SharedListings(timeoutMs)
  const openTable = ({ type, cluster, ring }: EntityStoreContext, use?: DirectUse): EntityTable => {
    const shared = isPooled && use !== undefined ? listings : undefined
    const rows = new PostgresRows(keyCheck.query, statements, type, new WakeBand(ring, use), shared)
    const close = keyCheck.subscribe(type, cluster)
    return Object.assign(new BatchedTable(rows, timeoutMs, isReadOnlyError), { close })
  }
  let tokens: EntityTable | undefined
  const open = (context: EntityStoreContext, use?: DirectUse): EntityTable => {
    logClientWarnings(options.pool, context.cluster)
    // A table can be opened without a cluster.
    if (context.ring && !mayLoseWrites) serversOf(context.ring).add(findOwnRisks)
    // The checks of all types share their batches too.
    const isShared = isPooled && use !== undefined && context.type === TOKEN_TYPE
    return isShared ? (tokens ??= openTable(context, use)) : openTable(context, use)
  }
  return {
    schema: statements.schema,
    description: `the PostgreSQL table ${table}`,
    shared: true,
    open: publicOpen({ isPooled, open }),
  }
}
