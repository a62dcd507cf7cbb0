import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import t, { type Test } from 'tap'
import { postgresStore } from '../../../../lib/databases/postgres/index.js'
import { redisStore } from '../../../../lib/databases/redis/index.js'
import { type EntityStore, entities } from '../../../../lib/entities/index.js'
import { freePort } from '../../../support/free-port.js'
import { type PostgresServer, noPostgres, startPostgres } from '../../../support/postgres.js'
import { cluster } from '../../../support/real-cluster.js'
import { noRedis, startRedis, WITHOUT_LOG } from '../../../support/redis.js'
import { runCommands, serveBackup } from '../../../support/runbook.js'
import { until } from '../../../support/until.js'
import { partitionByType } from '../../../support/table-partitions.js'
import { Account, Books, TYPE } from './bank.js'

// Real databases go back in time under three running hosts.

const PAYMENTS = 40

interface Database {
  connect(): EntityStore
  rows(): Promise<[key: string, data: string][]>
  backUp(): Promise<unknown>
  /** Resolves once the database accepts requests with the data of the backup. */
  goBack(): Promise<unknown>
}

/** With `isQuiet`, no delivery is in flight when the database goes back. */
async function check(t: Test, database: Database, isQuiet: boolean): Promise<void> {
  const clusters = await cluster(t, 3)
  const faults: string[] = []
  const envs = clusters.map((member) => {
    const env: Record<string, any> = {}
    member.on('fault', ({ code }) => void faults.push(code))
    env.accounts = entities(member, TYPE, Account, { store: database.connect(), env })
    return env
  })
  let payments = 0
  const payOne = (): Promise<void> => {
    const id = ++payments
    return envs[id % envs.length].accounts.get(`customer${id}`).pay(id)
  }
  const pay = (): Promise<unknown> => Promise.all(Array.from({ length: PAYMENTS }, payOne))
  const read = async (): Promise<Books> => new Books(await database.rows())
  const drain = () => until(async () => (await read()).busy.length === 0, 30_000)
  // For five seconds after a takeover, every poll would find the restored work anyway.
  await Promise.all([pay().then(drain), sleep(7_000)])

  let open!: () => void
  const gate = new Promise<void>((resolve) => (open = resolve))
  for (const env of envs) env.gate = gate
  await pay()
  const hasOnlyMessages = ({ alarm, tasks }: { alarm?: unknown; tasks?: unknown }) =>
    !alarm && !tasks
  await until(async () => [...(await read()).records.values()].every(hasOnlyMessages))
  const restored = await read()
  await database.backUp()
  open()
  await pay()
  await drain()
  await sleep(2_000)
  t.equal(restored.undelivered.length, PAYMENTS)
  t.notOk(faults.includes('STATE_LOST'), 'no loss is reported before the event')

  const traffic = { isOn: !isQuiet }
  const load = async (): Promise<void> => {
    for (; traffic.isOn; await sleep(20)) await payOne()
  }
  const loads = Promise.all([load(), load(), load()])
  await database.goBack()
  const wentBackAt = performance.now()
  const calls = pay()
  const isReported = ({ code }: { code: string }): boolean => code === 'ENTITIES_LOST'
  await until(() => clusters.every((one) => one.status().troubles.some(isReported)), 10_000)
  const reportedMs = Math.round(performance.now() - wentBackAt)
  traffic.isOn = false
  await Promise.all([calls, loads])
  await drain()
  const books = await read()
  const resumedMs = Math.round(performance.now() - wentBackAt)
  t.comment(
    `reported after ${reportedMs} ms, done after ${resumedMs} ms, ${books.dropped.size} dropped`,
  )
  t.ok(faults.includes('STATE_LOST'))
  t.same(books.violations(restored, isQuiet), [])
  await Promise.all(clusters.map((one) => one.close()))
}

/** Connects to whichever server `current` returns, as through a proxy. */
function postgresAt(t: Test, current: () => PostgresServer) {
  const pools = new Map<string, pg.Pool>()
  const query = (text: string, values?: unknown[], user: string = 'test') => {
    const { url } = current()
    const options = { connectionString: url, connectionTimeoutMillis: 2_000, query_timeout: 5_000 }
    const pool = pools.get(user + url) ?? new pg.Pool(options).on('error', () => {})
    pools.set(user + url, pool)
    return pool.query(text, values)
  }
  t.teardown(() => Promise.all([...pools.values()].map((pool) => pool.end())))
  let hosts = 0
  return {
    query,
    connect(): EntityStore {
      const user = `host${++hosts}`
      return postgresStore({ query: (text, values) => query(text, values as unknown[], user) })
    },
    async rows(): Promise<[string, string][]> {
      const { rows } = await query('select key, data from gyre_entities where type = $1', [TYPE])
      return rows.map(({ key, data }) => [key, data])
    },
  }
}

async function startServer(t: Test, primary?: PostgresServer): Promise<PostgresServer> {
  const server = await startPostgres(primary)
  t.teardown(() => server.stop())
  return server
}

async function startRedisServer(t: Test) {
  const port = await freePort()
  const server = await startRedis(port, [...WITHOUT_LOG, '--repl-diskless-sync-delay', '0'])
  t.teardown(() => server.stop())
  const open = (): Redis => {
    const client = new Redis(server.path, { retryStrategy: () => 50, maxRetriesPerRequest: null })
    t.teardown(() => client.disconnect())
    return client.on('error', () => {})
  }
  const admin = open()
  const connect = (): EntityStore => {
    const client = open()
    return redisStore({
      mayLoseWrites: true,
      evaluate: (script, keys, args) => client.eval(script, keys.length, ...keys, ...args),
    })
  }
  const rows = async () => Object.entries(await admin.hgetall(`gyre:entities:{${TYPE}}:data`))
  return { server, port, admin, connect, rows }
}

t.jobs = 3
t.setTimeout(180_000)

for (const isQuiet of [true, false]) {
  const outcome = isQuiet
    ? 'applies every restored message'
    : 'under load loses no restored message'
  const timeout = 120_000

  t.test(
    `the runbook's restore of the table ${outcome}`,
    { skip: noPostgres, timeout },
    async (t) => {
      const server = await startServer(t)
      const [cwd, env] = [t.testdir(), { DATABASE_URL: server.url }]
      const backUp = () => runCommands('--file=entities.dump', cwd, env)
      const goBack = () => runCommands('pg_restore --clean', cwd, env)
      await check(t, { ...postgresAt(t, () => server), backUp, goBack }, isQuiet)
    },
  )

  t.test(
    `the runbook's restore of a partitioned table ${outcome}`,
    { skip: noPostgres, timeout },
    async (t) => {
      const server = await startServer(t)
      const { query, ...database } = postgresAt(t, () => server)
      await query(`${postgresStore({ query }).schema}; ${partitionByType('gyre_entities', [TYPE])}`)
      const [cwd, env] = [t.testdir(), { DATABASE_URL: server.url }]
      const backUp = () => runCommands('entities.partial', cwd, env)
      const goBack = () => runCommands('truncate', cwd, env)
      await check(t, { ...database, backUp, goBack }, isQuiet)
    },
  )

  t.test(
    `the promotion of a lagging standby ${outcome}`,
    { skip: noPostgres, timeout },
    async (t) => {
      const primary = await startServer(t)
      const standby = await startServer(t, primary)
      let current = primary
      const { query, ...database } = postgresAt(t, () => current)
      const backUp = async (): Promise<void> => {
        const [{ at }] = (await query('select pg_current_wal_lsn()::text as at')).rows
        const caughtUp = 'select from pg_stat_replication where replay_lsn >= $1'
        await until(async () => (await query(caughtUp, [at])).rowCount === 1)
        await standby.down()
      }
      const goBack = async (): Promise<void> => {
        await primary.down()
        await standby.up()
        await standby.promote()
        current = standby
      }
      await check(t, { ...database, backUp, goBack }, isQuiet)
    },
  )

  t.test(`a restart from a Redis snapshot ${outcome}`, { skip: noRedis, timeout }, async (t) => {
    const { server, admin, ...database } = await startRedisServer(t)
    const goBack = () => server.restart().then(() => admin.ping())
    await check(t, { ...database, backUp: () => admin.save(), goBack }, isQuiet)
  })

  t.test(`the runbook's restore of Redis ${outcome}`, { skip: noRedis, timeout }, async (t) => {
    const { port, admin, ...database } = await startRedisServer(t)
    const [cwd, env] = [t.testdir(), { HOST: '127.0.0.1', PORT: port }]
    const backUp = () => runCommands('--rdb', cwd, env)
    const goBack = async (): Promise<void> => {
      await admin.set('other', 'application')
      await runCommands('migrate', cwd, { ...env, BACKUP_PORT: await serveBackup(t, cwd) })
      t.equal(await admin.get('other'), 'application', 'other keys remain')
    }
    await check(t, { ...database, backUp, goBack }, isQuiet)
  })
}
