import { AsyncLocalStorage } from 'node:async_hooks'
import t from 'tap'
import { Entity, entities } from '../../lib/entities/index.js'
import { joinCluster } from '../../lib/index.js'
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

t.test('each type polls its store in the async context in which it was opened', async (t) => {
  const cluster = await joinCluster({ bind: '127.0.0.1:0' })
  t.teardown(() => cluster.close())
  class Empty extends Entity {
    state = {}
    read() {}
  }
  const seen: Record<string, unknown> = {}
  for (const name of ['a', 'b']) {
    const due = async () => ((seen[name] = context.getStore()), { keys: [] })
    const table = { load: async () => undefined, commit: async () => true, due, keys: due }
    context.run(name, () => entities(cluster, name, Empty, { store: { open: () => table } }))
  }
  await until(() => 'a' in seen && 'b' in seen, 20_000)
  t.same(seen, { a: 'a', b: 'b' })
})
