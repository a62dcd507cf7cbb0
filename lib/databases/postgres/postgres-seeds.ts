import { checkOptionNames } from '../../base/option-validation.js'
import { encodeText, resolveTimeout } from '../batching/index.js'
import {
  gateOf,
  queryCreatingTable,
  quoteTableName,
  type PostgresPoolStoreOptions,
  type Query,
} from './store/index.js'
import type { Discovery } from '../../index.js'
import { seedRegistry } from '../seed-registry.js'

/** The options of `postgresSeeds`. Pass either `pool` or `query`. */
export interface PostgresSeedsOptions extends Partial<Pick<PostgresPoolStoreOptions, 'pool'>> {
  /** The members that use the same name find each other. Pass the name of the cluster. */
  readonly name: string
  /** Runs one parameterised SQL statement, for a client other than `pg` and postgres.js. */
  readonly query?: Query | undefined
  /**
   * Name of the seed table, optionally with a schema. A missing table is created automatically. If
   * the database role is not allowed to create tables, run the `schema` statement beforehand.
   * @default 'gyre_seeds'
   */
  readonly table?: string | undefined
  /**
   * How long a statement may wait for a response, in milliseconds. The range is 1 to 600,000.
   * @default 2,000
   */
  readonly timeoutMs?: number | undefined
}

/**
 * Creates a discovery source that keeps this member's address in a PostgreSQL table, and finds the
 * other members there. Members that have joined do not depend on the database. The property `schema`
 * is the statement that creates the table.
 *
 * @example
 * await joinCluster({ bind: '0.0.0.0:7946', keys, seeds: [postgresSeeds({ pool, name: 'shop' })] })
 *
 * @throws GyreError `BAD_OPTION`
 */
export function postgresSeeds(
  options: PostgresSeedsOptions,
): Discovery & { readonly schema: string } {
  const gate = gateOf(options, 'postgresSeeds')
  const known = { pool: true, query: true, name: true, table: true, timeoutMs: true }
  checkOptionNames<object>(known, options)
  const { name, table: tableName = 'gyre_seeds', timeoutMs = 2_000 } = options
  const table = quoteTableName(tableName)
  const query = gate.queryFor(tableName, resolveTimeout(timeoutMs))
  const schema = `create table if not exists ${table} (
    name text not null,
    endpoint text not null,
    id text not null,
    seen timestamptz not null,
    primary key (name, endpoint)
  )`
  const run = async (text: string, ...values: unknown[]) =>
    (await queryCreatingTable(query, schema, text, [encodeText(name), ...values])).rows
  const source = seedRegistry(
    { database: 'PostgreSQL', name, timeoutMs },
    {
      async write(endpoint, id, expiryMs) {
        const rows = await run(writeRow(table), endpoint, id, expiryMs)
        return rows[0]?.replaced?.toString()
      },
      async read() {
        const rows = await run(
          `select endpoint, id, extract(epoch from seen)::text as stamp from ${table}
            where name = $1 order by seen desc`,
        )
        return rows.map(({ endpoint, id, stamp }) => [endpoint, id, stamp].map(String))
      },
      remove: (endpoint, id) =>
        run(`delete from ${table} where name = $1 and endpoint = $2 and id = $3`, endpoint, id),
      async clientIp() {
        const { rows } = await query('select host(inet_client_addr()) as ip', [])
        return (rows[0].ip as string | null) ?? undefined
      },
    },
  )
  return { ...source, schema }
}

/**
 * A row from the future expires too, because the database's clock may have been set back. Locked rows
 * are skipped, so that members that delete each other's rows cannot deadlock. The last subquery
 * sees the table as it was before the statement.
 */
function writeRow(table: string): string {
  return `with expired as (
      delete from ${table} where name = $1 and endpoint in (
        select endpoint from ${table} where name = $1 and endpoint <> $2 and $4::int > 0
          and abs(extract(epoch from now() - seen)) * 1000 > $4::int
          for update skip locked))
    insert into ${table} (name, endpoint, id, seen) values ($1, $2, $3, now())
      on conflict (name, endpoint) do update set id = excluded.id, seen = excluded.seen
      returning (select id from ${table} where name = $1 and endpoint = $2) as replaced`
}
