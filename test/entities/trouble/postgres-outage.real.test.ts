import pg from 'pg'
import t from 'tap'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { Entity, EntityTask, type TaskContext, entities } from '../../../lib/entities/index.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { cluster } from '../../support/real-cluster.js'
import { isSoak } from '../../support/soak.js'
import { until } from '../../support/until.js'
import { sleep } from '../members.js'

// In both forms, the outage lasts longer than a call may take. The long form has the default timeout.
const [OUTAGE_MS, timeoutMs] = isSoak ? [120_000, undefined] : [6_000, 5_000]
const KEYS = Array.from({ length: 50 }, (_, at) => `k${at}`)
const PAGES = 10

interface ImportEnv {
  readonly ended: Set<string>
  importPage(key: string, page: number): Promise<void>
}

class Import extends Entity<ImportEnv> {
  state = { pages: [] as number[], ends: [] as string[] }
  job: EntityTask<Import, [], void> = new EntityTask(this, 'job', importPages, (end) => {
    this.state.ends.push(end.error?.message ?? end.status)
    this.env.ended.add(this.key)
  })

  start(): void {
    this.job.start()
  }

  progress(): Import['state'] {
    return this.state
  }

  finishPage(page: number): void {
    this.state.pages.push(page)
  }
}

async function importPages({ self, key, env }: TaskContext<Import>): Promise<void> {
  for (let page = (await self.progress()).pages.length; page < PAGES; page++) {
    await env.importPage(key, page)
    await self.finishPage(page)
  }
}

t.test('tasks complete across a stop of PostgreSQL', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url }).on('error', () => {})
  t.teardown(() => pool.end().then(() => server.stop()))
  const [started, ended] = [new Set<string>(), new Set<string>()]
  let isStopped = false
  const importPage = async (key: string, page: number): Promise<void> => {
    started.add(key)
    await sleep(100 * Math.random())
    // However slow the machine is, every task has a page left when the server stops.
    if (page === PAGES - 1) await until(() => isStopped)
  }
  const types = (await cluster(t, 3)).map((member) => {
    member.on('fault', () => {})
    const store = postgresStore({ query: (text, values) => pool.query(text, values) })
    return entities(member, 'imports', Import, { store, timeoutMs, env: { ended, importPage } })
  })
  await Promise.all(types.map(({ ring }) => ring.settled()))
  await Promise.all(KEYS.map((key) => types[0].get(key).start()))
  await until(() => started.size === KEYS.length)

  await server.down()
  isStopped = true
  await sleep(OUTAGE_MS)
  await server.up()

  await until(() => ended.size === KEYS.length, 150_000)
  const states = await Promise.all(KEYS.map((key) => types[0].get(key).progress()))
  const expected = {
    pages: Array.from({ length: PAGES }, (_, page) => page),
    ends: ['completed'],
  }
  t.same(
    states,
    KEYS.map(() => expected),
  )
})
