import {
  createLeaseMethods,
  type LeaseBatch,
  type LeaseBatchGrant,
} from '../../base/lease-batches.js'
import { checkOptionNames } from '../../base/option-validation.js'
import { resolveTimeout } from '../batching/index.js'
import type { LeaseStore } from '../../index.js'
import {
  gateOf,
  IS_SYNCHRONOUS,
  queryCreatingTable,
  quoteTableName,
  type PostgresPoolStoreOptions,
  type Query,
} from './store/index.js'

export interface PostgresLeasesOptions {
  /** Runs one parameterised SQL statement, like the `query` method of a `pg` pool. */
  readonly query: Query
  /**
   * Name of the lease table, optionally with a schema. It may contain letters, digits and
   * underscores. A missing table is created automatically. If the database role is not allowed to
   * create tables, run the `schema` statement beforehand.
   * @default 'gyre_leases'
   */
  readonly table?: string | undefined
}

/** The options of `postgresLeases` for a pool of `pg` or postgres.js. */
export interface PostgresPoolLeasesOptions
  extends Omit<PostgresLeasesOptions, 'query'>, Pick<PostgresPoolStoreOptions, 'pool'> {
  /**
   * How long a statement may wait for a response before its connection is replaced, in milliseconds. The range is 1 to 600,000.
   * @default 2,000
   */
  readonly timeoutMs?: number | undefined
}

/** A lease store that is backed by PostgreSQL. */
export interface PostgresLeases extends LeaseStore {
  /** The statement that creates the table if it does not exist. */
  readonly schema: string
  /** Decides several requests in one statement. */
  acquireBatch(batch: LeaseBatch): Promise<LeaseBatchGrant>
}

/**
 * Creates a PostgreSQL lease store for rings in `lease` mode. The table has one row per slot, with
 * its holder, fencing token and expiry time. Leases expire by the database's clock, so the members'
 * clocks do not need to agree. A slot changes its holder atomically, in one statement. The
 * store overrides `synchronous_commit = off`, with which a crash could lose a granted lease.
 *
 * @example
 * const store = postgresLeases({ pool: new pg.Pool({ max: 3, connectionTimeoutMillis: 2_000 }) })
 *
 * @throws GyreError `BAD_OPTION`
 */
export function postgresLeases(options: PostgresPoolLeasesOptions): PostgresLeases
/** Creates the same store from a function that runs statements, for any other client. */
export function postgresLeases(options: PostgresLeasesOptions): PostgresLeases
export function postgresLeases(options: Omit<PostgresPoolLeasesOptions, 'pool'>): PostgresLeases {
  const gate = gateOf(options, 'postgresLeases')
  checkOptionNames<object>({ pool: true, query: true, table: true, timeoutMs: true }, options)
  const { table: name = 'gyre_leases', timeoutMs = 2_000 } = options
  const table = quoteTableName(name)
  const query = gate.queryFor(name, resolveTimeout(timeoutMs))
  const schema = createTable(table)

  async function acquireBatch({
    ring,
    holder,
    ttlMs,
    terms,
  }: LeaseBatch): Promise<LeaseBatchGrant> {
    // Sort the slots across all terms so that all members lock rows in the same order, which prevents deadlocks.
    const entries = terms
      .flatMap(({ slots }, position) => slots.map((slot) => ({ slot, position })))
      .sort((a, b) => a.slot - b.slot)
    const wanted = entries.map(({ slot }) => slot)
    const positions = entries.map(({ position }) => position)
    // These lists are sent as JSON, because a user's `query` function may encode only arrays of integers.
    const tokens = JSON.stringify(terms.map(({ token }) => token.toString()))
    const givers = JSON.stringify(terms.map(({ giver }) => giver))
    const values = [ring, wanted, holder, tokens, ttlMs, givers, positions]
    const { rows } = await queryCreatingTable(query, schema, acquireRows(table), values)
    const slots = rows.map((row) => Number(row.slot))
    if (slots.length === wanted.length) return { slots, seen: 0n }
    const refused = wanted.filter((slot) => !slots.includes(slot))
    return { slots, seen: findSeen(ring, refused, ttlMs) }
  }

  async function findSeen(ring: string, refused: number[], ttlMs: number): Promise<bigint> {
    const { rows } = await query(highestToken(table), [ring, refused, ttlMs])
    return BigInt((rows[0]?.seen as string | null) ?? 0)
  }

  return { schema, ...createLeaseMethods(acquireBatch) }
}

function createTable(table: string): string {
  return `create table if not exists ${table} (
    ring text not null,
    slot int not null,
    holder text not null,
    token bigint not null,
    ends timestamptz not null,
    primary key (ring, slot)
  )`
}

/**
 * Builds the SQL statement that acquires leases. The Redis store applies the same rules. A lease is
 * granted in any of these cases:
 *
 * - The slot has no row yet.
 * - The holder renews the lease with the same token.
 * - The holder hands off the slot, and the new token is at least as high.
 * - The lease has expired, and the new token is higher.
 *
 * For each slot in `$2`, `$7` contains the position of its token in `$4` and of its giver in `$6`.
 * `$4` and `$6` are declared as `text`, because postgres.js would serialise a `jsonb` value a second time.
 */
function acquireRows(table: string): string {
  const giver = '($6::text::jsonb ->> ($7::int[])[array_position($2::int[], lease.slot)])'
  return `insert into ${table} as lease (ring, slot, holder, token, ends)
    select $1, slot, $3, ($4::text::jsonb ->> term)::bigint, clock_timestamp() + $5 * interval '1 millisecond'
      from unnest($2::int[], $7::int[]) as wanted (slot, term) where ${IS_SYNCHRONOUS}
    on conflict (ring, slot) do update
      set holder = excluded.holder, token = excluded.token, ends = excluded.ends
      where (lease.holder = excluded.holder and lease.token = excluded.token)
         or (lease.holder = ${giver} and lease.token <= excluded.token)
         or (lease.ends <= clock_timestamp() and lease.token < excluded.token)
    returning slot`
}

/**
 * Builds the query for the highest token among the denied slots. The query also shortens any lease
 * that expires more than one lease period from now. Such a lease can exist after the database's
 * clock has been set back, and it would block its slot until the clock caught up.
 */
function highestToken(table: string): string {
  const latest = `clock_timestamp() + $3 * interval '1 millisecond'`
  return `with shortened as (
      update ${table} set ends = ${latest}
        where ring = $1 and slot = any($2::int[]) and ends > ${latest})
    select max(token)::text as seen from ${table} where ring = $1 and slot = any($2::int[])`
}
