import t from 'tap'
import { runsOnRing } from '../../../lib/adapters/cron/index.js'
import { withRings } from '../../cluster/rings/with-rings.js'

t.test('a run that never reports its end blocks the job, and is reported once', (t) => {
  return withRings(2, {}, async (world, clusters, rings) => {
    const faults = []
    for (const cluster of clusters) cluster.on('fault', ({ code }) => faults.push(code))
    const [owner, other] = rings.toSorted((one) => (one.owns('report') ? -1 : 1)).map(runsOnRing)
    const shouldRun = (runs) => runs.shouldRun(`report:${new Date().toISOString()}`, 30_000)
    t.ok(await shouldRun(owner))
    for (const expected of [[], ['DEADLINE'], ['DEADLINE']]) {
      await world.sleep(160_000)
      t.notOk(await shouldRun(other))
      t.same(faults, expected)
    }
  })
})
