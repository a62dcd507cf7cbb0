import { quoteTableName, type Query } from './query.js'

const SETTINGS = `select current_setting('fsync') as fsync,
  current_setting('synchronous_commit') as synchronous_commit,
  (select relpersistence::text from pg_class where oid = to_regclass($1)) as persistence`

/** Lists the settings that can lose a committed transaction, each with its remedy. */
export async function findRisks(query: Query, table: string): Promise<string[]> {
  const [settings] = (await query(SETTINGS, [quoteTableName(table)])).rows
  const risks = ['fsync', 'synchronous_commit']
    .filter((name) => settings[name] === 'off')
    .map((name) => `the server has ${name}=off (set ${name} = on)`)
  if (settings.persistence !== 'u') return risks
  return [...risks, 'the table is unlogged (run ALTER TABLE with SET LOGGED)']
}
