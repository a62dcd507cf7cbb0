import { once } from 'node:events'
import t from 'tap'
import type { ClusterRing } from '../../../../lib/index.js'
import { type SimulatedWorld, simulate } from '../../../../sim/index.js'
import { NOTHING, keysOf } from '../requests.js'

type Test = (world: SimulatedWorld, rings: ClusterRing[], key: string) => Promise<void>

/** The handler takes 200 ms, and responds with its member's id. The key belongs to node 2. */
function withMajorityRing(test: Test) {
  return simulate({ nodes: 3, seed: 1 }, async (world) => {
    const clusters = await world.joinAll()
    const voters = clusters.map(({ id }) => id)
    const rings = clusters.map((cluster) => {
      const ring = cluster
        .on('fault', () => {})
        .ring('jobs', { slots: 16, mode: 'majority', voters })
      ring.handle('who', () => world.sleep(200).then(() => Buffer.from(cluster.id)))
      return ring
    })
    await world.sleep(20_000)
    await test(world, rings, keysOf(rings[0], 'node-2', 1)[0])
  })
}

t.test('an idempotent request is repeated if its owner dies', (t) => {
  return withMajorityRing(async (world, rings, key) => {
    const options = { idempotent: true, timeoutMs: 20_000 }
    const response = rings[0].forward('who', key, NOTHING, options).then(String, String)
    await world.sleep(100)
    world.kill(2)
    t.match(await response, /^node-[01]$/)
  })
})

t.test('a withdrawn owner that still runs serves requests while its workers stop', (t) => {
  return withMajorityRing(async (world, rings, key) => {
    rings[2].each(({ signal }) => once(signal, 'abort').then(() => world.sleep(8_000)))
    await world.sleep(500)
    rings[2].setWithdrawn(true)
    await world.sleep(1_000)
    t.equal(await rings[0].forward('who', key, NOTHING).then(String, String), 'node-2')
  })
})
