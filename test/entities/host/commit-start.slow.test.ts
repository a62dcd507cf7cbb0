import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { Entity, type EntityStore, entities } from '../../../lib/entities/index.js'
import { errorOf, never, withMembers } from '../members.js'

class Counter extends Entity {
  state = 0
  add() {
    this.state++
  }
  hang() {
    return never()
  }
}

function storeThatReports(report: (operation: string) => void): EntityStore {
  const list = async () => ({ keys: [] })
  return {
    open: ({ type }) => ({
      load: async () => undefined,
      commit: async () => (type.startsWith('gyre:') || report('commit'), true),
      close: () => void (type === 'counters' && report('close')),
      due: list,
      keys: list,
    }),
  }
}

t.test('no commit starts after its table has been closed', async (t) => {
  await withMembers(1, async (members, world) => {
    const operations: string[] = []
    const store = storeThatReports((operation) => operations.push(operation))
    const [counters] = await members.open('counters', Counter, { store })
    await counters.get('a').add()
    const error = errorOf(counters.get('a').hang())
    await world.sleep(50)
    await members.clusters[0].close()
    await world.sleep(50)
    t.match(await error, { code: 'CLOSED' })
    t.same(operations, ['commit', 'close'])
  })
})

t.test('a store whose tables share a resource that closes only once causes no fault', async (t) => {
  await withMembers(1, async (members, world) => {
    const closed: string[] = []
    const inner = storeThatReports(() => {})
    const open: EntityStore['open'] = (context) => ({
      ...inner.open(context),
      close() {
        if (closed.push(context.type) > 1) throw new Error('the pool has already ended')
      },
    })
    const faults: Error[] = []
    members.clusters[0].on('fault', (error) => faults.push(error))
    const [counters] = await members.open('counters', Counter, { store: { open } })
    await counters.get('a').add()
    await members.clusters[0].leave()
    await world.sleep(50)
    t.same(closed, ['counters', 'gyre:rules:counters'])
    t.same(faults, [])
  })
})

t.test('each type commits in the async context in which it was opened', async (t) => {
  await withMembers(1, async (members) => {
    const tenant = new AsyncLocalStorage<string>()
    const seen: unknown[] = []
    const store = storeThatReports(() => seen.push(tenant.getStore()))
    const { world, clusters } = members
    for (const name of ['a', 'b']) {
      const open = () => entities(clusters[0], name, Counter, { store })
      const counters = world.node(0).run(() => tenant.run(name, open))
      await counters.ring.settled()
      await tenant.run('caller', () => counters.get('k').add())
    }
    t.same(seen, ['a', 'b'])
  })
})
