import { join } from 'node:path'
import t from 'tap'
import { exportEntities, importEntities, memoryStore, queue } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import { until } from '../../support/until.js'
import { never } from '../members.js'
import { range } from './queues.js'

t.test('an export contains the current job, the waiting jobs and the failed jobs', async (t) => {
  const textOf = (n) => 'x'.repeat([0, 1, 20].includes(n) ? 500_000 : 500)
  async function start(handler) {
    const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: [] })
    t.teardown(() => cluster.close())
    cluster.on('fault', () => {})
    const options = { store: memoryStore({ minMembers: 1 }), retry: () => false }
    return { cluster, jobs: queue(cluster, 'jobs', handler, options) }
  }
  const file = join(t.testdir(), 'jobs.jsonl')
  const source = await start(({ n }) => (n === 0 ? Promise.reject(new Error('bad')) : never()))
  for (const n of range(30)) await source.jobs.get('a').add({ n, text: textOf(n) })
  await until(async () => (await source.jobs.get('a').status()).failed === 1)
  await exportEntities(source.cluster, 'jobs', file)
  const ran = []
  const target = await start(({ n, text }) => ran.push(text === textOf(n) ? n : 'changed'))
  await importEntities(target.cluster, file)
  await until(() => ran.length === 29)
  await target.jobs.tasks.retry()
  await until(() => ran.length === 30)
  t.same(ran, [...range(30).slice(1), 0])
})
