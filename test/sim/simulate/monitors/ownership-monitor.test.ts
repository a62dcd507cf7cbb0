import t from 'tap'
import { simulate } from '../../../../sim/index.js'

t.test('a voter that completes the quorum late causes no violation', (t) =>
  simulate({ nodes: 3 }, async (world) => {
    const clusters = await world.joinAll()
    const options = { slots: 1, mode: 'majority', voters: clusters.map(({ id }) => id) } as const
    const rings = [clusters[0].ring('leader', options)]
    await world.sleep(25_000)
    rings.push(clusters[1].ring('leader', options))
    await world.sleep(10_000)
    t.equal(rings.filter((ring) => ring.owns('')).length, 1)
  }),
)

for (const hangMs of [undefined, 45_000]) {
  t.test(`the wait for a lost host's state causes no violation (hangMs: ${hangMs})`, (t) =>
    simulate({ nodes: 3, seed: 1 }, async (world) => {
      const rings = (await world.joinAll()).map((cluster) => {
        const ring = cluster.on('fault', () => {}).ring('carts', { slots: 8, hangMs })
        ring.carry({ release() {}, acquire() {} })
        return ring
      })
      await world.sleep(5_000)
      world.crash(2)
      const crashedAt = world.now
      await world.until(() => rings[0].owned.length + rings[1].owned.length === 8, 60_000)
      t.ok(world.now - crashedAt > (hangMs ?? 30_000))
    }),
  )
}
