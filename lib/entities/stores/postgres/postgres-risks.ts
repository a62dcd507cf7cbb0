import type { Query } from './query.js'

const SETTINGS = `select current_setting('fsync') as fsync,
  current_setting('synchronous_commit') as synchronous_commit`

/** Lists the server's settings that can lose a committed transaction, each with its remedy. */
export async function findRisks(query: Query): Promise<string[]> {
  const [settings] = (await query(SETTINGS, [])).rows
  return ['fsync', 'synchronous_commit']
    .filter((name) => settings[name] === 'off')
    .map((name) => `the server has ${name}=off (set ${name} = on)`)
}
