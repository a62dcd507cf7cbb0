import { MAX_LOAD_BYTES } from '../../batching/index.js'
import { CommitStatements } from './commit-statements.js'
import { DueStatement } from './due-listing.js'
import { quoteTableName } from './query.js'

/** The version of the storage layout, which docs/reference/storage-layout.md describes. */
export const LAYOUT = '1'

/**
 * The SQL statements for one entity table. In a statement with parameters, `$1` is the entity type.
 * Every statement that only reads returns at least one row, with the column `layout`.
 */
export interface EntityStatements {
  readonly table: string
  readonly schema: string
  readonly layout: string
  /**
   * Inserts the layout row if it is missing. It fails while the table has no primary key, because a
   * restore is then about to insert its own copy of the row.
   */
  readonly restoreLayout: string
  readonly load: string
  readonly commits: CommitStatements
  readonly due: DueStatement
  /** The rows whose indexed key is at least `$3`. */
  readonly keys: string
  /** The same rows. `is_match` is null unless a row has a wake time, and its data contains `$4`. */
  readonly search: string
}

/**
 * Builds the statements for the table `name`. Rows are looked up in lateral subqueries that the planner
 * cannot turn into joins, so outdated statistics never cause a scan of all rows of a type.
 *
 * The names of subqueries end with `$`, which a table name cannot contain, so neither hides the other.
 */
export function entityStatements(name: string, mayLoseWrites = false): EntityStatements {
  const table = quoteTableName(name)
  const storedLayout = `coalesce(
    (select data from ${table} where type = '' and key = 'layout'), '${LAYOUT}')`
  const layout = `select ${storedLayout} as layout`
  const insertLayout = `insert into ${table} (type, key, etag, data) values ('', 'layout', '', '${LAYOUT}')`
  // Without statistics, the planner expects `type = $1` to match so few rows that it would read and
  // sort all of them for each page. It expects this comparison to match a third of the table, because
  // the subquery hides the type, and so it follows the index. The last page discards the extra rows.
  const page = (extra = ''): string => `
    select layout, page.* from (${layout}) as version$ left join (
      select * from (
        select type, key, long_key${extra} from ${table}
          where (type, key) >= ((select $1::text), $3) order by type, key limit $2) as following$
        where type = $1) as page on true
    order by key`
  const isMatch =
    'case when wake_at is null then null when strpos(data, $4) > 0 then 1 end as is_match'
  return {
    table: name,
    layout,
    restoreLayout: `${insertLayout} on conflict (type, key) do nothing`,
    schema: `do $$ begin
  create table ${table} (
    type text collate "C" not null,
    key text collate "C" not null,
    long_key text,
    etag text not null,
    data text not null,
    wake_at double precision,
    primary key (type, key)
  );
  create index on ${table} (type, wake_at, key) where wake_at is not null;
  ${insertLayout};
exception when duplicate_table then null;
end $$`,
    load: `
      select (${layout}), etag, wake_at,
          case when sum(octet_length(data)) over (order by position) - octet_length(data)
            < ${MAX_LOAD_BYTES} then data end as data
        from unnest($2::text[]) with ordinality as request$ (key, position)
        left join lateral (
          select etag, data, wake_at from ${table} where type = $1 and key = request$.key limit 1
        ) as stored on true
        order by position`,
    commits: new CommitStatements(table, storedLayout, LAYOUT, mayLoseWrites),
    due: new DueStatement(table, layout),
    keys: page(),
    search: page(`, ${isMatch}`),
  }
}
