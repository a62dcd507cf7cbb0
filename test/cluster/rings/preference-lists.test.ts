import t from 'tap'
import { simulate } from '../../../sim/index.js'

t.test(
  'a preference list omits a member that was forgotten before the next placement',
  async (t) => {
    await simulate({ nodes: 2, checks: false }, async (world) => {
      const clusters = [
        await world.join(0, { protocol: { tombstoneMs: 1_000 } }),
        await world.join(1),
      ]
      const [ring] = clusters.map((cluster, index) => {
        return world.node(index).run(() => cluster.ring('jobs', { slots: 4, batchMs: 30_000 }))
      })
      const ids = (): string[] => ring.preferenceListOfSlot(0, 2).map(({ id }) => id)
      await world.until(() => ring.status.settled && ids().length === 2, 120_000)
      world.crash(1)
      await world.until(() => clusters[0].member(clusters[1].id) === undefined, 25_000)
      t.equal(ring.loads().size, 2, 'the placement still includes the member')
      t.same(ids(), [clusters[0].id])
    })
  },
)
