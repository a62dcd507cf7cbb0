import t from 'tap'
import { runsOnRing } from '../../../lib/adapters/cron/index.js'
import { simulate } from '../../../sim/index.js'

t.test(
  'a run executes if its first request times out while the owner opens the slot',
  async (t) => {
    await simulate({ nodes: 2 }, async (world) => {
      const rings = (await world.joinAll()).map((cluster) => cluster.ring('cron', { slots: 1 }))
      for (const ring of rings)
        ring.carry({ release: () => Buffer.of(1), acquire: () => world.sleep(9_000) })
      const coordinators = rings.map((ring) => runsOnRing(ring))
      await world.until(() => rings.some((ring) => ring.owns('report')), 10_000)
      // Only the other member schedules the run, as if the owner had started after the due time.
      const other = rings.findIndex((ring) => !ring.owns('report'))
      const dueAt = world.now
      const shouldRun = () => coordinators[other].shouldRun(`report:${new Date().toISOString()}`, 1)
      t.equal(await world.node(other).run(shouldRun), true)
      t.ok(world.now - dueAt > 8_000, 'the run has waited for the hook')
    })
  },
)
