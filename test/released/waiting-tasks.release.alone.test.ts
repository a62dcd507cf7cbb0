import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'
import { until } from '../support/until.js'
import { built } from './releases.js'

// Updates and rolls back two hosts of a database while tasks wait. The older release does not know the
// coding of their wake times, and has too little memory for the backlog after the rollback.
//
// The test needs a whole core, because both older hosts keep scanning that backlog in this one thread, and
// their export allows a fixed 9 s for each page.

const TASKS = 20_000
const TIMEOUT_MS = 400_000
const LAYOUT = readFileSync('docs/reference/storage-layout.md', 'utf8')
const commandIn = (language: string): string => {
  return new RegExp(`### Restore the plain[^]*?\`\`\`${language}\\n([^]*?)\`\`\``).exec(LAYOUT)![1]
}

interface Database {
  storeOf(gyre: any): unknown
  countCoded(): Promise<number>
  restorePlainTimes(): Promise<unknown>
}

async function forEach(count: number, work: (n: number) => Promise<unknown>): Promise<void> {
  let next = 0
  const lane = async (): Promise<void> => {
    while (next < count) await work(next++)
  }
  await Promise.all(Array.from({ length: 200 }, lane))
}

async function updateAndRollBack(t: Test, database: Database): Promise<void> {
  const [old, now] = [built('2b62722a'), process.cwd()]
  const hosts: { gyre: any; cluster: any; jobs: any }[] = []
  t.teardown(() => Promise.all(hosts.map(({ cluster }) => cluster.close())))
  const runs: string[] = []
  let allowedRuns = 0
  async function work({ key, signal }: any): Promise<void> {
    while (runs.length >= allowedRuns) await sleep(100, undefined, { signal })
    runs.push(key)
  }
  const add = async (folder: string, maxMemoryBytes?: number): Promise<void> => {
    const gyre = await loadBuild(folder)
    class Job extends gyre.Entity {
      state = [] as string[]
      task = new gyre.EntityTask(this, 'task', work, ({ status }: any) => this.state.push(status))
      submit(): void {
        this.task.start()
      }
      ends(): string {
        return this.state.join()
      }
    }
    const seeds = hosts.map(({ cluster }) => cluster.self.endpoint)
    const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds, maxMemoryBytes })
    const options = { store: database.storeOf(gyre), maxTasks: 32 }
    hosts.push({ gyre, cluster, jobs: gyre.entities(cluster, 'jobs', Job, options) })
    await until(() => cluster.readiness().ready, TIMEOUT_MS)
  }
  const replace = async (folder: string, maxMemoryBytes?: number): Promise<void> => {
    await add(folder, maxMemoryBytes)
    await hosts.shift()!.cluster.leave()
  }
  let submitted = 0
  const submit = (count: number): Promise<void> => {
    return forEach(count, () => hosts[0].jobs.get(`job ${submitted++}`).submit())
  }
  const run = async (count: number): Promise<void> => {
    const startedAt = performance.now()
    allowedRuns = count
    await until(() => runs.length >= count, TIMEOUT_MS)
    t.comment(`half of the tasks have run in ${Math.round(performance.now() - startedAt)} ms`)
  }

  await add(old)
  await add(old)
  await submit(TASKS / 10)
  await replace(now)
  await submit(TASKS / 10)
  t.equal(await database.countCoded(), 0, 'nothing is coded beside an older host')
  await replace(now)
  await submit(TASKS - submitted)
  t.ok((await database.countCoded()) > TASKS * 0.7, 'the updated hosts code their rows')

  await replace(old, 2 ** 21)
  await replace(old, 2 ** 21)
  const isIncomplete = ({ cluster }: (typeof hosts)[number]): boolean => {
    return JSON.stringify(cluster.status()).includes('"waitingTasksIncomplete":1')
  }
  await until(() => hosts.every(isIncomplete), TIMEOUT_MS)
  const { gyre, cluster, jobs } = hosts[0]
  await t.resolves(
    forEach(500, (n) => jobs.get(`other ${n}`).ends()),
    'calls succeed beside a backlog that exceeds the memory',
  )
  await t.resolves(gyre.exportEntities(cluster, 'jobs', join(t.testdir(), 'jobs.jsonl')))
  await run(TASKS / 2)

  t.ok((await database.countCoded()) > 0)
  await database.restorePlainTimes()
  t.equal(await database.countCoded(), 0, 'the documented command restores the plain times')
  await run(TASKS)
  allowedRuns = Infinity
  const wrong: string[] = []
  await forEach(TASKS, async (n) => {
    let ends = ''
    await until(async () => (ends = await jobs.get(`job ${n}`).ends()) !== '', TIMEOUT_MS)
    if (ends !== 'completed') wrong.push(`job ${n}: ${ends}`)
  })
  t.same([wrong, runs.length, new Set(runs).size], [[], TASKS, TASKS], 'each task has run once')
}

t.setTimeout(900_000)

t.test('tasks survive on PostgreSQL', { skip: noPostgres, timeout: 450_000 }, async (t) => {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url, max: 20 })
  t.teardown(async () => (await pool.end(), server.stop()))
  const count = 'select count(*)::int from gyre_entities where wake_at between 1e11 and 2e11'
  await updateAndRollBack(t, {
    storeOf: (gyre) => gyre.postgresStore({ pool, timeoutMs: 30_000 }),
    countCoded: async () => (await pool.query(count)).rows[0].count,
    restorePlainTimes: () => pool.query(commandIn('sql')),
  })
})

t.test('tasks survive on Redis', { skip: noRedis, timeout: 450_000 }, async (t) => {
  const server = await startRedis()
  const client = new Redis({ path: server.path })
  t.teardown(() => (client.disconnect(), server.stop()))
  const keys = commandIn('sh').match(/(?<=')gyre[^']+/g)!
  await updateAndRollBack(t, {
    storeOf: (gyre) => gyre.redisStore({ client, timeoutMs: 30_000 }),
    countCoded: () => client.zlexcount(keys[0], '[c23', '(c24'),
    async restorePlainTimes() {
      while ((await client.eval(commandIn('lua'), 2, ...keys)) !== 0);
    },
  })
})
