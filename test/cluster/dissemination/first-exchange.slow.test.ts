import t from 'tap'
import { simulate } from '../../../sim/index.js'

function withNewMember(test) {
  return simulate({ nodes: 4, seed: 1 }, async (world) => {
    // The values need several pages.
    for (const cluster of await Promise.all([0, 1, 2].map((index) => world.join(index))))
      cluster.state.set('large', Buffer.alloc(50_000))
    await world.sleep(40_000)
    await test(world, await world.join(3))
  })
}

t.test('a new member is ready only once it has all shared state', (t) =>
  withNewMember(async (world, cluster) => {
    t.same(cluster.readiness().reasons, ['the member is loading the shared state'])
    await world.until(() => cluster.readiness().ready, 1_000)
    t.ok([0, 1, 2].every((index) => cluster.state.get('large', `node-${index}`)))
  }),
)

t.test('the wait for the shared state ends after 5 s', (t) =>
  withNewMember(async (world, cluster) => {
    world.partition([[0, 1, 2], [3]])
    await world.sleep(4_000)
    t.notOk(cluster.readiness().ready)
    await world.sleep(1_000)
    t.ok(cluster.readiness().ready)
  }),
)
