import t from 'tap'
import { keysOf, outcomeOf } from './requests.js'
import { leaveAndExit, query } from './slow-code.js'
import { withRings } from './with-rings.js'

// Tests the requests of a member that leaves, and the requests that are waiting for that member.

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
