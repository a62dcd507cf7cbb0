import { createRequire } from 'node:module'

const require = createRequire(import.meta.url)

/** Returns a store, and a function that closes its connections. */
export function connect(gyre, { system, address }) {
  if (system === 'postgres') {
    const pool = new (require('pg').Pool)({ connectionString: address })
    return [gyre.postgresStore({ query: (...args) => pool.query(...args) }), () => pool.end()]
  }
  if (system === 'sqlite') return [gyre.sqliteStore(address), () => {}]
  if (system !== 'redis') return [gyre.memoryStore(), () => {}]
  const client = new (require('ioredis').Redis)({ path: address })
  const evaluate = (script, keys, args) => client.eval(script, keys.length, ...keys, ...args)
  return [gyre.redisStore({ evaluate }), () => client.disconnect()]
}
