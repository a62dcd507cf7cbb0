import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { keysOf, outcomeOf } from './requests.js'
import { leaveAndExit, query, range } from './slow-code.js'
import { withRings } from './with-rings.js'

// Tests the requests of a member that leaves, and the requests that are waiting for that member.

const KEYS = Buffer.alloc(32, 7).toString('base64')

function serve(rings, options = {}) {
  for (const ring of rings)
    ring.route('work').handle(({ body, signal }) => query(body, signal), options)
  return (from, key, ms, limits?) => outcomeOf(rings[from].route('work').forward(key, ms, limits))
}

t.test(
  'a leave waits for the earlier requests of its member, but not for later ones',
  async (t) => {
    await withRings(2, {}, async (world, _clusters, rings) => {
      const send = serve(rings)
      const [key] = keysOf(rings[1], 'node-1', 1)
      const earlier = send(0, key, 3_000)
      const left = leaveAndExit(world, 0)
      await world.sleep(2_000)
      void send(0, key, 4_000)
      t.equal(await earlier, 'ok')
      t.ok((await left) < 4_500)
    })
  },
)

t.test('members that leave together receive the responses to their requests', async (t) => {
  await withRings(2, {}, async (world, _clusters, rings) => {
    const send = serve(rings)
    const sent = send(0, keysOf(rings[1], 'node-1', 1)[0], 3_000)
    await world.sleep(100)
    await Promise.all([0, 1].map((index) => leaveAndExit(world, index)))
    t.equal(await sent, 'ok')
  })
})

t.test('the last member serves the requests that are queued for a lock', async (t) => {
  await withRings(1, {}, async (_world, [cluster], rings) => {
    const send = serve(rings, { exclusive: true })
    rings[0].finalize(() => {})
    const sent = [1, 2, 3, 4].map(() => send(0, 'key', 1_000))
    await cluster.leave()
    t.same(await Promise.all(sent), Array(4).fill('ok'))
  })
})

t.test("a long poll that stops on own.moving does not delay the last member's leave", async (t) => {
  await withRings(1, {}, async (world, _clusters, [ring]) => {
    const route = ring.route('poll')
    route.handle(({ own }) => query(60_000, own.moving).catch(() => {}))
    const polled = outcomeOf(route.forward('key', 0, { timeoutMs: 90_000 }))
    t.ok((await leaveAndExit(world, 0)) < 2_000)
    t.equal(await polled, 'ok')
  })
})

t.test('a leave waits for a request and a reliable message to a member', async (t) => {
  for (const method of ['request', 'send']) {
    await withRings(2, {}, async (world, [cluster, peer]) => {
      peer.handle('work', () => query(3_000))
      const options = method === 'send' ? { reliable: true } : {}
      const sent = outcomeOf(cluster[method](peer.id, 'work', Buffer.of(), options))
      await leaveAndExit(world, 0)
      t.equal(await sent, 'ok', method)
    })
  }
})

t.test('an idempotent request moves on if a member is lost just after it has left', async (t) => {
  for (const crashAfterMs of [150, 200, 250, 300]) {
    await simulate({ nodes: 4, seed: 1 }, async (world) => {
      // The caller owns nothing, so the handoff does not wait for it.
      const clusters = await Promise.all(
        range(4).map((at) => world.join(at, { keys: KEYS, weight: Number(at > 0) })),
      )
      const rings = clusters.map((cluster, at) =>
        world.node(at).run(() => cluster.ring('jobs', { slots: 16 })),
      )
      for (const ring of rings) ring.route('read').handle(() => 1, { idempotent: true })
      await world.sleep(15_000)
      const key = range(99)
        .map(String)
        .find((one) => rings[3].owns(one))
      const read = () => outcomeOf(rings[0].route('read').forward(key, 0, { timeoutMs: 20_000 }))
      await world.node(0).run(read)
      const sent = world
        .node(0)
        .run(() => new Promise((resolve) => setTimeout(() => resolve(read()), 5)))
      // The pause keeps the caller from learning of the handoff before it sends the request.
      await world.sleep(1)
      world.stall(0, 400)
      world.node(3).run(() => void clusters[3].leave())
      await world.sleep(crashAfterMs)
      world.crash(3)
      t.equal(await sent, 'ok')
    })
  }
})
