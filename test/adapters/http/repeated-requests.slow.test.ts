import { createServer } from 'node:http'
import { connect, createServer as createTcpServer } from 'node:net'
import t from 'tap'
import {
  fetchOnRing,
  gracefulStop,
  httpOnRing,
  pathPart,
} from '../../../lib/adapters/http/index.js'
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

/**
 * Sends a POST through node 0 and a proxy of the owner, node 1. The proxy breaks the first connection
 * before the acknowledgement has passed, either before or after it has delivered the request, and then
 * calls `event`. Returns the status, and the processes that have run the request.
 */
function postThroughProxy({ isDelivered, heir = 'node-2' }, event) {
  const [clusters, runs] = [[], []]
  const proxy = { hasBroken: false, isDown: false }
  let processes = 0
  const program = async (node) => {
    const name = processes++ < 3 ? `node-${node.index}` : 'successor'
    const weight = [heir, 'node-1'].includes(`node-${node.index}`) ? 1 : 0
    const cluster = (clusters[node.index] = (await node.join({ weight })).on('fault', () => {}))
    const options = { keyOf: pathPart(1), addressOf: ({ id }) => `${id}:8081` }
    const handler = (_request, response) => void (runs.push(name), response.end())
    createServer(httpOnRing(cluster.ring('web', { slots: 8 }), options, handler)).listen(8080)
    createTcpServer((outer) => {
      outer.on('error', () => {})
      if (name === 'node-1' && proxy.isDown) return void outer.destroy()
      const inner = connect(8080, `node-${node.index}`).on('error', () => {})
      if (proxy.hasBroken) return void outer.pipe(inner).pipe(outer)
      if (isDelivered) outer.pipe(inner)
      ;(isDelivered ? inner : outer).once('data', () => {
        proxy.hasBroken = proxy.isDown = true
        outer.destroy()
      })
    }).listen(8081)
  }
  return simulate({ nodes: 3, seed: 1, program, faults: [], checks: false }, async (world) => {
    await world.sleep(5_000)
    const url = `http://node-0:8080/${keysOf(clusters[0].ring('web'), 'node-1', 1)[0]}`
    const response = world.node(0).run(() => fetch(url, { method: 'POST', body: 'tea' }))
    await world.until(() => proxy.hasBroken, 1_000)
    await event({ world, proxy, onOwner: (work) => world.node(1).run(() => work(clusters[1])) })
    return [(await response).status, ...runs]
  })
}

const recover = ({ proxy }) => void (proxy.isDown = false)

async function moveSlots({ world, proxy, onOwner }) {
  onOwner((owner) => owner.setTraits({ weight: 0 }))
  await world.sleep(2_000)
  proxy.isDown = false
}

const EVENTS = {
  'is killed': ({ world }) => world.kill(1),
  'loses its host': ({ world }) => world.crash(1),
  restarts: ({ world }) => (world.kill(1), world.start(1)),
  leaves: ({ onOwner }) => onOwner((owner) => owner.leave()),
  'hands off the slot': moveSlots,
  'stays unreachable': () => {},
}

for (const [what, event] of Object.entries(EVENTS)) {
  t.test(`a POST whose acknowledgement is lost runs once if its owner ${what}`, async (t) => {
    for (const heir of ['node-0', 'node-2'])
      t.same(await postThroughProxy({ isDelivered: true, heir }, event), [502, 'node-1'], heir)
  })
}

t.test('a POST is not repeated by an owner that may have forgotten it', async (t) => {
  t.capture(StartedRequests.prototype, 'has', () => false)
  t.capture(StartedRequests.prototype, 'mayHaveForgotten', () => true)
  t.same(await postThroughProxy({ isDelivered: true }, recover), [502, 'node-1'])
})

t.test('a POST is retried once its owner has shown that it has not started it', async (t) => {
  t.same(await postThroughProxy({ isDelivered: false }, recover), [200, 'node-1'])
  for (const heir of ['node-0', 'node-2'])
    t.same(await postThroughProxy({ isDelivered: false, heir }, moveSlots), [200, heir])
})

for (const [what, options, rttMs] of [
  ['a peer port', {}, 60],
  ['addressOf', { addressOf: ({ id }) => `${id}:8080` }, 10],
]) {
  t.test(`with ${what}, a POST that meets the closing connection of a leaver succeeds`, (t) => {
    const [rings, stops, sent] = [[], [], []]
    let runs = 0
    const program = async (node) => {
      const cluster = await node.join()
      const ring = (rings[node.index] = cluster.ring('web', { slots: 32 }))
      const handler = (_request, response) => void (runs++, response.end())
      const server = createServer(httpOnRing(ring, { keyOf: pathPart(1), ...options }, handler))
      stops[node.index] = gracefulStop(cluster, server.listen(8080))
    }
    const network = { latency: { kind: 'uniform', minMs: 0.35 * rttMs, maxMs: 0.65 * rttMs } }
    return simulate({ nodes: 8, seed: 1, program, network, faults: [] }, async (world) => {
      for (const leaver of [7, 6, 5]) {
        await world.sleep(5_000)
        const key = Array.from({ length: 200 }, (_, at) => `k${at}`).find((one) =>
          rings[leaver].owns(one),
        )
        const sendAll = () => {
          for (let index = 0; index < leaver; index++) {
            const url = `http://node-${index}:8080/${key}`
            sent.push(world.node(index).run(() => fetch(url, { method: 'POST', body: 'tea' })))
          }
        }
        sendAll()
        await world.sleep(1_500)
        const stopped = world
          .node(leaver)
          .run(stops[leaver])
          .then(() => world.kill(leaver))
        for (let count = 0; count < 25; count++) {
          sendAll()
          await world.sleep(Math.max(8, rttMs / 2))
        }
        await stopped
      }
      const statuses = (await Promise.all(sent)).map(({ status }) => status)
      t.same([statuses.filter((status) => status !== 200), runs], [[], sent.length])
    })
  })
}

t.test('an owner remembers at least 10,000 requests, and fewer than 20,000', async (t) => {
  const started = new StartedRequests()
  for (let id = 0; id < 20_000; id++) started.add(`${id}`)
  t.same([started.has('9999'), started.has('10000')], [false, true])
})

t.test('an owner knows which requests of each process it may have forgotten', async (t) => {
  const started = new StartedRequests()
  const [busy, idle] = ['a', 'b'].map((own) => ({ peers: { tokens: { own } } }))
  const ids = Array.from({ length: 20_000 }, () => nextRequestId(busy))
  for (const id of ids) started.add(id)
  const asked = [ids[0], ids[9_999], ids[10_000], nextRequestId(busy), nextRequestId(idle)]
  t.same(
    asked.map((id) => started.mayHaveForgotten(id)),
    [true, true, false, false, false],
  )
})

t.test('request ids differ between rings and processes, and are not random', async (t) => {
  const [first, second, replayed] = [{ own: 'a' }, { own: 'b' }, { own: 'a' }]
  const ids = [first, first, second, replayed].map((tokens) => nextRequestId({ peers: { tokens } }))
  t.same([new Set(ids).size, ids[3]], [3, ids[0]])
})
