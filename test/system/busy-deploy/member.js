// One process of a busy service. Its parent starts it with `node member.js SETTINGS`, where the
// settings are JSON, and stops it with SIGTERM.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { joinCluster } from 'gyre'
import { cacheOnRing } from 'gyre/cache'
import { gracefulStop, httpOnRing, pathPart } from 'gyre/http'

const WORKER_STOP_MS = 500
const { keys, seeds, leaveMs, drainMs, timeoutMs, slowestMs } = JSON.parse(process.argv[2])

const cluster = await joinCluster({ keys, seeds, leaveMs })
cluster.on('fault', ({ code, message }) => process.send({ fault: `${code}: ${message}` }))

const ring = cluster.ring('carts', { drainMs, slowestMs })
const carts = new Map()
ring.carry({
  release({ slot }) {
    const state = Buffer.from(JSON.stringify(carts.get(slot)))
    carts.delete(slot)
    return state
  },
  acquire({ slot }, state) {
    carts.set(slot, state ? JSON.parse(Buffer.from(state).toString()) : {})
  },
})
ring.each(async ({ signal }) => {
  await once(signal, 'abort')
  await sleep(WORKER_STOP_MS)
})
const prices = cacheOnRing(cluster.ring('prices'), { load: () => sleep(5, 1) })

/** `POST /KEY/MS` works for that time and then counts an item, and `GET /KEY` returns the count. */
async function handle({ method, url }, response, { slot, signal }) {
  const [, key, ms] = url.split('/')
  if (method === 'POST') {
    await sleep(Number(ms), undefined, { signal })
    const price = await prices.get(randomUUID())
    carts.get(slot)[key] = (carts.get(slot)[key] ?? 0) + price
  }
  response.end(`${carts.get(slot)[key] ?? 0}`)
}

const server = createServer(httpOnRing(ring, { keyOf: pathPart(1), timeoutMs }, handle))
const stop = gracefulStop(cluster, server, { timeoutMs })
process.on('SIGTERM', () => stop().then(() => process.exit()))
await once(server.listen(0, '127.0.0.1'), 'listening')
process.send({ endpoint: cluster.self.endpoint, port: server.address().port })
