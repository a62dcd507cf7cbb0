import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import t, { type Test } from 'tap'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { redisStore } from '../../../lib/databases/redis/index.js'
import { Entity, type EntityStore, EntityTask, entities } from '../../../lib/entities/index.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { cluster, join } from '../../support/real-cluster.js'
import { noRedis, startRedis } from '../../support/redis.js'
import { until } from '../../support/until.js'
import { never } from '../members.js'

// Tests what hosts list from real databases.

const KEYS = Array.from({ length: 60 }, (_, n) => `k${n}`)
const timeoutMs = 60_000

/** `env` has the keys whose task has started on a host. */
class Job extends Entity<Set<string>> {
  state = {}
  task = new EntityTask(
    this,
    'task',
    ({ key, env }) => ((env as Set<string>).add(key), never()),
    () => {},
  )
  submit(): void {
    this.task.start()
  }
  remind(): void {
    this.setAlarm(Date.now() + 3_000)
  }
  alarm(): void {
    this.env.add(this.key)
  }
}

/** Stores each key with a prefix, and passes everything else on. */
function withTenant(store: EntityStore): EntityStore {
  const open: EntityStore['open'] = (context, ...rest) => {
    const table = store.open(context, ...rest)
    const methods: Record<string | symbol, unknown> = {
      load: (key: string) => table.load(`tenant/${key}`),
      commit: (key: string, ...args: [never, never]) => table.commit(`tenant/${key}`, ...args),
      async due(...args: [never, never]) {
        const page = await table.due(...args)
        return { ...page, keys: page.keys.map((key) => key.slice('tenant/'.length)) }
      },
    }
    return new Proxy(table, { get: (_, name) => methods[name] ?? Reflect.get(table, name) })
  }
  return { ...store, open }
}

/** `listed` receives the keys that a host's database returns in listings. */
function testTakeovers(t: Test, storeOf: (listed: Set<string>) => EntityStore): void {
  for (const isWrapped of [false, true]) {
    const title = isWrapped
      ? 'a takeover finds every task through a wrapper that changes the keys'
      : 'a takeover lists only the tasks of the acquired slots'
    t.test(title, async (t) => {
      const hosts = (await cluster(t, 3)).map((member) => {
        const [env, listed] = [new Set<string>(), new Set<string>()]
        const store = isWrapped ? withTenant(storeOf(listed)) : storeOf(listed)
        const options = { store, env, maxTasks: 100, ring: { drainMs: 0 } }
        return { member, env, listed, jobs: entities(member, `jobs-${isWrapped}`, Job, options) }
      })
      const [first, second, leaving] = hosts
      await until(() => hosts.every(({ jobs }) => jobs.ring.owned.length > 300), timeoutMs)
      await Promise.all(KEYS.map((key) => first.jobs.get(key).submit()))
      const leftAt = performance.now()
      await leaving.member.leave()
      await until(() => KEYS.every((key) => first.env.has(key) || second.env.has(key)), timeoutMs)
      t.ok(performance.now() - leftAt < 45_000, 'no task has waited for the routine sweep')
      if (isWrapped) return
      for (const { jobs, listed } of [first, second]) {
        const foreign = [...listed].filter((key) => !jobs.ring.owns(key))
        t.same([listed.size > 0, foreign], [true, []])
      }
    })
  }
}

t.test('Redis', { skip: noRedis }, async (t) => {
  const server = await startRedis()
  const client = new Redis({ path: server.path })
  t.teardown(() => (client.disconnect(), server.stop()))
  testTakeovers(t, (listed) => {
    const evaluate = async (script: string, keys: readonly string[], args: readonly string[]) => {
      const reply = (await client.eval(script, keys.length, ...keys, ...args)) as string[]
      if (
        script.includes('ZRANGEBYLEX') &&
        keys[0].includes('{jobs') &&
        !keys[0].includes('}:gyre')
      )
        for (const member of reply.slice(1)) listed.add(member.slice(16))
      return reply
    }
    return redisStore({ evaluate, timeoutMs })
  })
})

t.test('PostgreSQL', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url })
  t.teardown(async () => (await pool.end(), server.stop()))
  await pool.query(postgresStore({ pool }).schema)
  testTakeovers(t, (listed) => {
    const query = async (text: string, values: unknown[]) => {
      const result = await pool.query(text, values)
      if (text.includes('wake_at <=') && String(values[0]).startsWith('jobs'))
        for (const { key } of result.rows) if (key !== null) listed.add(key)
      return result
    }
    return postgresStore({ query, timeoutMs })
  })

  t.test('with a pool, one poll serves 25 types and finds the alarms of each', async (t) => {
    const member = await join(t)
    const [store, env] = [postgresStore({ pool, timeoutMs }), new Set<string>()]
    const types = KEYS.slice(0, 25).map((name) => entities(member, name, Job, { store, env }))
    await Promise.all(types.map((type) => type.get(type.name).remind()))
    await until(() => env.size === types.length, timeoutMs)
    await sleep(1_000)
    let statements = 0
    const startedAt = performance.now()
    pool.on('acquire', () => statements++)
    await sleep(3_000)
    const seconds = Math.ceil((performance.now() - startedAt) / 1_000)
    t.ok(statements <= 2 * seconds, `${statements} statements in ${seconds} s`)
  })
})
