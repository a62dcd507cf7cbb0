// A member with the memory store that finds its peers through a database. It prints each change of its
// state as a line of JSON, and must exit by itself after a signal.
import { joinCluster } from 'gyre'
import { Entity, entities, memoryStore } from 'gyre/entities'

const { url, port, deployment, keys } = JSON.parse(process.argv[2])

async function openPostgres() {
  const [{ postgresSeeds }, { Pool }] = [await import('gyre/postgres'), await import('pg')]
  const pool = new Pool({
    connectionString: url,
    connectionTimeoutMillis: 2_000,
    allowExitOnIdle: true,
  })
  return { source: postgresSeeds({ pool, name: 'shop' }) }
}

async function openRedis() {
  const [{ redisSeeds }, { Redis, Cluster }] = [await import('gyre/redis'), await import('ioredis')]
  const node = { host: '127.0.0.1', port }
  const client = deployment === 'Cluster' ? new Cluster([node]) : new Redis(node)
  return { source: redisSeeds({ client, name: 'shop' }), disconnect: () => client.disconnect() }
}

class Counter extends Entity {
  state = { count: 0 }

  add() {
    return ++this.state.count
  }
}

const { source, disconnect } = await (url ? openPostgres() : openRedis())
const cluster = await joinCluster({
  keys,
  seeds: [source],
  logger: { info() {}, warn() {}, error() {} },
})
const ring = cluster.ring('jobs', { slots: 16 })
const counters = entities(cluster, 'counters', Counter, {
  store: memoryStore(),
  ring: { slots: 16 },
})
const print = (state) => console.log(JSON.stringify(state))
cluster.on('fault', ({ code }) => print({ [code]: true }))

let printed
setInterval(() => {
  const state = {
    members: cluster.members.length,
    slots: [...ring.owned],
    ready: cluster.readiness().ready,
  }
  if (JSON.stringify(state) !== printed) print(state)
  printed = JSON.stringify(state)
}, 50).unref()
process.on('SIGUSR2', async () => print({ count: await counters.get('ada').add() }))
process.once('SIGTERM', () => cluster.leave().then(disconnect))
process.once('SIGINT', () => cluster.close().then(disconnect))
