import t from 'tap'
import { entities, memoryStore } from '../../../../lib/entities/index.js'
import { Job, withDepot } from './depot.js'

t.test('all tasks wait while a name in GYRE_PAUSE matches no type', async (t) => {
  t.teardown(() => void delete process.env.GYRE_PAUSE)
  process.env.GYRE_PAUSE = 'later, ,'
  await withDepot({ nodes: 1 }, async (depot) => {
    const node = depot.world.node(0)
    const isReported = () =>
      node.cluster!.status().troubles.some(({ code }) => code === 'TASKS_PAUSED')
    await depot.submit('ann', 3)
    await depot.world.sleep(15_000)
    t.same([depot.starts, isReported()], [[], true])
    t.match(depot.faults, { length: 1, 0: /GYRE_PAUSE names "later".*with the correct name/ })
    node.run(() => entities(node.cluster!, 'later', Job, { store: memoryStore() }))
    await depot.world.until(() => depot.finished.size === 3, 5_000)
    t.notOk(isReported())
  })
})
