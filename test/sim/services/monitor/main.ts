// A sharded uptime monitor that also bills manual checks. The variable BUG plants one mistake.
import { setTimeout as sleep } from 'node:timers/promises'
import Fastify from 'fastify'
import { joinCluster } from 'gyre'
import { LRUCache } from 'lru-cache'
import pRetry from 'p-retry'
import { pino } from 'pino'

const { BUG, DATABASE_URL, SITES = '' } = process.env
const cache = new LRUCache<string, { token: string; ids: string[] }>({ max: 100, ttl: 30_000 })
const log = pino({ base: null, timestamp: false })
const cluster = await joinCluster({ logger: log })
const ring = cluster.ring('sites', { slots: 16 })

/** Reads the charges of a tenant, or replaces them with `ids`. */
async function query(key: string, { token, slot }, ids?: string[]): Promise<string[]> {
  const body = JSON.stringify({ key, ids, token: BUG === 'unfenced' ? undefined : token })
  const response = await fetch(DATABASE_URL!, { method: 'POST', body })
  const result = await response.json()
  if (response.ok) return result
  ring.reportStaleToken(result, slot)
  throw new Error('the fencing token is stale')
}

async function watch({ key, signal }) {
  const visit = () =>
    fetch(key, {
      method: 'HEAD',
      headers: { from: cluster.id },
      signal: AbortSignal.timeout(2_000),
    })
  const probe = () =>
    pRetry(visit, { retries: 1, randomize: true }).catch(() => log.warn({ key }, 'down'))
  if (BUG === 'zombie') return void setInterval(probe, 5_000).unref()
  while (!signal.aborted) {
    await probe()
    await sleep(5_000, undefined, { signal }).catch(() => {})
  }
}

async function addCharge({ key, body: id, own }) {
  const hit = cache.get(key)
  cache.delete(key)
  const { token } = own
  let ids = hit && (BUG === 'stale' || hit.token === token) ? hit.ids : await query(key, own)
  if (BUG === 'double' || !ids.includes(id)) ids = [...ids, id]
  await query(key, own, ids)
  cache.set(key, { token, ids })
  log.info({ key, id, count: ids.length }, 'charged')
  return ids.length
}

ring.eachKey(watch).set(SITES.split(','))
const charge = ring.route<string, number>('charge')
charge.handle(addCharge, { exclusive: true, reportErrors: false })

const app = Fastify()
app.post('/charge/:tenant/:id', async ({ params: { tenant, id } }) => ({
  count: await pRetry(() => charge.forward(tenant, id), { retries: 2, minTimeout: 200 }),
}))
await app.listen({ port: 8080, host: '0.0.0.0' })
process.on('SIGTERM', () => app.close().then(() => cluster.leave()))
