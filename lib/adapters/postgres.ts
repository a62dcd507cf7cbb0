import { GyreError } from '../base/error.js'
import { checkOptionNames } from '../base/option-validation.js'
import type { LeaseGrant, LeaseRequest, LeaseStore } from '../index.js'

/** Runs one SQL statement with its values, like `query` of a `pg` pool. */
export type Query = (
  text: string,
  values: unknown[],
) => Promise<{ readonly rows: readonly Record<string, unknown>[] }>

export interface PostgresLeasesOptions {
  readonly query: Query
  /**
   * The table's name: letters, digits and underscores, with or without a schema. If it does not exist it is
   * created, which needs the right to do so; or create it before with `schema`.
   * @default 'gyre_leases'
   */
  readonly table?: string | undefined
}

/** A store of leases in PostgreSQL. */
export interface PostgresLeases extends LeaseStore {
  /** The statement that creates the table if it does not exist. */
  readonly schema: string
}

/** The error code of PostgreSQL for a table that does not exist. */
const UNDEFINED_TABLE = '42P01'

/**
 * A store for rings in mode `lease`: a PostgreSQL table with a row for each slot (ring, slot, holder,
 * token, end). The database's clock decides when a lease has ended, so the members' clocks do not
 * matter. A slot changes its holder in one statement, or not at all.
 * @throws GyreError `BAD_OPTION`
 */
export function postgresLeases(options: PostgresLeasesOptions): PostgresLeases {
  checkOptionNames({ query: true, table: true }, options)
  const { query, table = 'gyre_leases' } = options
  if (!/^([a-z_][a-z0-9_]*\.)?[a-z_][a-z0-9_]*$/i.test(table)) {
    throw new GyreError(
      'BAD_OPTION',
      `table: expected an SQL table name, got ${JSON.stringify(table)}`,
    )
  }
  const acquire = (values: unknown[]): ReturnType<Query> => query(acquireRows(table), values)
  return {
    schema: createTable(table),
    async acquire(request: LeaseRequest): Promise<LeaseGrant> {
      const { ring, holder, giver, token, ttlMs } = request
      // Sorted, so that all members lock rows in the same order: otherwise two
      // could wait for each other.
      const wanted = request.slots.toSorted((a, b) => a - b)
      const values = [ring, wanted, holder, token.toString(), ttlMs, giver]
      const { rows } = await acquire(values).catch(async (error: unknown) => {
        if (!isMissing(error)) throw error
        // Several members may create it at once: all but one fail, and go on.
        let reason = error
        await query(createTable(table), []).catch((cause: unknown) => void (reason = cause))
        return acquire(values).catch((again: unknown) => {
          // Since PostgreSQL 15 most roles may create no table in the schema public.
          throw isMissing(again) ? reason : again
        })
      })
      const slots = rows.map((row) => Number(row.slot))
      if (slots.length === wanted.length) return { slots, seen: 0n }
      const refused = wanted.filter((slot) => !slots.includes(slot))
      const highest = await query(highestToken(table), [ring, refused, ttlMs])
      return { slots, seen: BigInt((highest.rows[0]?.seen as string | null) ?? 0) }
    },
  }
}

function isMissing(error: unknown): boolean {
  return (error as { readonly code?: unknown }).code === UNDEFINED_TABLE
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
 * Takes a row that is new; that this holder renews under the same token; that its holder gives away,
 * under no lower token; or whose lease has ended, under a higher one. `LeaseGrants` has the same rules.
 */
function acquireRows(table: string): string {
  return `insert into ${table} as lease (ring, slot, holder, token, ends)
    select $1, slot, $3, $4::bigint, clock_timestamp() + $5 * interval '1 millisecond'
      from unnest($2::int[]) as slot
    on conflict (ring, slot) do update
      set holder = excluded.holder, token = excluded.token, ends = excluded.ends
      where (lease.holder = excluded.holder and lease.token = excluded.token)
         or (lease.holder = $6 and lease.token <= excluded.token)
         or (lease.ends <= clock_timestamp() and lease.token < excluded.token)
    returning slot`
}

/**
 * Returns the highest token of slots that were refused. No lease ends later than its own length from now,
 * unless the database's clock was set back: such a lease is shortened, or nobody could take the slot until
 * the clock has caught up.
 */
function highestToken(table: string): string {
  const latest = `clock_timestamp() + $3 * interval '1 millisecond'`
  return `with shortened as (
      update ${table} set ends = ${latest}
        where ring = $1 and slot = any($2::int[]) and ends > ${latest})
    select max(token)::text as seen from ${table} where ring = $1 and slot = any($2::int[])`
}
