import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { simulate } from '../../../../sim/index.js'

t.test("the errors of a request list the caller's stack frames", (t) =>
  simulate({ nodes: 2, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const rings = clusters.map((cluster) =>
      cluster.on('fault', () => {}).ring('jobs', { slots: 1 }),
    )
    for (const ring of rings) ring.handle('slow', () => world.sleep(1_000))
    await Promise.all(rings.map((ring) => ring.settled()))
    async function placeOrder(send: () => Promise<unknown>): Promise<void> {
      await send()
    }
    for (const ring of rings) {
      const unowned = clusters[0].ring('nobody', { role: 'missing' })
      const sends = [
        ['DEADLINE', () => ring.forward('slow', 'key', Buffer.of(), { timeoutMs: 100 })],
        ['DEADLINE', () => ring.route('slow').forward('key', 1, { timeoutMs: 100 })],
        ['UNOWNED', () => unowned.forward('slow', 'key', Buffer.of(), { timeoutMs: 100 })],
        ['BAD_KEY', () => ring.forward('slow', 0.5, Buffer.of())],
      ] as const
      for (const [code, send] of sends)
        await t.rejects(placeOrder(send), { code, stack: /at (async )?placeOrder/ })
    }
  }),
)

t.test("every attempt of a request is traced in the caller's async context", (t) =>
  simulate({ nodes: 2, seed: 1 }, async (world) => {
    const user = new AsyncLocalStorage<string>()
    const users: unknown[] = []
    const tracing = {
      outgoing: (_about, call) => (users.push(user.getStore()), call('')),
      incoming: (_about, _context, handle) => handle(),
    }
    const clusters = await Promise.all(
      [0, 1].map((weight) => world.join(weight, { weight, tracing })),
    )
    const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 1 }))
    await world.sleep(5_000)
    const response = user.run('ann', () => rings[0].forward('late', 'key', Buffer.of()))
    await world.sleep(20)
    rings[1].handle('late', () => {})
    await response
    t.ok(users.length > 1)
    t.same([...new Set(users)], ['ann'])
  }),
)
