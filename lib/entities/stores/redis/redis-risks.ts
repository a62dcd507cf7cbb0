import type { Evaluate } from '../../../adapters/guards.js'

/** A script may call `INFO`, but not `CONFIG`. */
const SETTINGS = `return redis.call('INFO', 'persistence') .. redis.call('INFO', 'memory')`

/** Lists the settings that can lose writes on the server that holds `keys`, each with its remedy. */
export async function findRisks(evaluate: Evaluate, keys: string[]): Promise<string[]> {
  const info = String(await evaluate(SETTINGS, keys, []))
  const [isLogged, policy] = ['aof_enabled', 'maxmemory_policy'].map((field) => {
    const value = new RegExp(`^${field}:([\\w-]+)`, 'm').exec(info)?.[1]
    if (value === undefined) throw new Error(`the response to INFO lacks ${field}`)
    return value
  })
  const risks =
    isLogged === '0'
      ? ['the server has appendonly no (set appendonly yes and appendfsync always)']
      : []
  // The other policies evict only keys that expire, and gyre's keys do not.
  if (!policy.startsWith('allkeys-')) return risks
  return [...risks, `the server evicts keys with ${policy} (set maxmemory-policy noeviction)`]
}
