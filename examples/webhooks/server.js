// One process of the service. See start.js. A real service must also authenticate the tenant.
import { serve } from '@hono/node-server'
import { entities, memoryStore, queue } from 'gyre/entities'
import { gracefulStop } from 'gyre/http'
import { postgresStore } from 'gyre/postgres'
import { announceReady, join, readOptions } from '../member.js'
import { post, retry } from './post.js'
import { createRoutes } from './routes.js'
import { DISABLE_AFTER, RateLimit, Tenant } from './tenant.js'

const options = readOptions({
  port: { type: 'string', default: '0' },
  receiver: { type: 'string' },
  database: { type: 'string' },
  digest: { type: 'string', default: '0 7 * * *' },
})
const { receiver, database } = options
if (!/^https?:/.test(receiver) || !URL.canParse(receiver)) {
  console.error(`expected --receiver to be an HTTP URL, got ${JSON.stringify(receiver)}`)
  process.exit(64)
}

async function openStore(connectionString) {
  const { default: pg } = await import('pg')
  return postgresStore({ pool: new pg.Pool({ connectionString, connectionTimeoutMillis: 2_000 }) })
}

async function deliver(body, context) {
  const [tenant, name] = context.key.split('/')
  await post(await tenants.get(tenant).urlOf(name), body, context)
}

const store = database === undefined ? memoryStore() : await openStore(database)
const cluster = await join(options)
// An attempt takes at most 10 s, so a process that leaves can finish all of its attempts.
const posting = { store, timeoutMs: 10_000, ring: { drainMs: 15_000 } }
const deliveries = queue(cluster, 'deliveries', deliver, {
  ...posting,
  retry: (error, { failedInARow }) => (failedInARow < DISABLE_AFTER ? retry(error) : Infinity),
  // A free place goes to the tenant with the fewest running attempts.
  taskGroup: (key) => key.split('/')[0],
})
const mail = (body, context) => post(new URL('/digests', receiver), body, context)
const digests = queue(cluster, 'digests', mail, { ...posting, retry })
const env = { deliveries, digests, digestTimes: options.digest }
const tenants = entities(cluster, 'tenants', Tenant, { store, env })
const limits = entities(cluster, 'limits', RateLimit, { store, maxWaitMs: 2_000 })

const { fetch } = createRoutes({ cluster, tenants, limits, deliveries, receiver })
const server = serve({ fetch, port: Number(options.port), hostname: '127.0.0.1' })
server.on('listening', () => {
  const shutDown = gracefulStop(cluster, server)
  announceReady(cluster, shutDown, { port: server.address().port, pid: process.pid })
})
