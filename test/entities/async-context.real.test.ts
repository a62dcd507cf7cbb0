import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import {
  Entity,
  EntityLog,
  type EntityStore,
  entities,
  exportEntities,
} from '../../lib/entities/index.js'
import { joinCluster } from '../../lib/index.js'
import { simulatedEntityStore } from '../../sim/simulate/processes/simulated-entity-store.js'
import { until } from '../support/until.js'

const context = new AsyncLocalStorage<string>()

t.test('every request of a peer is handled in the same async context', async (t) => {
  const server = await context.run('joined', () => joinCluster({ bind: '127.0.0.1:0' }))
  const client = await joinCluster({ bind: '127.0.0.1:0', seeds: [server.self.endpoint] })
  t.teardown(() => Promise.all([server.close(), client.close()]))
  await until(() => server.members.length === 2 && client.members.length === 2)
  const seen: unknown[] = []
  server.ring('r').peers.handle('look', () => void seen.push(context.getStore()))
  while (seen.length < 3) await client.ring('r').peers.request(server.id, 'look', Buffer.of())
  t.same(seen, ['joined', 'joined', 'joined'])
})

t.test('every operation of a store runs in the async context of entities()', async (t) => {
  const clusters = [await joinCluster({ bind: '127.0.0.1:0' })]
  clusters.push(await joinCluster({ bind: '127.0.0.1:0', seeds: [clusters[0].self.endpoint] }))
  t.teardown(() => Promise.all(clusters.map((cluster) => cluster.close())))
  class Diary extends Entity {
    state = {}
    log = new EntityLog<string>(this, 'log')
    write() {
      for (let i = 0; i < 200; i++) this.log.append('x'.repeat(1_000))
    }
    read() {
      return this.log.read({ from: 0, limit: 1 })
    }
  }
  const seen = new Set<string>()
  const rows = simulatedEntityStore(new Map(), async (operation) => operation())
  const storeOf = (tenant: string): EntityStore => ({
    shared: true,
    open(opened) {
      const table = { ...rows.open(opened), close() {} }
      const note = (method: string): void => {
        const wrong = context.getStore() === tenant ? '' : ` in the context ${context.getStore()}`
        seen.add(`${opened.type.replace(/(^|:)[ab]$/, '')} ${method}${wrong}`.trim())
      }
      note('open')
      return new Proxy(table, {
        get: (_, name: keyof typeof table) => {
          return table[name] && ((...args: []) => (note(name), (table[name] as Function)(...args)))
        },
      })
    },
  })
  const types = clusters.flatMap((cluster) =>
    ['a', 'b'].map((name) => {
      return context.run(name, () => entities(cluster, name, Diary, { store: storeOf(name) }))
    }),
  )
  await context.run('caller', async () => {
    for (const type of types) {
      await type.get('ann').write()
      await until(async () => (await type.inspect('ann')).logs![0].pages > 0)
      await type.get('ann').read()
      for await (const _ of type.keys());
    }
    await exportEntities(clusters[0], 'a', `${t.testdir()}/backup`)
    await until(() => [...seen].some((one) => one.startsWith('gyre:tokens due')), 20_000)
    await Promise.all(clusters.map((cluster) => cluster.close()))
  })
  t.same(
    [...seen].filter((one) => one.includes('context')),
    [],
  )
  for (const one of [
    'load',
    'commit',
    'due',
    'keys',
    'close',
    'gyre:pages open',
    'gyre:pages load',
  ]) {
    t.ok(seen.has(one), one)
  }
})
