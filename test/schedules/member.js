// A member whose job appends its attempts to a ledger file.
//
//     node member.js LEDGER SEED KIND ADDRESS
import { appendFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { schedule } from 'gyre/cron'

const [ledger, seed, kind, address] = process.argv.slice(2)

const STORES = {
  memory: async () => (await import('gyre/entities')).memoryStore(),
  sqlite: async () => (await import('gyre/sqlite')).sqliteStore(address),
  async postgres() {
    const [{ default: pg }, gyre] = await Promise.all([import('pg'), import('gyre/postgres')])
    const pool = new pg.Pool({ connectionString: address, connectionTimeoutMillis: 2_000 })
    return gyre.postgresStore({ pool })
  },
  async redis() {
    const [{ Redis }, gyre] = await Promise.all([import('ioredis'), import('gyre/redis')])
    return gyre.redisStore({ client: new Redis(address) })
  },
}

async function job({ dueAt, signal }) {
  const record = (event) => appendFileSync(ledger, `${event} ${dueAt} ${process.pid}\n`)
  record('begin')
  await sleep(200, undefined, { signal })
  record('end')
}

const store = await STORES[kind]()
const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: seed ? [seed] : [] })
schedule(cluster, 'tick', '* * * * * *', job, { store })
process.on('SIGTERM', () => cluster.leave().then(() => process.exit()))
while (!cluster.readiness().ready) await sleep(50)
console.log(cluster.self.endpoint)
