import { createServer } from 'node:http'
import t from 'tap'
import {
  fetchOnRing,
  gracefulStop,
  httpOnRing,
  pathPart,
} from '../../../../lib/adapters/http/index.js'
import { Entity, entities, memoryStore } from '../../../../lib/entities/index.js'
import { outcomeOf } from '../../../cluster/rings/requests.js'
import { leaveAndExit, query } from '../../../cluster/rings/slow-code.js'
import { SLOWEST_MS, withSlowRing } from '../../../cluster/rings/slow-ring.js'

/** Serves `/KEY/MS`, which takes that time, and `/KEY/MS/events`, which is an event stream. */
function serve(ring, options = {}) {
  const handle = async ({ url }, response, { signal }) => {
    if (url.endsWith('/events'))
      response.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders()
    await query(Number(url.split('/')[2]), signal)
    response.end('done')
  }
  const tls = options.addressOf && false
  return createServer(httpOnRing(ring, { keyOf: pathPart(1), tls, ...options }, handle)).listen(80)
}

function visit(index, path, method = 'POST') {
  return fetch(`http://node-${index}/${path}`, { method })
    .then((response) => response.text())
    .catch(() => 'aborted')
}

for (const addressOf of [undefined, ({ id }) => `${id}:80`]) {
  t.test(
    `a stop ${addressOf ? 'with' : 'without'} addressOf hands off after 5 s at the latest, and finishes slow requests`,
    (t) => {
      const setUp = (ring, cluster) => gracefulStop(cluster, serve(ring, { addressOf }))
      return withSlowRing({ setUp }, async ({ world, rings, parts, keyOf, faults }) => {
        const own = keyOf(0)
        const visits = [own, keyOf(1)].flatMap((key) => [
          visit(0, `${key}/${SLOWEST_MS}`),
          visit(0, `${key}/${SLOWEST_MS}/events`),
        ])
        await world.sleep(100)
        const stopped = world
          .node(0)
          .run(parts[0])
          .then(() => world.kill(0))
        await world.sleep(6_000)
        t.same(rings[0].owned, [rings[0].slotOf(own)], 'only the busy slot remains')
        visits.push(visit(1, `${own}/${SLOWEST_MS}`))
        await stopped
        t.same([await Promise.all(visits), faults], [Array(5).fill('done'), []])
      })
    },
  )

  t.test(
    `a slow request can call entities during a stop ${addressOf ? 'with' : 'without'} addressOf`,
    (t) => {
      class Counter extends Entity {
        state = { count: 0 }
        add() {
          return ++this.state.count
        }
      }
      function setUp(ring, cluster) {
        const counters = entities(cluster, 'counters', Counter, { store: memoryStore() })
        const handle = async ({ url }, response) => {
          await query(Number(url.slice(1)))
          response.end(
            `${await counters
              .get('k')
              .add()
              .catch(({ code }) => code)}`,
          )
        }
        const options = { keyOf: () => undefined, tls: addressOf && false, addressOf }
        return gracefulStop(cluster, createServer(httpOnRing(ring, options, handle)).listen(80))
      }
      return withSlowRing({ setUp }, async ({ world, parts, faults }) => {
        const visits = [3_000, 7_000, 9_500].map((ms) => visit(0, ms))
        await world.sleep(100)
        await world.node(0).run(parts[0])
        t.same([await Promise.all(visits), faults], [['1', '2', '3'], []])
      })
    },
  )
}

t.test('members with addressOf that stop together wait only for their requests', (t) => {
  const setUp = (ring, cluster) =>
    gracefulStop(cluster, serve(ring, { addressOf: ({ id }) => `${id}:80` }))
  return withSlowRing({ setUp }, async ({ world, parts, keyOf }) => {
    const [visited, sentAt] = [visit(0, `${keyOf(1)}/3000`), world.now]
    await world.sleep(100)
    await Promise.all(parts.map((stop, index) => world.node(index).run(stop)))
    t.equal(await visited, 'done')
    t.ok(world.now - sentAt < 6_000)
  })
})

t.test('a ring that has handed off early stays open for requests and for other rings', (t) => {
  const outcomes = []
  const setUp = (ring, cluster) => {
    const use = (afterMs) => outcomeOf(query(afterMs).then(() => ring.route('work').forward(1, 1)))
    cluster.ring('other', { slots: 4 }).finalize(async () => void outcomes.push(await use(1_000)))
    const server = createServer(async (_, response) => response.end(await use(60_000)))
    return gracefulStop(cluster, server.listen(80), { timeoutMs: 90_000 })
  }
  return withSlowRing({ setUp }, async ({ world, parts }) => {
    const visited = visit(0, 'upload')
    await world.sleep(100)
    outcomes.length = 0
    await world.node(0).run(parts[0])
    t.same([await visited, [...new Set(outcomes)]], ['ok', ['ok']])
  })
})

t.test('idleMs may be as long as the extended default of timeoutMs', (t) => {
  return withSlowRing({ nodes: 1 }, ({ clusters: [cluster] }) => {
    const withIdleMs = (idleMs) => () => gracefulStop(cluster, createServer(), { idleMs })
    t.doesNotThrow(withIdleMs(45_000))
    t.throws(withIdleMs(45_001), { code: 'BAD_OPTION' })
  })
})

t.test('beforeLeave runs after the requests, while the member owns its slots', (t) => {
  let seen
  const setUp = (ring, cluster) =>
    gracefulStop(cluster, serve(ring), {
      beforeLeave: () => (seen = { owned: ring.owned, at: Date.now() }),
    })
  return withSlowRing({ setUp }, async ({ world, rings, parts, keyOf }) => {
    const [{ owned }, sentAt] = [rings[0], world.node(0).run(() => Date.now())]
    const visited = visit(0, `${keyOf(1)}/${SLOWEST_MS}`)
    await world.sleep(100)
    await world.node(0).run(parts[0])
    t.same([await visited, seen.owned], ['done', owned])
    t.ok(seen.at - sentAt >= SLOWEST_MS)
  })
})

t.test('a leave waits for a forwarded request, but not for a subscription', (t) => {
  return withSlowRing({ setUp: (ring) => serve(ring) }, async ({ world, keyOf }) => {
    const visits = [visit(0, `${keyOf(1)}/10000`), visit(0, `${keyOf(1)}/100000/events`, 'GET')]
    await world.sleep(100)
    t.ok((await leaveAndExit(world, 0)) < 12_000)
    t.same(await Promise.all(visits), ['done', 'aborted'])
  })
})

t.test('a member that has left relays a result stream that another handoff has held', (t) => {
  // Like a sidecar, the server accepts requests during the leave, and finishes them afterwards.
  const setUp = (ring) => serve(ring, { addressOf: ({ id }) => `${id}:80` })
  return withSlowRing({ nodes: 3, setUp }, async ({ world, clusters, keyOf }) => {
    const key = keyOf(1)
    const visits = [visit(2, `${keyOf(0)}/5000`), visit(2, `${key}/${SLOWEST_MS}`)]
    await world.sleep(100)
    clusters[1].setTraits({ weight: 0 })
    void clusters[0].leave()
    await world.sleep(3_000)
    visits.push(visit(0, `${key}/${SLOWEST_MS}/events`))
    t.same(await Promise.all(visits), ['done', 'done', 'done'])
  })
})

t.test('a request of fetchOnRing can wait for a handoff, and then be slow itself', (t) => {
  const setUp = (ring) =>
    fetchOnRing(ring, { keyOf: () => 'key' }, ({ signal }) =>
      query(SLOWEST_MS, signal).then(() => new Response()),
    )
  return withSlowRing({ setUp }, async ({ world, rings, parts }) => {
    const owner = rings.findIndex((ring) => ring.owns('key'))
    const send = () => parts[1 - owner](new Request('http://shop/', { method: 'POST' }))
    const responses = [send(), world.sleep(1_000).then(send)]
    await world.sleep(100)
    await leaveAndExit(world, owner)
    t.same(
      (await Promise.all(responses)).map(({ status }) => status),
      [200, 200],
    )
  })
})

t.test('a short timeoutMs causes a warning at startup, even if the ring opens later', (t) => {
  return withSlowRing({ nodes: 1 }, ({ world, clusters: [cluster], rings: [ring], warnings }) => {
    world
      .node(0)
      .run(() => gracefulStop(cluster, serve(ring, { timeoutMs: 9_000 }), { timeoutMs: 5_000 }))
    cluster.ring('later', { slowestMs: 30_000 })
    t.same(
      warnings.map((warning) => warning.split(',')[0]),
      [
        'gyre: ring "reports": the timeoutMs of httpOnRing is 9000',
        'gyre: ring "reports": the timeoutMs of gracefulStop is 5000',
        'gyre: ring "later": the timeoutMs of gracefulStop is 5000',
      ],
    )
  })
})

t.test('the status notes a slow HTTP handler, but not a subscription', (t) => {
  const settings = { nodes: 1, options: { slowestMs: 0 }, setUp: (ring) => serve(ring) }
  return withSlowRing(settings, async ({ rings: [ring] }) => {
    await visit(0, 'key/30000/events', 'GET')
    t.equal(ring.status.slowHandlerMs, undefined)
    await visit(0, 'key/25000', 'GET')
    t.equal(Math.round(ring.status.slowHandlerMs / 1_000), 25)
  })
})
