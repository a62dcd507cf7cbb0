// Serves one of the services for Node.js: `serve.js FILE PORT` alone, or as a member behind `httpOnRing`, if there are an id and
// seeds as well: `serve.js FILE PORT ID SEEDS`. The first seed is its own endpoint.
import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { echo, Sessions } from './sessions.js'

const [file, port, id, seeds] = process.argv.slice(2)
const { listener } = await import(file)
const server = createServer()

/** As docs/guides/http.md has it: sessions begin at the owner of their id. */
async function join() {
  const { joinCluster } = await import('../../dist/lib/index.js')
  const { httpOnRing } = await import('../../dist/lib/adapters/http/index.js')
  const others = seeds.split(',')
  const meta = Buffer.from(`127.0.0.1:${port}`)
  const cluster = await joinCluster({ id, bind: others[0], seeds: others, meta, profile: 'local' })
  const ring = cluster.ring('service', { slots: 64 })
  const newId = () => {
    for (;;) {
      const one = randomUUID()
      if (ring.owns(one)) return one
    }
  }
  const sessions = new Sessions({ newId, slotOf: (one) => ring.slotOf(one) })
  ring.carry({
    release: ({ slot }) => Buffer.from(sessions.release(slot)),
    acquire: ({ slot }, state) => sessions.acquire(slot, Buffer.from(state ?? []).toString()),
  })
  const keyOf = ({ headers }) => /\bsid=([^;]+)/.exec(headers.cookie ?? '')?.[1]
  const addressOf = (member) => Buffer.from(member.meta).toString()
  const onRing = httpOnRing(ring, { keyOf, addressOf, upgrade: echo }, await listener(sessions))
  let isReady = true
  server.on('upgrade', onRing.upgrade).on('request', (request, response) => {
    if (request.url === '/readyz') return response.writeHead(isReady ? 200 : 503).end()
    if (request.url === '/rings/service') return response.end(JSON.stringify(ring.status))
    // No load balancer is to ask on a connection that is being closed.
    if (!isReady) response.shouldKeepAlive = false
    return onRing(request, response)
  })
  process.once('SIGTERM', async () => {
    // So that load balancers see it before it leaves.
    isReady = false
    await sleep(1_000)
    await cluster.leave()
    server.close(() => process.exit())
  })
}

if (id === undefined) server.on('upgrade', echo).on('request', await listener(new Sessions()))
else await join()
server.listen(Number(port), '127.0.0.1')
