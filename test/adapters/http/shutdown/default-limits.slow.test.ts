import { once } from 'node:events'
import { createServer, get } from 'node:http'
import { connect, createServer as createHttp2Server } from 'node:http2'
import { text } from 'node:stream/consumers'
import t from 'tap'
import {
  fetchOnRing,
  gracefulStop,
  httpOnRing,
  pathPart,
} from '../../../../lib/adapters/http/index.js'
import { StateLedger, failuresDuring, query } from '../../../cluster/rings/slow-code.js'
import { withSlowRing } from '../../../cluster/rings/slow-ring.js'

// Tests slow HTTP handlers in a service that sets no time limit.

const withService = (setUp, scene, nodes = 2) =>
  withSlowRing({ nodes, options: { slowestMs: 0 }, setUp }, scene)

/** Serves `/KEY/MS`, which takes that time whatever its signal says. `/KEY/MS/early` sends its headers first. */
function serve(ring, options = {}) {
  const keyOf = (request) => (request.url.startsWith('/none/') ? undefined : pathPart(1)(request))
  const handle = async ({ url }, response) => {
    if (url.endsWith('/early')) response.flushHeaders()
    await query(Number(url.split('/')[2]))
    response.end('done')
  }
  return createServer(httpOnRing(ring, { keyOf, ...options }, handle)).listen(80)
}

/** Serves the same paths over HTTP/2, and `/events`, which is an endless event stream. */
function serveHttp2(ring) {
  const partOf = ({ url }, place) => new URL(url).pathname.split('/')[place]
  const routed = fetchOnRing(ring, { keyOf: (request) => partOf(request, 1) }, (request) =>
    query(Number(partOf(request, 2))).then(() => new Response('done')),
  )
  return createHttp2Server(async ({ url, method }, response) => {
    if (url === '/events') return response.writeHead(200, { 'content-type': 'text/event-stream' })
    response.end(await (await routed(new Request(`http://shop${url}`, { method }))).text())
  }).listen(80)
}

function visit(index, path) {
  return fetch(`http://node-${index}/${path}`, { method: 'POST' })
    .then((response) => (response.ok ? response.text() : response.status))
    .catch(() => 'aborted')
}

async function visitHttp2(index, path) {
  const session = connect(`http://node-${index}:80`).on('error', () => {})
  const stream = session.request({ ':path': `/${path}`, ':method': 'POST' }).end()
  return text(stream)
    .catch(() => 'aborted')
    .finally(() => session.close())
}

/** Stops a member as a process manager does, and resolves with the duration. */
async function stopAndExit(world, index, stop) {
  const startedAt = world.now
  await world.node(index).run(stop)
  world.kill(index)
  return world.now - startedAt
}

for (const [protocol, listen, send] of [
  ['HTTP/1', serve, visit],
  ['HTTP/2', serveHttp2, visitHttp2],
]) {
  t.test(`a stop fails no request of 8 s over ${protocol}`, (t) => {
    const ledger = new StateLedger()
    const setUp = (ring, cluster) => (ledger.carry(ring), gracefulStop(cluster, listen(ring)))
    const scene = async ({ world, parts, faults }) => {
      let isServing = true
      const stopped = world.sleep(9_000).then(async () => {
        isServing = false
        await world.sleep(100)
        return stopAndExit(world, 0, parts[0])
      })
      const failures = await failuresDuring(stopped, 200, async (count) => {
        const outcome = await send(isServing ? count % 2 : 1, `${count % 23}/8000`)
        if (outcome !== 'done') throw Object.assign(new Error(outcome), { code: outcome })
      })
      t.same([failures, faults, [...ledger.lost]], [[], [], []])
      t.ok((await stopped) < 25_000)
    }
    return withService(setUp, scene, 3)
  })
}

t.test('an event stream over HTTP/2 does not prolong a stop', (t) => {
  const setUp = (ring, cluster) => gracefulStop(cluster, serveHttp2(ring))
  return withService(setUp, async ({ world, parts }) => {
    await once(
      connect('http://node-0:80')
        .on('error', () => {})
        .request({ ':path': '/events' })
        .on('error', () => {}),
      'response',
    )
    t.ok((await stopAndExit(world, 0, parts[0])) < 8_000)
  })
})

for (const nodes of [1, 2]) {
  t.test(`beside a hung request, the slots of one of ${nodes} members are safe after 6 s`, (t) => {
    const saved = new Set()
    const setUp = (ring, cluster) => {
      ring.finalize(({ slot }) => void saved.add(slot))
      return gracefulStop(cluster, serve(ring))
    }
    const scene = async ({ world, rings: [{ owned }], parts }) => {
      saved.clear()
      void visit(0, 'none/1000000')
      await world.sleep(100)
      void world.node(0).run(parts[0])
      await world.sleep(6_000)
      t.same(saved, new Set(owned))
    }
    return withService(setUp, scene, nodes)
  })
}

t.test('a slow request can use a member without rings until it has finished', (t) => {
  return withService(
    () => {},
    async ({ world, clusters: [cluster, peer], rings }) => {
      await rings[0].leave()
      peer.handle('greet', () => Buffer.from('done'))
      const handle = async (_, response) => {
        await query(8_000)
        response.end(await cluster.request(peer.id, 'greet', Buffer.of()).catch(({ code }) => code))
      }
      const stop = world.node(0).run(() => gracefulStop(cluster, createServer(handle).listen(80)))
      const visited = visit(0, '')
      await world.sleep(100)
      await stopAndExit(world, 0, stop)
      t.equal(await visited, 'done')
    },
  )
})

t.test('a timeoutMs that is set ends the wait for a forwarded request', (t) => {
  const setUp = (ring, cluster) => gracefulStop(cluster, serve(ring), { timeoutMs: 3_000 })
  return withService(setUp, async ({ world, parts, keyOf }) => {
    void visit(0, `${keyOf(1)}/1000000`)
    await world.sleep(100)
    t.ok((await stopAndExit(world, 0, parts[0])) < 6_500)
  })
})

for (const [timeoutMs, outcome] of [
  [undefined, 'done'],
  [10_000, 502],
]) {
  t.test(`a hold of 14 s ends with ${outcome} if timeoutMs is ${timeoutMs}`, (t) => {
    const setUp = (ring) => serve(ring, { timeoutMs })
    return withService(setUp, async ({ world, clusters, keyOf }) => {
      const path = `${keyOf(0)}/15000`
      await visit(0, path)
      void visit(0, path)
      await world.sleep(100)
      clusters[0].setTraits({ weight: 0 })
      await world.sleep(2_000)
      void visit(0, path)
      await world.sleep(1_000)
      t.equal(await visit(1, path.replace('15000', '0')), outcome)
    })
  })
}

t.test('a handshake that its own member has held for 14 s still finds the next owner', (t) => {
  const setUp = (ring) => {
    const upgrade = (_, socket) => void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n')
    const handle = (_, response) => query(15_000).then(() => response.end())
    const listener = httpOnRing(ring, { keyOf: pathPart(1), upgrade }, handle)
    createServer(listener).on('upgrade', listener.upgrade).listen(80)
  }
  return withService(setUp, async ({ world, clusters, keyOf }) => {
    const path = keyOf(0)
    await visit(0, path)
    void visit(0, path)
    await world.sleep(100)
    clusters[0].setTraits({ weight: 0 })
    await world.sleep(2_000)
    void visit(0, path)
    const headers = { connection: 'upgrade', upgrade: 'websocket' }
    const [response] = await once(get(`http://node-0/${path}`, { headers }), 'response')
    t.equal(response.statusCode, 403)
  })
})

t.test("a held request also waits for the new owner's slow acquire hook", (t) => {
  const setUp = (ring) => (new StateLedger().carry(ring, () => 9_500), serve(ring))
  return withService(
    setUp,
    async ({ world, clusters, keyOf }) => {
      await world.sleep(20_000)
      const key = keyOf(0)
      const visits = [visit(0, `${key}/3000`)]
      await world.sleep(100)
      clusters[0].setTraits({ weight: 0 })
      for (let count = 0; count < 40; count++) {
        visits.push(visit(2, `${key}/3000`))
        await world.sleep(250)
      }
      t.same(new Set(await Promise.all(visits)), new Set(['done']))
    },
    3,
  )
})

for (const suffix of ['', '/early']) {
  t.test(`a write that a handoff has given up is not confirmed: /KEY/MS${suffix}`, (t) => {
    const setUp = (ring) => (new StateLedger().carry(ring), serve(ring))
    return withService(setUp, async ({ world, clusters, keyOf }) => {
      const visits = [0, 1].map((index) => visit(index, `${keyOf(0)}/40000${suffix}`))
      await world.sleep(100)
      clusters[0].setTraits({ weight: 0 })
      t.same(await Promise.all(visits), ['aborted', suffix ? 'aborted' : 502])
    })
  })
}
