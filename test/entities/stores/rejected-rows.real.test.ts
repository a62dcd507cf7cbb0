import { randomUUID } from 'node:crypto'
import { Redis } from 'ioredis'
import pg from 'pg'
import t from 'tap'
import { postgresLeases, postgresStore, type Query } from '../../../lib/databases/postgres/index.js'
import { redisStore, type Evaluate } from '../../../lib/databases/redis/index.js'
import { Entity, entities, type EntityRow, type EntityStore } from '../../../lib/entities/index.js'
import { joinCluster } from '../../../lib/index.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { noRedis, startRedis } from '../../support/redis.js'

const timeoutMs = 60_000
const open = (store: EntityStore) => store.open({ type: 'notes' } as never)
const row = (data: string): EntityRow => ({ etag: randomUUID(), data })

t.test('PostgreSQL', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pools: pg.Pool[] = []
  const connect = (connectionString: string): pg.Pool => {
    pools.push(new pg.Pool({ connectionString }).on('error', () => {}))
    return pools[pools.length - 1]
  }
  const pool = connect(server.url)
  const query: Query = (text, values) => pool.query(text, values)
  t.teardown(async () => {
    await Promise.all(pools.map((one) => one.end()))
    await server.stop()
  })

  t.test('constraints and triggers reject a row permanently, unlike an outage', async (t) => {
    const store = postgresStore({ query, table: 'checked', timeoutMs })
    await pool.query(`${store.schema}; alter table checked add check (data <> 'constraint');
      create function guard() returns trigger language plpgsql as $$ begin
        if new.data = 'trigger' then raise 'not allowed'; end if;
        if new.data = 'full' then raise disk_full; end if;
        return new; end $$;
      create trigger guard before insert on checked for each row execute function guard()`)
    const table = open(store)
    const commits = ['constraint', 'good', 'trigger'].map((key) => {
      return table.commit(key, undefined, row(key))
    })
    const bad = { reason: { code: 'BAD_STORE', isPermanent: true } }
    t.match(await Promise.allSettled(commits), [bad, { value: true }, bad])
    const error = await table.commit('full', undefined, row('full')).catch((reason) => reason)
    t.same([error.code, error.isPermanent], ['53100', undefined])
  })

  t.test('a character that the encoding lacks is rejected permanently', async (t) => {
    await pool.query("create database latin encoding 'LATIN1' locale 'C' template template0")
    const latin = connect(server.url.replace(/\w+$/, 'latin'))
    const table = open(postgresStore({ query: (...args) => latin.query(...args), timeoutMs }))
    const error = { code: 'BAD_STORE', isPermanent: true, message: /encoding is UTF8/ }
    await t.rejects(table.commit('a', undefined, row('€')), error)
    await t.rejects(table.load('€'), error)
  })

  t.test('a pool keeps its connections after rejections', async (t) => {
    const own = connect(server.url)
    let connections = 0
    own.on('connect', () => connections++)
    const table = open(postgresStore({ pool: own, table: 'checked', timeoutMs }))
    for (let index = 0; index < 5; index++) {
      await t.rejects(table.commit(`k${index}`, undefined, row('trigger')), { code: 'BAD_STORE' })
    }
    t.equal(connections, 1)
  })

  t.test('a table may be named like a reserved word or a part of a statement', async (t) => {
    const names = ['user', 'public.Order', 'request', 'version', 'excluded', 'stored', 'page']
    names.push('inserted', 'locked', 'updated', 'deleted', 'unlogged', 'barrier', 'restored')
    for (const name of names) {
      const table = open(postgresStore({ query, table: name, timeoutMs }))
      const [first, second] = [row('first'), row('second')]
      const results = [
        await table.commit('a', undefined, first),
        await table.commit('b', undefined, first),
        await table.commit('a', first.etag, second),
        await table.commit('b', first.etag, null),
        await Promise.all([table.load('a'), table.load('b')]),
        await table.keys({ limit: 5 }),
      ]
      t.strictSame(results, [true, true, true, true, [second, undefined], { keys: ['a'] }], name)
    }
    t.equal((await pool.query('table "order"')).rowCount, 2, 'the name is not case-sensitive')
    const lease = { ring: 'jobs', slots: [0], holder: 'a', token: 1n, ttlMs: 1_000 }
    const leases = postgresLeases({ query, table: 'table' })
    t.same((await leases.acquire(lease as never)).slots, [0])
  })
})

t.test('a full Redis', { skip: noRedis }, async (t) => {
  const server = await startRedis()
  const client = new Redis({ path: server.path })
  const evaluate: Evaluate = (script, keys, args) => {
    return client.eval(script, keys.length, ...keys, ...args)
  }
  t.afterEach(() => client.config('SET', 'maxmemory', 0))
  t.teardown(() => {
    client.disconnect()
    return server.stop()
  })

  t.test('accepts only the writes of a batch that do not enlarge a row', async (t) => {
    const table = open(redisStore({ evaluate, prefix: 'rows:', timeoutMs }))
    const [first, smaller] = [row('medium'), row('tiny')]
    await Promise.all(['a', 'b', 'c'].map((key) => table.commit(key, undefined, first)))
    await client.config('SET', 'maxmemory', 1)
    const results = await Promise.allSettled([
      table.commit('a', first.etag, null),
      table.commit('b', first.etag, smaller),
      table.commit('c', first.etag, row('much larger')),
      table.commit('d', undefined, row('new')),
    ])
    const full = { reason: { code: 'BAD_STORE', message: /OOM/, isPermanent: undefined } }
    t.match(results, [{ value: true }, { value: true }, full, full])
    const rows = await Promise.all(['a', 'b', 'c', 'd'].map((key) => table.load(key)))
    t.strictSame(rows, [undefined, smaller, first, undefined])
  })

  t.test('lets entities be destroyed, even if the receipt is larger than the state', async (t) => {
    class Note extends Entity {
      state = ''
      write(text: string): void {
        this.state = text
      }
      read(): string {
        return this.state
      }
      remove(): string {
        this.destroy()
        return 'a result that is longer than the smaller state'
      }
    }
    const cluster = await joinCluster({ profile: 'lan' })
    t.teardown(() => cluster.close())
    const notes = entities(cluster, 'notes', Note, { store: redisStore({ evaluate, timeoutMs }) })
    await Promise.all([notes.get('large').write('x'.repeat(9_999)), notes.get('tiny').write('x')])
    await client.config('SET', 'maxmemory', 1)
    for (const key of ['large', 'tiny']) {
      await notes.get(key).remove()
      t.equal(await notes.get(key).read(), '')
    }
  })
})
