import { createServer } from 'node:http'
import t from 'tap'
import { fetchOnRing, httpOnRing, pathPart } from '../../../../lib/adapters/http/index.js'
import { keysOf, outcomeOf } from '../requests.js'
import { StateLedger, failuresDuring, leaveAndExit, query, range } from '../slow-code.js'
import { withRings } from '../with-rings.js'

// Tests the handoff of slots that have runs of much more than 8 s, on rings without any option.

const LONG = { timeoutMs: 600_000 }
const PROMPT = { timeoutMs: 300 }

/** Plays a scene in which member 0 owns `keys`, which share a slot. Each route takes the time in its body. */
function withRoutes(scene, slots = 4) {
  return withRings(2, { slots }, async (world, clusters, rings) => {
    const started = []
    for (const ring of rings) {
      for (const name of ['quick', 'slow', 'job']) {
        ring.route(name).handle(({ body, signal }) => (started.push(name), query(body, signal)))
      }
    }
    for (const cluster of clusters) cluster.on('fault', () => {})
    const [slot] = rings[0].owned
    const keys = range(100 * slots).filter((key) => rings[0].slotOf(key) === slot)
    const send = (name, key, ms, limits?) => rings[1].route(name).forward(key, ms, limits)
    await send('quick', keys[0], 20)
    const drain = () => clusters[0].setTraits({ weight: 0 })
    const moved = () => world.until(() => rings[1].owns(keys[0]), 600_000)
    await scene({ world, rings, keys, send, started, drain, moved })
  })
}

for (const change of ['join', 'leave']) {
  t.test(`a quick route does not wait behind a job in a ${change}`, (t) =>
    withRoutes(async ({ world, keys, send, drain, moved }) => {
      await send('job', keys[0], 120_000, LONG)
      const job = outcomeOf(send('job', keys[0], 120_000, LONG))
      await world.sleep(1_000)
      const changed = change === 'join' ? (drain(), moved()) : leaveAndExit(world, 0)
      const quick = () => send('quick', keys[1], 20, { timeoutMs: 1_000 })
      t.same(await failuresDuring(changed, 200, quick), [])
      t.equal(await job, change === 'join' ? 'ok' : 'HANDLER_FAILED')
    }),
  )
}

t.test('a slot moves although it always has both long and quick runs', (t) =>
  withRoutes(async ({ world, keys, send, drain, moved }) => {
    let movedMs
    const changed = world.sleep(50_000).then(async () => {
      const since = world.now
      drain()
      await moved()
      movedMs = world.now - since
    })
    const failures = await Promise.all([
      failuresDuring(changed, 4_000, () => send('job', keys[0], 40_000, LONG)),
      failuresDuring(changed, 200, () => send('quick', keys[1], 300)),
    ])
    t.same(failures, [[], []])
    t.ok(movedMs < 45_000, `${movedMs} ms`)
  }),
)

t.test('a held request passes once the run that it waits for is old enough', (t) =>
  withRoutes(async ({ world, keys, send, drain }) => {
    await Promise.all([send('job', keys[0], 60_000, LONG), send('slow', keys[0], 3_000)])
    void send('job', keys[0], 60_000, LONG)
    drain()
    await world.sleep(1_000)
    const sentAt = world.now
    await send('slow', keys[1], 3_000)
    t.equal(Math.round((world.now - sentAt) / 1_000), 8)
  }),
)

t.test('a quick request keeps its place behind a held request for its key, and succeeds', (t) =>
  withRoutes(async ({ world, rings, keys: [key], send, started, drain }) => {
    await send('job', key, 100_000, LONG)
    const sent = [send('job', key, 100_000, LONG)]
    drain()
    await world.sleep(1_000)
    started.length = 0
    sent.push(send('job', key, 100_000, LONG))
    const quick = outcomeOf(send('quick', key, 0))
    await world.sleep(10)
    t.equal(await outcomeOf(rings[0].route('quick').forward(key, 0, PROMPT)), 'ok')
    t.equal(await quick, 'ok')
    t.same(started, ['quick', 'job', 'quick'], "only another member's request overtakes")
    t.ok(rings[1].owns(key), 'the slot has moved after one hold')
    await Promise.all(sent)
  }),
)

t.test('one slow request does not hold back the quick requests of its route', (t) =>
  withRoutes(async ({ world, rings, keys, send, drain, moved }) => {
    for (const ring of rings) new StateLedger().carry(ring)
    await send('quick', keys[0], 7_000, LONG)
    void send('quick', keys[0], 7_000, LONG)
    await world.sleep(100)
    drain()
    t.same(await failuresDuring(moved(), 100, () => send('quick', keys[1], 3, PROMPT)), [])
  }),
)

t.test(
  'a request that has been quick waits beside handlers of 8 s, because it may be slow too',
  (t) =>
    withRoutes(async ({ world, keys, send, drain }) => {
      await send('slow', keys[0], 8_000, LONG)
      void send('slow', keys[0], 8_000, LONG)
      drain()
      await world.sleep(7_000)
      void send('slow', keys[0], 8_000, LONG)
      await world.sleep(3_000)
      t.equal(await outcomeOf(send('quick', keys[1], 0, PROMPT)), 'DEADLINE')
    }),
)

t.test('a leave gives up no slow request together with a job that it has never measured', (t) =>
  withRoutes(async ({ world, keys, send }) => {
    await send('slow', keys[1], 4_000)
    void outcomeOf(send('job', keys[0], 500_000, LONG))
    await world.sleep(10_000)
    t.same(
      await failuresDuring(leaveAndExit(world, 0), 500, () => send('slow', keys[1], 4_000)),
      [],
    )
  }),
)

t.test('quick requests pass while a held slot waits for its turn to send its state', (t) =>
  withRoutes(async ({ world, rings, send, drain }) => {
    for (const ring of rings) new StateLedger().carry(ring, () => 500)
    await world.sleep(1_000)
    const keys = keysOf(rings[1], 'node-0', 1_000)
    await send('job', keys[0], 30_000, LONG)
    for (const key of keys) void send('job', key, 3_000, LONG)
    await world.sleep(100)
    drain()
    const moved = world.until(() => rings[0].ownedCount === 0, 60_000)
    const quick = (count) => send('quick', keys[count % keys.length], 20, { timeoutMs: 2_000 })
    t.same(await failuresDuring(moved, 50, quick), [])
  }, 256),
)

const SERVERS = {
  httpOnRing: (ring, work) =>
    httpOnRing(ring, { keyOf: pathPart(1) }, async ({ method }, response) => {
      await work(method)
      response.end()
    }),
  fetchOnRing(ring, work) {
    const keyOf = ({ url }) => new URL(url).pathname.slice(1)
    const routed = fetchOnRing(ring, { keyOf, timeoutMs: 60_000 }, ({ method }) =>
      work(method).then(() => new Response()),
    )
    return async ({ method, url }, response) => {
      const { status } = await routed(new Request(`http://service${url}`, { method }))
      response.writeHead(status).end()
    }
  },
}

for (const [name, listenerOf] of Object.entries(SERVERS)) {
  t.test(`with ${name}, a POST does not wait behind the long polls for its key`, (t) =>
    withRings(2, { slots: 4 }, async (world, clusters, rings) => {
      const work = (method) => query(method === 'GET' ? 20_000 : 5)
      for (const [index, ring] of rings.entries())
        world.node(index).run(() => createServer(listenerOf(ring, work)).listen(8080))
      const key = range(100).find((number) => rings[0].owns(`${number}`))
      const send = (method, timeoutMs) =>
        world.node(1).run(async () => {
          const signal = AbortSignal.timeout(timeoutMs)
          const { status } = await fetch(`http://node-1:8080/${key}`, { method, signal })
          if (status !== 200) throw { code: status }
        })
      const moved = world.sleep(25_000).then(() => {
        clusters[0].setTraits({ weight: 0 })
        return world.until(() => rings[0].ownedCount === 0, 25_000)
      })
      const failures = await Promise.all([
        failuresDuring(moved, 3_000, () => send('GET', 60_000)),
        failuresDuring(moved, 500, () => send('POST', 1_000)),
      ])
      t.same(failures, [[], []])
    }),
  )
}

t.test('a slot moves although an HTTP method that has always been quick begins to hang', (t) =>
  withRings(2, { slots: 4 }, async (world, clusters, rings) => {
    let hangs = false
    for (const [index, ring] of rings.entries()) {
      clusters[index].on('fault', () => {})
      const work = () => query(hangs && index === 0 ? 1_000_000 : 5)
      world.node(index).run(() => createServer(SERVERS.httpOnRing(ring, work)).listen(8080))
    }
    const keys = rings[0].owned.map((slot) =>
      range(100).find((n) => rings[0].slotOf(`${n}`) === slot),
    )
    const send = (count) =>
      world.node(1).run(() =>
        fetch(`http://node-1:8080/${keys[count % keys.length]}`, {
          signal: AbortSignal.timeout(10_000),
        }),
      )
    const moved = world.sleep(3_000).then(async () => {
      hangs = true
      await world.sleep(3_000)
      clusters[1].setTraits({ weight: 100 })
      await world.until(() => rings[0].ownedCount < keys.length, 150_000)
    })
    await t.resolves(failuresDuring(moved, 1_000, send))
  }),
)
