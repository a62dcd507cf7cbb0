import type { Evaluate } from '../../guards.js'
import { UnreportedSettingError } from '../../../entities/stores/built-in-store.js'

/** A script may call `INFO`, but not `CONFIG`. */
const SETTINGS = `return redis.call('INFO', 'persistence') .. redis.call('INFO', 'memory')`

/**
 * A server that starts with `appendonly yes` ignores its snapshot, even if it has no log yet. The first
 * log can also fail, or wait for a running snapshot, and no rewrite is in progress in either case.
 */
const NOT_LOGGED =
  'the server has appendonly no (do not restart it with appendonly yes, which erases its data; first run CONFIG SET appendonly yes and CONFIG SET appendfsync always, wait until INFO shows aof_rewrite_in_progress:0, aof_rewrite_scheduled:0 and aof_last_bgrewrite_status:ok, and only then add both settings to its configuration)'

/**
 * Lists the settings that can lose writes on the server that holds `keys`, each with its remedy.
 * @throws UnreportedSettingError if the server omits a setting, and the other setting is safe
 */
export async function findRisks(evaluate: Evaluate, keys: string[]): Promise<string[]> {
  const info = String(await evaluate(SETTINGS, keys, []))
  const fields = ['aof_enabled', 'maxmemory_policy']
  const values = fields.map((field) => new RegExp(`^${field}:([\\w-]+)`, 'm').exec(info)?.[1])
  const [isLogged, policy] = values
  const risks = isLogged === '0' ? [NOT_LOGGED] : []
  // The other policies evict only keys that expire, and gyre's keys do not.
  if (policy?.startsWith('allkeys-'))
    risks.push(`the server evicts keys with ${policy} (set maxmemory-policy noeviction)`)
  if (risks.length > 0 || !values.includes(undefined)) return risks
  throw new UnreportedSettingError(
    `the response to INFO lacks ${fields[values.indexOf(undefined)]}`,
  )
}
