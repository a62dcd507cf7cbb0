// Runs one of the Node.js sample services. `serve.js FILE PORT` runs it standalone, and `serve.js
// FILE PORT ID SEEDS` runs it as a cluster member behind `httpOnRing`. The first seed is the
// member's own endpoint.
import { randomUUID } from 'node:crypto'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { echo, Sessions } from './sessions.js'

const [file, port, id, seeds] = process.argv.slice(2)
const { listener } = await import(file)
const server = createServer()

/**
 * Joins the cluster. As docs/guides/http.md recommends, the member generates only session ids that
 * map to its own slots.
 */
async function join() {
  const { joinCluster } = await import('../../../../dist/lib/index.js')
  const { httpOnRing } = await import('../../../../dist/lib/adapters/http/index.js')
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
    // Disable keep-alive during shutdown, so that a load balancer does not reuse a connection that
    // is about to close.
    if (!isReady) response.shouldKeepAlive = false
    return onRing(request, response)
  })
  process.once('SIGTERM', async () => {
    // Fail the readiness check first, so that load balancers stop sending requests before the
    // member leaves.
    isReady = false
    await sleep(1_000)
    await cluster.leave()
    server.close(() => process.exit())
  })
}

if (id === undefined) server.on('upgrade', echo).on('request', await listener(new Sessions()))
else await join()
server.listen(Number(port), '127.0.0.1')
