import t from 'tap'
import { openTypes } from '../../../lib/entities/entity-type.js'
import { Entity, type EntityStore, memoryStore } from '../../../lib/entities/index.js'
import { errorOf, keyOn, sleep, withMembers } from '../members.js'

let runs = 0
class Counter extends Entity {
  state = 0
  async add(ms = 0) {
    runs++
    if (ms > 0) await sleep(ms)
    return ++this.state
  }
  read() {
    return this.state
  }
}

t.test('an entity in the memory store is neither loaded nor cached', async (t) => {
  await withMembers(2, async (members, world) => {
    const types = await members.open('counters', Counter, {
      store: memoryStore(),
      maxActive: 2,
      ring: { slots: 1 },
    })
    await world.sleep(3_000)
    const owner = types.findIndex(({ ring }) => ring.owns('a'))
    const { host, table } = openTypes(members.clusters[owner]).get('counters')!
    table.load = () => Promise.reject(new Error('the row was loaded'))
    const stubs = ['a', 'b', 'c'].map((key) => types[owner].get(key))
    const added = Promise.all(stubs.map((stub) => stub.add(100)))
    await world.sleep(50)
    t.equal(host.size, 2, 'maxActive limits the busy entities')
    t.same(await added, [1, 1, 1])
    const slow = stubs[0].add(5_000)
    for (let count = 0; count < 100; count++) await stubs[1].add()
    t.same([await stubs[0].add(), await slow, await stubs[1].read(), host.size], [3, 2, 101, 0])
  })
})

t.test('a local row is not returned without the confirmation of its backup', async (t) => {
  await withMembers(3, async (members, world) => {
    const [counters] = await members.open('counters', Counter, { store: memoryStore() })
    await world.sleep(3_000)
    const [read, written, late] = ['a', 'b', 'c'].map((one) => counters.get(keyOn(counters, one)))
    await read.add()
    runs = 0
    world.partition([[0], [1, 2]])
    const errors = await Promise.all([read.read(), written.add()].map(errorOf))
    t.match(errors, [{ code: 'DEADLINE' }, { code: 'DEADLINE' }])
    t.match(await errorOf(late.add()), { code: 'DEADLINE' })
    t.equal(runs, 1, 'no method runs once the store is known to be unavailable')
  })
})

t.test('a custom store that replaces a method of a memory table sees each commit', async (t) => {
  await withMembers(1, async (members) => {
    const keys: string[] = []
    const store: EntityStore = {
      open(context) {
        const table = memoryStore({ minMembers: 1 }).open(context)
        const commit = table.commit.bind(table)
        table.commit = (key, ...rest) => (keys.push(key), commit(key, ...rest))
        return table
      },
    }
    const [counters] = await members.open('counters', Counter, { store })
    t.same([await counters.get('a').add(), keys], [1, ['a']])
  })
})
