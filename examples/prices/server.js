// A distributed cache for prices that come from a slow store. Start several processes, and open any
// of them in a browser:
//
//     node examples/prices/server.js --port 8021 --seed local:prices
//     node examples/prices/server.js --port 8022 --seed local:prices
//
// The owner of a product loads its price once and caches it, regardless of how many requests arrive
// or which processes receive them. The other processes keep a copy for one second, so that a
// popular product does not overload its owner.
import { cacheOnRing } from 'gyre/cache'
import { gracefulStop } from 'gyre/http'
import { announceReady, join, listen, readOptions, readPage } from '../member.js'

const STORE_LATENCY_MS = 400
const options = readOptions({ port: { type: 'string', default: '0' } })
const { server, port } = await listen(options.port)
const cluster = await join(options)
const ring = cluster.ring('prices', { slots: 256 })
/** The number of times that each process has loaded a price from the store. */
const loadCounts = cluster.state.entry('asked')

let loads = 0
const prices = cacheOnRing(ring, {
  ttlMs: 20_000,
  async load(thing) {
    loadCounts.set(++loads)
    await new Promise((resolve) => setTimeout(resolve, STORE_LATENCY_MS))
    return { thing, cents: 100 + ((thing.length * 7919) % 900), loadedBy: cluster.id }
  },
})

const page = readPage(new URL('./page.html', import.meta.url))
server.on('request', async (request, response) => {
  const [path, query] = request.url.split('?')
  if (path !== '/price') {
    return response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page)
  }
  const startedAt = performance.now()
  try {
    const price = await prices.get(new URLSearchParams(query).get('thing')?.slice(0, 100) || 'tea')
    const tookMs = Math.round(performance.now() - startedAt)
    const body = {
      ...price,
      tookMs,
      answeredBy: cluster.id,
      asked: Object.fromEntries(loadCounts.all()),
    }
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
  } catch (error) {
    console.error(error)
    response.writeHead(503, { 'content-type': 'text/plain' }).end('The request failed.\n')
  }
})
await ring.settled()
announceReady(cluster, gracefulStop(cluster, server), { port })
