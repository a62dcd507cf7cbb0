import t from 'tap'
import { Entity, EntityTask, entities, memoryStore } from '../../lib/entities/index.js'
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
      const options = { store: memoryStore(), ring: { slots: 8 } }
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
    const counter = entities(cluster, 'counter', Counter, {
      store: memoryStore(),
      ring: { slots: 8 },
    }).get('key')
    t.same([await counter.add(), await counter.add()], [1, 2])
    await world.sleep(15_000)
    t.same(
      cluster.status().adapters!.flatMap(({ problems = [] }: any) => problems),
      [],
    )
  })
})

t.test('a misplaced option and a drainMs above leaveMs are explained', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const warnings: string[] = []
    const warn = (_fields: unknown, message: string): void => void warnings.push(message)
    const cluster = await world.join(0, { logger: { debug() {}, info() {}, warn, error: warn } })
    const open = (name: string, options: object) =>
      entities(cluster, name, Counter, { store: memoryStore(), ...options })
    t.throws(() => open('a', { runOn: 'any' }), /fifth argument of new EntityTask/)
    t.throws(() => open('a', { drainMs: 5 }), /pass ring: \{ drainMs \}/)
    open('short', { ring: { slots: 8, drainMs: 20_000 } })
    open('long', { ring: { slots: 8, drainMs: 300_000 } })
    t.match(
      warnings.filter((one) => one.includes('drainMs')),
      { length: 1, 0: /"long": drainMs is 300000.*increase leaveMs/ },
    )
    class Job extends Counter {
      task: unknown = new EntityTask(this, 'task', () => {}, undefined, { maxTasks: 2 } as never)
    }
    const job = entities(cluster, 'jobs', Job, { store: memoryStore(), ring: { slots: 8 } }).get(
      'key',
    )
    await t.rejects(job.add(), /"maxTasks": pass it to entities/)
  })
})

t.test('a host must name its store, but a member that only calls need not', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.join(0)
    const refusal = {
      code: 'BAD_OPTION',
      message: /"carts": the option store is missing; pass sqliteStore.*memoryStore.*host: false/,
    }
    for (const options of [undefined, {}, { store: undefined }]) {
      t.throws(() => entities(cluster, 'carts', Counter, options as never), refusal)
    }
    t.same(cluster.self.rings, [], 'the refusal has opened no ring')
    t.equal(entities(cluster, 'carts', Counter, { host: false }).name, 'carts')
  })
})
