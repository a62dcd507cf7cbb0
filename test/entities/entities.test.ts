import t from 'tap'
import { Entity, entities } from '../../lib/entities/index.js'
import { simulate } from '../../sim/index.js'

class Counter extends Entity {
  state = { count: 0 }
  add(): number {
    return ++this.state.count
  }
}

t.test('with the default store, an entity keeps its state when its owner is killed', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const counters = (await world.joinAll()).map((cluster, index) => {
      const options = { ring: { slots: 8 } }
      return world.node(index).run(() => entities(cluster, 'counter', Counter, options))
    })
    await world.sleep(5_000)
    const owner = counters.findIndex(({ ring }) => ring.owns('key'))
    const caller = (owner + 1) % counters.length
    const add = () => world.node(caller).run(() => counters[caller].get('key').add())
    t.equal(await add(), 1)
    world.kill(owner)
    t.equal(await add(), 2)
  })
})
