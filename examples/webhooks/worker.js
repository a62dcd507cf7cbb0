// A worker, which hosts the deliveries and posts them to the receiver. See start.js.
import { entities, memoryStore } from 'gyre/entities'
import { postgresStore } from 'gyre/postgres'
import { announceReady, join, readOptions } from '../member.js'
import { Delivery, Failures, tenantOf } from './delivery.js'

const options = readOptions({ receiver: { type: 'string' }, database: { type: 'string' } })
const { receiver, database } = options
if (!/^https?:/.test(receiver) || !URL.canParse(receiver)) {
  console.error(`expected --receiver to be an HTTP URL, got ${JSON.stringify(receiver)}`)
  process.exit(64)
}

async function openStore(connectionString) {
  const { default: pg } = await import('pg')
  return postgresStore({ pool: new pg.Pool({ connectionString, connectionTimeoutMillis: 2_000 }) })
}

const store = database === undefined ? memoryStore() : await openStore(database)
const cluster = await join(options)
const failures = entities(cluster, 'failures', Failures, { store })
const deliveries = entities(cluster, 'deliveries', Delivery, {
  store,
  env: { receiver, failures },
  maxTasks: 8,
  // A free place goes to the tenant with the fewest running attempts.
  taskGroup: tenantOf,
  // An attempt takes at most 10 s, so a worker that leaves can finish all of its attempts.
  ring: { drainMs: 15_000 },
})
await deliveries.ring.settled()
announceReady(cluster, () => cluster.leave(), { pid: process.pid })
