import { chmodSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import t, { type Test } from 'tap'
import { type GyreError, joinCluster } from 'gyre'
import { Entity, type EntityStore, entities } from 'gyre/entities'
import { observe } from 'gyre/observe'
import { postgresStore } from 'gyre/postgres'
import { redisStore } from 'gyre/redis'
import { run } from '../../../../lib/cli/dispatch.js'
import { FakeTerminal } from '../../../cli/terminal.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { noRedis, startRedis } from '../../../support/redis.js'
import { until } from '../../../support/until.js'

// Starts the first process of a rollout with each mistake, while two ready members serve calls.

class Counter extends Entity {
  state = 0
  add(): number {
    return ++this.state
  }
}

const KEYS = Array.from({ length: 16 }, (_, index) => `k${index}`)

async function startHost(t: Test, store: EntityStore, seeds: string[] = [], name = 'shop') {
  const cluster = await joinCluster({ cluster: name, seeds })
  t.teardown(() => cluster.close())
  const faults: GyreError[] = []
  cluster.on('fault', (error) => void faults.push(error as GyreError))
  const counters = entities(cluster, 'counters', Counter, { store, ring: { slots: 16 } })
  const isReady = (): boolean => cluster.readiness().ready
  const host = { cluster, counters, faults, isReady, hasOwned: false }
  counters.ring.on('acquire', () => (host.hasOwned = true))
  return host
}

type Host = Awaited<ReturnType<typeof startHost>>

/** Starts two hosts under load. `finish` stops the load, and checks every result. */
async function startService(t: Test, store: EntityStore) {
  const first = await startHost(t, store)
  const seeds = [first.cluster.self.endpoint]
  const hosts = [first, await startHost(t, store, seeds)]
  await until(() => hosts.every(({ isReady }) => isReady()))
  const wrong: unknown[] = []
  const stop = new AbortController()
  const load = (async () => {
    for (let round = 1; !stop.signal.aborted; round++, await sleep(20)) {
      const calls = KEYS.map((key) => hosts[round % 2].counters.get(key).add().catch(String))
      wrong.push(...(await Promise.all(calls)).filter((count) => count !== round))
    }
  })()

  /** Starts a host, and checks that it is refused for this reason. */
  async function expectRefusal(mistaken: EntityStore, why: RegExp): Promise<Host> {
    const host = await startHost(t, mistaken, seeds)
    await until(() => host.faults.length > 0 || host.isReady())
    t.equal(host.isReady(), false)
    t.match(host.cluster.readiness().reasons.join(), why, String(why))
    t.equal(host.hasOwned, false)
    return host
  }
  async function expectAdmission(host: Host | Promise<Host>): Promise<void> {
    const admitted = await host
    await until(() => admitted.isReady() && admitted.hasOwned)
  }
  async function finish(): Promise<void> {
    stop.abort()
    await load
    t.same(wrong, [], 'every call at the ready members is applied once')
    t.same(
      hosts.map(({ isReady }) => isReady()),
      [true, true],
    )
  }
  return { seeds, expectRefusal, expectAdmission, finish }
}

/** Runs `gyre entities adopt` against a host, and returns its exit code and output. */
async function adoptThrough(t: Test, { cluster }: Host): Promise<unknown[]> {
  const tokenFile = join(t.testdir({ token: 'a-token-of-some-length' }), 'token')
  chmodSync(tokenFile, 0o600)
  const observer = observe(cluster, { tokenFile })
  const terminal = new FakeTerminal()
  const flags = ['--member', await observer.listen('127.0.0.1:0'), '--token-file', tokenFile]
  const code = await run(['entities', 'adopt', ...flags], terminal)
  await observer.close()
  return [code, ...terminal.lines]
}

t.jobs = 2

t.test('a rollout on Redis stops at each mistake', { skip: noRedis }, async (t) => {
  const server = await startRedis()
  t.teardown(() => server.stop())
  const connect = (options = {}): Redis => {
    const client = new Redis({ path: server.path, ...options })
    t.teardown(() => client.disconnect())
    return client
  }
  const client = connect()
  const store = redisStore({ client })
  const { seeds, expectRefusal, expectAdmission, finish } = await startService(t, store)

  await client.call('ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@all', '-info')
  const restricted = connect({ username: 'app', password: 'secret', enableReadyCheck: false })
  await client.call('ACL', 'SETUSER', 'one-type', 'on', '>secret', '~new:{counters}*', '+@all')
  const withoutTokens = connect({ username: 'one-type', password: 'secret' })
  const omitSetting = async (script, keys, args) => {
    const reply = await client.eval(script, keys.length, ...keys, ...args)
    return typeof reply === 'string' ? reply.replace(/^aof_enabled.*/m, '') : reply
  }
  await Promise.all([
    expectRefusal(redisStore({ evaluate: omitSetting }), /hides the (?!.*ACL).*mayLoseWrites/),
    expectRefusal(redisStore({ client: withoutTokens, prefix: 'new:' }), /cannot compare its/),
    expectRefusal(redisStore({ client, prefix: 'typo:' }), /another database, table or prefix/),
    expectRefusal(redisStore({ client: connect({ db: 1 }) }), /another database/),
    expectRefusal(redisStore({ client: restricted }), /hides the settings.*\+info.*mayLoseWrites/),
  ])

  await client.config('SET', 'appendonly', 'no', 'maxmemory-policy', 'allkeys-lru')
  const wrapper: EntityStore = { shared: true, open: (context) => store.open(context) }
  const unsafe = /has appendonly no.*evicts keys with allkeys-lru.*mayLoseWrites/
  await Promise.all([store, wrapper].map((one) => expectRefusal(one, unsafe)))
  await expectAdmission(startHost(t, redisStore({ client, mayLoseWrites: true }), seeds))
  await finish()
})

t.test('a rollout on PostgreSQL stops at each mistake', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  t.teardown(() => server.stop())
  const connect = (options?: string): pg.Pool => {
    const pool = new pg.Pool({ connectionString: server.url, options }).on('error', () => {})
    t.teardown(() => pool.end())
    return pool
  }
  const pool = connect()
  const store = postgresStore({ pool })
  const { expectRefusal, expectAdmission, finish } = await startService(t, store)
  const withSetting = (setting: string) => postgresStore({ pool: connect(`-c ${setting}`) })

  const refused = await Promise.all([
    expectRefusal(postgresStore({ pool, table: 'typo' }), /another database, table or prefix/),
    expectRefusal(withSetting('default_transaction_read_only=on'), /has failed a request/),
  ])
  await Promise.all(refused.map(({ cluster }) => cluster.leave()))

  await pool.query('alter table gyre_entities set unlogged')
  const waiting = await expectRefusal(
    store,
    /unlogged.*SET LOGGED on gyre_entities\).*mayLoseWrites/,
  )
  await pool.query('alter table gyre_entities set logged')
  await expectAdmission(waiting)

  // Staging has adopted the data by mistake, so the next process of production is refused.
  const staging = await startHost(t, store, [], 'staging')
  await until(() => /belong to the cluster "shop"/.test(`${staging.cluster.readiness().reasons}`))
  t.equal(staging.hasOwned, false)
  t.same(await adoptThrough(t, staging), [0, 'adopted "counters" from the cluster "shop"'])
  await staging.cluster.close()
  const next = await expectRefusal(store, /belong to the cluster "staging".*gyre entities adopt/)
  t.same(await adoptThrough(t, next), [0, 'adopted "counters" from the cluster "staging"'])
  await expectAdmission(next)
  await finish()
})
