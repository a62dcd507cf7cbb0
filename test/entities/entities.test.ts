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

t.test('with the default store, entities work in a simulation with one node', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const counter = entities(cluster, 'counter', Counter, { ring: { slots: 8 } }).get('key')
    t.same([await counter.add(), await counter.add()], [1, 2])
    await world.sleep(15_000)
    t.same(
      cluster.status().adapters!.flatMap(({ problems = [] }: any) => problems),
      [],
    )
  })
})
