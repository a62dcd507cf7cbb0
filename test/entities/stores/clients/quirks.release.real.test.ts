import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'
import pg from 'pg'
import t, { type Test } from 'tap'
import { postgresStore } from '../../../../lib/databases/postgres/index.js'
import { redisStore } from '../../../../lib/databases/redis/index.js'
import { gateOf } from '../../../../lib/databases/postgres/store/index.js'
import { evaluateOf } from '../../../../lib/databases/redis/store/index.js'
import { Endpoint } from '../../../support/endpoint.js'
import { freePort } from '../../../support/free-port.js'
import { loadClient, REDIS_CLIENTS, type RedisLibrary } from '../../../support/guide-clients.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { noRedis, startRedis } from '../../../support/redis.js'
import { until } from '../../../support/until.js'

// Tests the real clients with options and permissions that differ from those of the guide.

const TIMEOUT_MS = 1_000

async function startServer(t: Test) {
  const port = await freePort()
  const server = await startRedis(port)
  const admin = new Redis(server.path).on('error', () => {})
  t.teardown(() => server.stop().then(() => admin.disconnect()))
  return { ...server, port, admin }
}

async function open(t: Test, library: RedisLibrary, url: string) {
  const { Redis: IoRedis, createClient } = loadClient(library)
  const client = IoRedis ? new IoRedis(url) : await createClient({ url }).connect()
  t.teardown(() => (client.destroy ? client.destroy() : client.disconnect()))
  const evaluate = evaluateOf({ client }, 'test', TIMEOUT_MS)
  const original = client.eval.bind(client)
  let isOnClient = false
  client.eval = (script: string, ...rest: unknown[]) => {
    isOnClient ||= script.includes('INCR')
    return original(script, ...rest)
  }
  /** Increments a counter, and resolves with the connection that did so, or with the error. */
  const write = (): Promise<string> => {
    isOnClient = false
    return evaluate("return redis.call('INCR', KEYS[1])", ['count'], []).then(
      () => (isOnClient ? 'client' : 'duplicate'),
      String,
    )
  }
  const writesOn = (connection: string) => until(async () => (await write()) === connection, 20_000)
  return { client, write, writesOn }
}

const options = { skip: noRedis, timeout: 120_000 }
t.setTimeout(2 * options.timeout)
t.jobs = 8

for (const library of REDIS_CLIENTS) {
  t.test(
    `${library}: a duplicate uses database 0 if the application has selected it`,
    { ...options },
    async (t) => {
      const { port, admin } = await startServer(t)
      const endpoint = await Endpoint.open(t, () => port)
      const { client, writesOn } = await open(t, library, `redis://127.0.0.1:${endpoint.port}/3`)
      await client.select(0)
      await writesOn('client')
      endpoint.silence()
      await writesOn('duplicate')
      t.same((await admin.info('keyspace')).match(/db\d+/g), ['db0'])
    },
  )
}

t.test(
  'without INFO, scripts return neither to a replica nor to a second primary',
  { ...options },
  async (t) => {
    const [old, next] = [await startServer(t), await startServer(t)]
    let target = old
    const { port } = await Endpoint.open(t, () => target.port)
    const { write, writesOn } = await open(t, 'node-redis', `redis://127.0.0.1:${port}`)
    await writesOn('client')
    await old.admin.replicaof('127.0.0.1', next.port)
    for (const { admin } of [old, next]) await admin.acl('SETUSER', 'default', '-info')
    target = next
    await writesOn('duplicate')
    const connections = new Set<string>()
    for (let count = 0; count < 30; count++, await sleep(100)) connections.add(await write())
    t.notMatch([...connections].join(), /READONLY/)
    await old.admin.replicaof('NO', 'ONE')
    for (let count = 0; count < 30; count++, await sleep(100)) connections.add(await write())
    t.notOk(connections.has('client'))
  },
)

t.test(
  'ioredis 5: a duplicate follows a password that the application rotates',
  { ...options },
  async (t) => {
    const { port, admin } = await startServer(t)
    await admin.acl('SETUSER', 'app', 'on', '>old', '~*', '+@all')
    const endpoint = await Endpoint.open(t, () => port)
    const { client, writesOn } = await open(
      t,
      'ioredis-5',
      `redis://app:old@127.0.0.1:${endpoint.port}`,
    )
    await writesOn('client')
    endpoint.silence()
    await writesOn('duplicate')
    await admin.acl('SETUSER', 'app', '<old', '>new')
    client.options.password = 'new'
    const [newest] = [...String(await admin.client('LIST')).matchAll(/^id=(\d+).*user=app/gm)]
      .map(([, id]) => Number(id))
      .sort((a, b) => b - a)
    await admin.client('KILL', 'ID', newest)
    await t.resolves(writesOn('duplicate'))
  },
)

t.test(
  'node-redis: without CLIENT INFO, there is one warning and no duplicate',
  { ...options },
  async (t) => {
    const { port, admin } = await startServer(t)
    await admin.acl('SETUSER', 'app', 'on', '>secret', '~*', '+@all', '-client|info')
    const { client, write, writesOn } = await open(
      t,
      'node-redis',
      `redis://app:secret@127.0.0.1:${port}`,
    )
    const warnings: string[] = []
    const cluster = { log: (_: string, __: object, text: string) => warnings.push(text) }
    redisStore({ client }).open({ type: 'carts', cluster } as never)
    await writesOn('client')
    await admin.call('client', 'pause', 3 * TIMEOUT_MS)
    t.match(await write(), /did not respond/)
    await admin.ping()
    t.equal(await write(), 'client')
    t.match(warnings, { length: 1, 0: /CLIENT INFO/ })
  },
)

t.test(
  'postgres.js 3 works without fetching types',
  { ...options, skip: noPostgres },
  async (t) => {
    const server = await startPostgres()
    const pool = loadClient('postgres-3')(server.url, { fetch_types: false })
    t.teardown(() => pool.end().then(() => server.stop()))
    const table = postgresStore({ pool }).open({ type: 'carts', cluster: { log() {} } } as never)
    const keys = ['a,"b\\', '{}', 'null', ' ', 'k'.repeat(300)]
    const rows = keys.map((data, at) => ({ etag: '1', data, ...(at > 1 && { wakeAt: at + 0.5 }) }))
    await Promise.all(keys.map((key, at) => table.commit(key, undefined, rows[at])))
    t.strictSame(await Promise.all(keys.map((key) => table.load(key))), rows)
  },
)

for (const library of ['ioredis', 'ioredis-5'] as const) {
  t.test(
    `${library}: a client that ends while it connects is replaced`,
    { ...options },
    async (t) => {
      const { port, admin } = await startServer(t)
      const { client, writesOn } = await open(t, library, `redis://127.0.0.1:${port}`)
      await writesOn('client')
      // The failover detector does this when Sentinel announces a new primary.
      client.once('connecting', () => client.connector.disconnect())
      await admin.call('client', 'kill', 'type', 'normal')
      await until(() => client.status === 'end')
      await t.resolves(writesOn('duplicate'))
    },
  )
}

for (const setting of ['role owner', 'track_activities = off']) {
  t.test(
    `the gate counts its sessions after "set ${setting}"`,
    { ...options, skip: noPostgres },
    async (t) => {
      const server = await startPostgres()
      const admin = new pg.Client(server.url)
      await admin.connect()
      await admin.query(`create role owner; create role app login in role owner; alter role app set ${setting};
      create table carts (id int); grant all on carts to owner`)
      const pool = new pg.Pool({ connectionString: server.url.replace('gyre@', 'app@'), max: 4 })
      t.teardown(() => Promise.all([pool.end(), admin.end()]).then(() => server.stop()))
      const query = gateOf({ pool }, 'test').queryFor('public.Carts', TIMEOUT_MS)
      const succeeds = (): Promise<boolean> =>
        query('select from carts', []).then(Boolean, () => false)
      await admin.query('begin; lock carts')
      for (let round = 0; round < 5; round++) await Promise.all(Array.from({ length: 4 }, succeeds))
      const { rowCount } = await admin.query('select from pg_locks where not granted')
      t.ok(rowCount! >= 1 && rowCount! <= 4, `${rowCount} sessions wait for the lock`)
      await admin.query('commit')
      await t.resolves(until(succeeds, 10_000))
    },
  )
}

t.test(
  'postgres.js 3 returns whole rows after a session has ended within a result',
  { ...options, skip: noPostgres },
  async (t) => {
    const server = await startPostgres()
    const pool = loadClient('postgres-3')(server.url, { max: 1 })
    t.teardown(() => pool.end({ timeout: 0 }).then(() => server.stop()))
    const query = gateOf({ pool }, 'test').queryFor('test', TIMEOUT_MS)
    await query('select 1', [])
    await t.rejects(query('select pg_terminate_backend(pg_backend_pid()) where $1', [true]))
    const select = () => query('select $1::int as number', [7])
    // The client can report the end of the session to the next statement too.
    const { rows } = await select().catch(select)
    t.strictSame([...rows], [{ number: 7 }])
  },
)
