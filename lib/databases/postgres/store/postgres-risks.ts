import { quoteTableName, type Query } from './query.js'

/**
 * A partitioned table has no rows of its own, so only the persistence of its partitions matters. A commit
 * replaces a session's `local` or `off` with the configured value, as `IS_SYNCHRONOUS` describes.
 */
const SETTINGS = `select current_setting('fsync') as fsync,
  case when not has_function_privilege('set_config(text, text, boolean)', 'execute')
    then quote_ident(current_user) end as denied,
  (select format('%I IN DATABASE %I', session_user, current_database()) from pg_settings
    where name = 'synchronous_commit' and reset_val = 'local' and setting in ('local', 'off')
      and current_setting('synchronous_standby_names') <> '') as local_role,
  (select string_agg(oid::regclass::text, ', ' order by relname) from pg_class
    where relpersistence = 'u' and relkind = 'r' and oid in (
      select to_regclass($1) union select relid from pg_partition_tree(to_regclass($1)))) as unlogged`

/** Lists the settings that can lose a committed transaction, each with its remedy. */
export async function findRisks(query: Query, table: string): Promise<string[]> {
  const [{ fsync, denied, unlogged, local_role: localRole }] = (
    await query(SETTINGS, [quoteTableName(table)])
  ).rows
  const risks: string[] = []
  // PostgreSQL does not flush what it has written while the setting was off.
  if (fsync === 'off')
    risks.push('the server has fsync=off (set fsync = on, reload, and run sync on its host)')
  // Without this privilege, the server rejects every commit, even in a synchronous session.
  if (denied)
    risks.push(
      `the role cannot enforce synchronous commits (run GRANT EXECUTE ON FUNCTION set_config TO ${denied})`,
    )
  // The setting of a role in a database outranks every other source but the connection's options.
  if (localRole)
    risks.push(
      `commits skip the synchronous standby with synchronous_commit=local (check that pg_stat_replication lists that standby, run ALTER ROLE ${localRole} SET synchronous_commit = on, remove the setting from the connection's options, and restart this member and any pooler)`,
    )
  if (unlogged)
    risks.push(`a crash empties unlogged tables (run ALTER TABLE with SET LOGGED on ${unlogged})`)
  return risks
}
