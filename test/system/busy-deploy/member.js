// One process of a busy service. Its parent starts it with `node member.js SETTINGS`, where the
// settings are JSON, and stops it with SIGTERM.
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { createServer as createHttp2Server } from 'node:http2'
import { setTimeout as sleep } from 'node:timers/promises'
import { loadBuild } from '../../../bench/entities/build.js'

const WORKER_STOP_MS = 500
const settings = JSON.parse(process.argv[2])
const { build, layer, keys, seeds, leaveMs, drainMs, timeoutMs, callMs, slowestMs } = settings
const { joinCluster, cacheOnRing, fetchOnRing, gracefulStop, httpOnRing, pathPart } =
  await loadBuild(build, ['.', './cache', './http'])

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

/** A request for `/KEY/MS` works for that time, and returns the count. A POST or a PUT adds an item. */
async function handle({ method, url }, { slot, signal }) {
  const [, key, ms] = url.split('/')
  if (ms !== undefined) await sleep(Number(ms), undefined, { signal })
  if (method !== 'GET') {
    const price = await prices.get(randomUUID())
    carts.get(slot)[key] = (carts.get(slot)[key] ?? 0) + price
  }
  return `${carts.get(slot)[key] ?? 0}`
}

const keyOf = pathPart(1)
const SERVERS = {
  http() {
    const respond = async (request, response, own) => response.end(await handle(request, own))
    return createServer(httpOnRing(ring, { keyOf, timeoutMs }, respond))
  },
  route() {
    for (const method of ['GET', 'POST', 'PUT'])
      ring.route(method).handle(({ body, own }) => handle(body, own))
    return createServer(({ method, url, headers }, response) => {
      const options = { timeoutMs: Number(headers['timeout-ms']) || callMs }
      ring
        .route(method)
        .forward(keyOf({ url }), { method, url }, options)
        .then(
          (count) => response.end(count),
          ({ message }) => response.writeHead(500).end(message),
        )
    })
  },
  http2() {
    const respond = async ({ method, url }, own) =>
      new Response(await handle({ method, url: new URL(url).pathname }, own))
    const routed = fetchOnRing(ring, { keyOf }, respond)
    return createHttp2Server(async ({ method, url }, response) => {
      const answer = await routed(new Request(`http://carts${url}`, { method }))
      response.writeHead(answer.status).end(await answer.text())
    })
  },
}

const server = SERVERS[layer]()
const stop = gracefulStop(cluster, server, { timeoutMs })
process.on('SIGTERM', () => stop().then(() => process.exit()))
await once(server.listen(0, '127.0.0.1'), 'listening')
process.send({ endpoint: cluster.self.endpoint, port: server.address().port })
