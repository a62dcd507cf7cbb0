import t from 'tap'
import type { Cluster } from '../../../../lib/index.js'
import { type SimulatedNode, simulate } from '../../../../sim/index.js'
import { withRings } from '../with-rings.js'

const NOTHING = new Uint8Array(0)
const KEYS = Array.from({ length: 40 }, (_, key) => key)

async function program(node: SimulatedNode): Promise<void> {
  const ring = (await node.join()).ring('jobs', { slots: 16 })
  ring.handle('work', () => {}, { idempotent: true })
}

for (const fault of ['kill', 'crash'] as const) {
  t.test(`after a ${fault} and a quick restart, every slot serves within 0.5 s`, async (t) => {
    await simulate({ nodes: 3, seed: 1, program }, async (world) => {
      await world.sleep(6_000)
      const caller = world.node(0)
      const ring = (caller.cluster as Cluster).ring('jobs')
      const callAll = () =>
        caller.run(() => Promise.all(KEYS.map((key) => ring.forward('work', key, NOTHING))))
      await callAll()
      world[fault](1)
      await world.sleep(5)
      const calls = callAll()
      await world.sleep(5)
      world.start(1)
      const startedAt = world.now
      await calls
      t.ok(world.now - startedAt < 500, `${world.now - startedAt} virtual ms`)
    })
  })
}

t.test('a handler learns whether an earlier attempt may have been handled', async (t) => {
  await withRings(3, {}, async (world, _clusters, rings) => {
    const attempts: unknown[] = []
    const routes = rings.map((ring) => ring.route<null, number>('work'))
    for (const [index, route] of routes.entries()) {
      const handle = async ({ attempt }: { attempt?: number }): Promise<number> => {
        attempts.push(attempt)
        if (index === 1) await world.sleep(60_000)
        return index
      }
      route.handle(handle, { idempotent: true })
    }
    // The two keys fail over to the caller and to the third member.
    const keys = ['node-0', 'node-2'].map((heir) => {
      return KEYS.map(String).find((key) => {
        return String(rings[0].preferenceList(key, 2).map(({ id }) => id)) === `node-1,${heir}`
      }) as string
    })
    const calls = Promise.all(keys.map((key) => routes[0].forward(key, null)))
    await world.until(() => attempts.length === 2, 1_000)
    world.kill(1)
    await calls
    t.same(attempts, [1, 1, 2, 2])
  })
})

t.test('a ring is not settled while a dead member has slots that nobody can take', async (t) => {
  await withRings(2, {}, async (world, [survivor], [ring]) => {
    survivor.setTraits({ weight: 0 })
    await world.until(() => ring.owned.length === 0, 5_000)
    world.kill(1)
    await world.sleep(10_000)
    t.match(ring.status, { unowned: 64, settled: false })
  })
})
