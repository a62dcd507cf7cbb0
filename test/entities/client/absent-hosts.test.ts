import t from 'tap'
import { GyreError } from '../../../lib/base/error.js'
import { ringRefusal } from '../../../lib/entities/calls/call.js'
import { Entity, entities } from '../../../lib/entities/index.js'
import { simulate } from '../../../sim/index.js'

class Echo extends Entity {
  state = {}
  echo(value: number) {
    return value
  }
}

t.test('callers that know each other soon find a host that starts at their seed', async (t) => {
  await simulate({ nodes: 3, checks: false }, async (world) => {
    const [host, first] = [0, 1].map((index) => world.node(index).endpoint)
    const protocol = { reconnectMs: 600_000 }
    const caller = await world.join(1, { seeds: [host], protocol })
    await world.join(2, { seeds: [host, first], protocol })
    const echoes = world.node(1).run(() => entities(caller, 'echoes', Echo, { host: false }))
    await world.sleep(5_000)
    const cluster = await world.join(0, { seeds: [host], protocol })
    const { entities: store } = world.node(0).store
    world.node(0).run(() => entities(cluster, 'echoes', Echo, { store }))
    const startedAt = world.now
    t.equal(await echoes.get('a').echo(1), 1)
    t.ok(world.now - startedAt < 5_000, `the call took ${world.now - startedAt} ms`)
  })
})

t.test("the reason for a retry omits the ring's advice", async (t) => {
  const problem = 'slot 1 of ring "a" is owned by "b"'
  const message = `${problem}; use ring.forward() to reach the owner`
  t.equal(ringRefusal(new GyreError('NOT_OWNER', message)), problem)
  t.equal(ringRefusal(new GyreError('BUSY', message)), message)
})
