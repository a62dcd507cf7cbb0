import { createServer } from 'node:http'
import t from 'tap'
import { fetchOnRing, httpOnRing, pathPart } from '../../../lib/adapters/http/index.js'
import { StartedRequests, nextRequestId } from '../../../lib/adapters/http/started-requests.js'
import { simulate } from '../../../sim/index.js'
import { keysOf } from '../../cluster/rings/requests.js'

/** Sends two requests through node 0. The first loses its responses, and then its connection. */
function sendTwo(method: string, afterHandling = (_ring) => {}) {
  const [rings, handled, statuses] = [[], [], []]
  const program = async (node) => {
    const ring = (rings[node.index] = (await node.join()).ring('web', { slots: 8 }))
    const listener = httpOnRing(ring, { keyOf: pathPart(1) }, ({ headers }, response) => {
      handled.push(headers.name)
      response.end()
      afterHandling(ring)
    })
    createServer(listener).listen(8080)
  }
  const faults = [{ kind: 'unanswered', atMs: 0, forMs: 50, trigger: { on: 'peer', text: method } }]
  return simulate({ nodes: 2, seed: 1, program, faults }, async (world) => {
    await world.sleep(5_000)
    const url = `http://node-0:8080/${keysOf(rings[0], 'node-1', 1)[0]}`
    for (const name of ['a', 'b']) {
      const headers = { name, 'gyre-request': 'chosen by the client' }
      statuses.push((await fetch(url, { method, headers, body: 'tea' })).status)
    }
    return { handled, statuses }
  })
}

t.test(
  'an owner repeats a request after a lost acknowledgement only if it is idempotent',
  async (t) => {
    t.same(await sendTwo('POST'), { handled: ['a', 'b'], statuses: [502, 200] })
    t.same(await sendTwo('PUT'), { handled: ['a', 'b'], statuses: [502, 200] })
    t.same(await sendTwo('OPTIONS'), { handled: ['a', 'a', 'b'], statuses: [200, 200] })
  },
)

const METHODS = ['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE', 'POST', 'PATCH']

/** Each adapter serves a ring with `work`, and returns a function that sends a request through node 0. */
const ADAPTERS = {
  httpOnRing(ring, options, work) {
    const handler = (_request, response) => work().then(() => response.end())
    createServer(httpOnRing(ring, options, handler)).listen(8080)
    return (method) => fetch('http://node-0:8080/', { method })
  },
  fetchOnRing(ring, options, work) {
    const serve = fetchOnRing(ring, options, () => work().then(() => new Response()))
    return (method) => serve(new Request('http://web/', { method }))
  },
}

for (const [name, serve] of Object.entries(ADAPTERS)) {
  for (const [what, idempotent, statuses] of [
    ['safe methods', undefined, [200, 200, 200, 502, 502, 502, 502]],
    [
      'what idempotent selects',
      ({ method }) => method === 'PUT',
      [502, 502, 502, 200, 502, 502, 502],
    ],
  ]) {
    t.test(`${name} repeats only ${what} after a crash`, (t) => {
      const [rings, senders] = [[], []]
      let key
      const program = async (node) => {
        const cluster = (await node.join()).on('fault', () => {})
        const ring = (rings[node.index] = cluster.ring('web', { slots: 8 }))
        const work = async () => node.index === 1 && new Promise(() => {})
        senders[node.index] = serve(ring, { keyOf: () => key, idempotent }, work)
      }
      return simulate({ nodes: 3, seed: 1, program }, async (world) => {
        await world.sleep(5_000)
        key = keysOf(rings[0], 'node-1', 1)[0]
        const sent = METHODS.map((method) => world.node(0).run(() => senders[0](method)))
        await world.sleep(500)
        world.kill(1)
        t.same(
          (await Promise.all(sent)).map(({ status }) => status),
          statuses,
        )
      })
    })
  }
}

t.test('a former owner does not redirect a POST that it has started', async (t) => {
  const result = await sendTwo('POST', (ring) => void (ring.owns = () => false))
  t.same(result, { handled: ['a'], statuses: [502, 503] })
})

t.test('an owner remembers at least 10,000 requests, and fewer than 20,000', async (t) => {
  const started = new StartedRequests()
  for (let id = 0; id < 20_000; id++) started.add(`${id}`)
  t.same([started.has('9999'), started.has('10000')], [false, true])
})

t.test('request ids differ between rings and processes, and are not random', async (t) => {
  const [first, second, replayed] = [{ own: 'a' }, { own: 'b' }, { own: 'a' }]
  const ids = [first, first, second, replayed].map((tokens) => nextRequestId({ peers: { tokens } }))
  t.same([new Set(ids).size, ids[3]], [3, ids[0]])
})
