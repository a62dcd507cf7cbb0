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
