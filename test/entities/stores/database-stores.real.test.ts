import { randomUUID } from 'node:crypto'
import { createClient } from '@redis/client'
import { Redis } from 'ioredis'
import pg from 'pg'
import t, { type Test } from 'tap'
import {
  entityStoreTests,
  type EntityRow,
  type EntityStore,
  type EntityTable,
  type KeyPage,
  type KeyPageRequest,
} from '../../../lib/entities/index.js'
import { postgresStore, type Query } from '../../../lib/databases/postgres/index.js'
import { redisStore, type Evaluate } from '../../../lib/databases/redis/index.js'
import { freePort } from '../../support/free-port.js'
import { noBouncer, noPostgres, startBouncer, startPostgres } from '../../support/postgres.js'
import { noRedis, startRedis } from '../../support/redis.js'
import { rounds } from '../../support/rounds.js'
import { until } from '../../support/until.js'
import { checkKeyFilter } from './key-filter.js'

// Tests the PostgreSQL and Redis entity stores against real servers.

/** Long enough that a loaded machine causes no timeout in the tests that do not expect one. */
const timeoutMs = 60_000

/** Opens a table. The database stores use only the type from their context. */
const open = (store: EntityStore, type: string = randomUUID()): EntityTable => {
  return store.open({ type } as never)
}

const row = (data = 'data', wakeAt?: number): EntityRow => {
  return { etag: randomUUID(), data, ...(wakeAt !== undefined && { wakeAt }) }
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `k${at}`)

const succeeds = (attempt: Promise<unknown>): Promise<boolean> => {
  return attempt.then(
    () => true,
    () => false,
  )
}

async function listAll(list: (page: KeyPageRequest) => Promise<KeyPage>): Promise<string[]> {
  let page = await list({ limit: 2 })
  const keys = [...page.keys]
  while (page.cursor !== undefined) {
    page = await list({ limit: 2, cursor: page.cursor })
    keys.push(...page.keys)
  }
  return [...new Set(keys)].sort()
}

async function conforms(t: Test, createStore: () => EntityStore): Promise<void> {
  await Promise.all(entityStoreTests(createStore).map(({ name, run }) => t.resolves(run(), name)))
  await checkKeyFilter(t, open(createStore()))
}

/** The rows that the recorded data of layout 1 contains, in the type `RECORDED_TYPE`. */
const RECORDED_TYPE = 'carts{%}'
const LONG_KEY = 'k'.repeat(257)
const RECORDED_ROWS: Readonly<Record<string, EntityRow>> = {
  ann: { etag: 'e1', data: '{"n":1}', wakeAt: 1_800_000_000_000 },
  'nul\0': { etag: 'e2', data: '"text"' },
  [LONG_KEY]: { etag: 'e3', data: '', wakeAt: 0 },
}

async function opensRecordedData(t: Test, table: EntityTable): Promise<void> {
  for (const [key, stored] of Object.entries(RECORDED_ROWS)) {
    t.strictSame(await table.load(key), stored)
  }
  t.same(await listAll((page) => table.keys(page)), Object.keys(RECORDED_ROWS).sort())
  t.same(await listAll((page) => table.due(1_800_000_000_000, page)), ['ann', LONG_KEY])
  t.ok(await table.commit('ann', 'e1', { etag: 'e4', data: '{"n":2}' }))
  t.same(await listAll((page) => table.due(1_800_000_000_000, page)), [LONG_KEY])
}

async function rejectsNewerLayout(t: Test, table: EntityTable): Promise<void> {
  const error = { code: 'BAD_STORE', message: /layout is version 2.*upgrade gyre/ }
  await t.rejects(table.load('ann'), error)
  await t.rejects(table.commit('ann', 'e4', null), error)
  await t.rejects(table.commit('new', undefined, row()), error)
  await t.rejects(table.due(0, { limit: 1 }), error)
  await t.rejects(table.keys({ limit: 1 }), error)
}

interface Database {
  /** Creates a store that passes each of its requests to the server through `intercept`. */
  store(intercept?: <T>(send: () => Promise<T>) => Promise<T>, timeoutMs?: number): EntityStore
  hang(hangs: boolean): void
  /** Crashes the server and starts it again. */
  restart(): Promise<void>
}

/** Adds the tests that apply to both databases. */
function testDatabase(t: Test, database: Database): void {
  t.test('any string can be a type, a key, an etag or data', async (t) => {
    const long = Array.from({ length: 200 }, () => randomUUID()).join('')
    const texts = [
      '',
      '""',
      '\0',
      'a\0b',
      '"\\u0000"',
      '\ud800',
      '\ud801',
      '\ufffd',
      '\udc00\ud800',
    ]
    texts.push('layout', '}', '%7D', '{a}b', 'NULL', ',', '\\', long, `${long}\0`, '€'.repeat(256))
    const checks = texts.map(async (type) => {
      const table = open(database.store(), type)
      const rows = texts.map((text) => ({ etag: text, data: text + type, wakeAt: 1 }))
      const results = await Promise.all(
        texts.map((key, at) => table.commit(key, undefined, rows[at])),
      )
      t.notOk(results.includes(false))
      t.strictSame(await Promise.all(texts.map((key) => table.load(key))), rows)
      t.notOk((await Promise.all(texts.map((key) => table.commit(key, key)))).includes(false))
      t.strictSame(await listAll((page) => table.keys(page)), texts.toSorted())
      t.strictSame(await listAll((page) => table.due(1, page)), texts.toSorted())
    })
    await Promise.all(checks)
  })

  t.test('wake times are stored exactly and compared numerically', async (t) => {
    const table = open(database.store())
    const times = [-1e21, -1.5, 0, 0.25, 9, 10, 1_800_000_000_000.5, 1e21]
    for (const [at, time] of times.entries()) await table.commit(`k${at}`, undefined, row('', time))
    for (const [at, time] of times.entries()) {
      t.equal((await table.load(`k${at}`))?.wakeAt, time)
      t.same(await listAll((page) => table.due(time, page)), numbered(at + 1))
      t.same(await listAll((page) => table.due(time, { ...page, from: time })), [`k${at}`])
    }
  })

  t.test('concurrent commits share one request, and so do concurrent loads', async (t) => {
    // The first batches of a table have at most 64 rows.
    let requests = 0
    const table = open(database.store((send) => (requests++, send())))
    // The first response starts the check of the server's durability.
    await table.load('first')
    requests = 0
    await Promise.all(numbered(64).map((key) => table.commit(key, undefined, row())))
    await Promise.all(numbered(64).map((key) => table.load(key)))
    t.equal(requests, 2)
  })

  t.test('concurrent commits to one key take effect in order', async (t) => {
    const table = open(database.store())
    const [first, second, third] = [row(), row(), row()]
    const results = await Promise.all([
      table.commit('a', undefined, first),
      table.commit('a', undefined, row()),
      table.commit('a', first.etag, second),
      table.commit('a', first.etag),
      table.commit('a', second.etag, null),
      table.commit('a', undefined, third),
    ])
    t.same(results, [true, false, true, false, true, true])
    t.same(await Promise.all([table.load('a'), table.load('a')]), [third, third])
  })

  t.test('an invalid row fails only its own commit', async (t) => {
    const table = open(database.store())
    const rows = [row(), row('', NaN), { etag: 'e' }, { data: '' }, row()] as EntityRow[]
    const results = await Promise.allSettled(
      rows.map((one, at) => table.commit(`k${at}`, undefined, one)),
    )
    const bad = { reason: { code: 'BAD_OPTION' } }
    t.match(results, [{ value: true }, bad, bad, bad, { value: true }])
  })

  t.test('large rows are loaded in several responses', async (t) => {
    let requests = 0
    const table = open(database.store((send) => (requests++, send())))
    const rows = numbered(3).map((key) => row(key.repeat(2 ** 20)))
    await Promise.all(rows.map((one, at) => table.commit(`k${at}`, undefined, one)))
    requests = 0
    const loaded = await Promise.all(numbered(3).map((key) => table.load(key)))
    t.ok(loaded.every((one, at) => one?.data === rows[at].data))
    t.equal(requests, 2)
  })

  t.test('a commit that arrives late cannot overwrite a newer commit', async (t) => {
    const delayed: (() => Promise<unknown>)[] = []
    const delay = (send: () => Promise<unknown>) => new Promise<never>(() => delayed.push(send))
    const [table, slow] = [open(database.store(), 'late'), open(database.store(delay, 500), 'late')]
    const [old, newer] = [row('old'), row('newer')]
    await Promise.all(
      ['update', 'delete', 'control'].map((key) => table.commit(key, undefined, old)),
    )
    const late = [
      slow.commit('insert', undefined, row('late')),
      slow.commit('update', old.etag, row('late')),
      slow.commit('delete', old.etag, null),
      slow.commit('control', old.etag, row('late')),
    ]
    await Promise.all(late.map((commit) => t.rejects(commit, { code: 'DEADLINE' })))
    t.ok(await table.commit('insert', undefined, newer))
    for (const key of ['update', 'delete']) t.ok(await table.commit(key, old.etag, newer))
    for (const send of delayed) await send()
    for (const key of ['insert', 'update', 'delete']) t.same(await table.load(key), newer)
    t.match(await table.load('control'), { data: 'late' }, 'the late batch reached the server')
  })

  t.test('requests time out while the server is silent, and succeed afterwards', async (t) => {
    const table = open(database.store(undefined, 500))
    database.hang(true)
    const requests: Promise<unknown>[] = [
      table.load('a'),
      table.commit('a', undefined),
      table.keys({ limit: 1 }),
    ]
    await Promise.all(requests.map((request) => t.rejects(request, { code: 'DEADLINE' })))
    database.hang(false)
    await until(() => succeeds(table.commit('a', undefined)))
  })

  t.test('no acknowledged commit is lost when the server crashes under load', async (t) => {
    const table = open(database.store())
    const acknowledged = numbered(20).map(() => 0)
    const stop = new AbortController()
    let [rejected, lost] = [0, 0]
    const writers = acknowledged.map(async (_, at) => {
      const increment = async (): Promise<void> => {
        const stored = await table.load(`k${at}`)
        const count = Number(stored?.data ?? 0)
        if (count < acknowledged[at]) lost++
        if (await table.commit(`k${at}`, stored?.etag, row(String(count + 1)))) {
          acknowledged[at] = count + 1
        }
      }
      while (!stop.signal.aborted) {
        if (await succeeds(increment())) continue
        rejected++
        await until(() => succeeds(increment()), 60_000)
      }
    })
    await until(() => acknowledged.every((count) => count > 3))
    await database.restart()
    const before = [...acknowledged]
    await until(() => acknowledged.every((count, at) => count > before[at] + 3), 60_000)
    stop.abort()
    await Promise.all(writers)
    t.equal(lost, 0)
    t.ok(rejected > 0, 'the crash interrupted requests')
  })
}

t.test('postgresStore', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pools: pg.Pool[] = []
  const connect = (connectionString: string, options = ''): pg.Pool => {
    pools.push(new pg.Pool({ connectionString, options }).on('error', () => {}))
    return pools[pools.length - 1]
  }
  const queryOf = (pool: pg.Pool): Query => {
    return (text, values) => pool.query(text, values)
  }
  const pool = connect(server.url)
  const query = queryOf(pool)
  t.teardown(async () => {
    await Promise.all(pools.map((one) => one.end()))
    await server.stop()
  })

  t.test('it passes the conformance suite, while members race to create the table', (t) => {
    return conforms(t, () => postgresStore({ query, timeoutMs }))
  })

  t.test('it passes the conformance suite through PgBouncer', { skip: noBouncer }, async (t) => {
    const bouncer = await startBouncer(Number(new URL(server.url).port), 'gyre')
    t.teardown(() => bouncer.stop())
    const pooled = connect(`postgres://gyre@127.0.0.1:${bouncer.port}/postgres`)
    await conforms(t, () =>
      postgresStore({ query: queryOf(pooled), table: 'public.pooled', timeoutMs }),
    )
  })

  testDatabase(t, {
    store: (intercept = (send) => send(), ms = timeoutMs) => {
      return postgresStore({ query: (...args) => intercept(() => query(...args)), timeoutMs: ms })
    },
    hang: (hangs) => server.hang(hangs),
    restart: () => server.down().then(() => server.up()),
  })

  for (const isolation of ['read committed', 'serializable']) {
    t.test(`members' batches do not deadlock or lose updates (${isolation})`, async (t) => {
      const isolated = connect(
        server.url,
        `-c default_transaction_isolation=${isolation.replace(' ', '\\ ')}`,
      )
      const codes = new Set<unknown>()
      const watched: Query = (text, values) => {
        return isolated.query(text, values).catch((error) => {
          codes.add(error.code)
          throw error
        })
      }
      // The delay makes the statements overlap.
      const table = `racing_${isolation.slice(0, 4)}`
      const store = postgresStore({ query: watched, table, timeoutMs })
      await pool.query(`${store.schema};
        create or replace function pause() returns trigger language plpgsql as
          $$ begin perform pg_sleep(0.002); return new; end $$;
        create trigger pause before insert on ${table} for each row execute function pause()`)
      const members = [open(store, 'race'), open(store, 'race')]
      // Each round updates the keys of the earlier rounds, and inserts as many new keys.
      for (const keys of [numbered(8), numbered(16), numbered(32)]) {
        const etags = new Map<string, string | undefined>()
        for (const key of keys) etags.set(key, (await members[0].load(key))?.etag)
        const results = [keys, keys.toReversed()].flatMap((order, at) => {
          return order.map(async (key) =>
            (await members[at].commit(key, etags.get(key), row())) ? [key] : [],
          )
        })
        t.same((await Promise.all(results)).flat().sort(), keys.toSorted())
      }
      t.notOk(codes.has('40P01'))
    })
  }

  t.test('a table without statistics is listed in linear time', async (t) => {
    const size = rounds(100_000, 20_000)
    const widestStep = (plan: any): number => {
      const rows = plan['Actual Rows'] + (plan['Rows Removed by Filter'] ?? 0)
      return Math.max(rows, ...(plan.Plans ?? []).map(widestStep))
    }
    let rowsRead = 0
    const measured: Query = async (text, values) => {
      const { rows } = await pool.query(
        `explain (analyze, timing off, format json) ${text}`,
        values,
      )
      rowsRead += widestStep(rows[0]['QUERY PLAN'][0].Plan)
      return query(text, values)
    }
    const store = postgresStore({ query: measured, table: 'restored', timeoutMs })
    await pool.query(`${store.schema}; alter table restored set (autovacuum_enabled = off);
      insert into restored (type, key, etag, data, wake_at)
        select 'b', md5(n::text), 'e', repeat('x', 60), n % 100 from generate_series(1, ${size}) n
        union all values ('a', 'other', 'e', 'x', 98), ('c', 'other', 'e', 'x', 98)`)
    const table = open(store, 'b')
    for (const [list, count] of [
      [(page: KeyPageRequest) => table.keys(page), size],
      [(page: KeyPageRequest) => table.due(98, page), size - size / 100],
    ] as const) {
      rowsRead = 0
      t.equal((await listAll((page) => list({ ...page, limit: 512 }))).length, count)
      t.ok(rowsRead >= count && rowsRead < 3 * size, `${rowsRead} rows were read for ${count} keys`)
    }
  })

  t.test('a row that the server rejects fails only its own commit', async (t) => {
    const store = postgresStore({ query, table: 'checked', timeoutMs })
    await pool.query(`${store.schema}; alter table checked add check (data <> 'k5')`)
    const table = open(store)
    const commits = numbered(9).map((key) => table.commit(key, undefined, row(key)))
    await t.rejects(commits.splice(5, 1)[0], { code: 'BAD_STORE', cause: { code: '23514' } })
    t.same(await Promise.all(commits), Array(8).fill(true))
  })

  t.test('a locked row delays only its own commit', async (t) => {
    const table = open(postgresStore({ query, timeoutMs }), 'locked')
    const first = row()
    await Promise.all(['a', 'b'].map((key) => table.commit(key, undefined, first)))
    const client = await pool.connect()
    t.teardown(() => client.release(true))
    await client.query(
      "begin; select from gyre_entities where type = 'locked' and key = 'a' for update",
    )
    const [locked, free] = ['a', 'b'].map((key) => table.commit(key, first.etag, row()))
    t.ok(await free)
    t.same(await table.load('a'), first)
    await client.query('commit')
    t.ok(await locked)
  })

  t.test('a read-only server does not confirm an etag', async (t) => {
    const readOnly = connect(server.url, '-c default_transaction_read_only=on')
    const table = open(postgresStore({ query: queryOf(readOnly), timeoutMs }))
    await t.rejects(table.commit('a', undefined), { message: /read-only transaction/ })
  })

  t.test('a role that cannot create tables can use a table that was created for it', async (t) => {
    await pool.query('create role service login; revoke create on schema public from public')
    const service = connect(server.url.replace('gyre@', 'service@'))
    const store = postgresStore({ query: queryOf(service), table: 'prepared', timeoutMs })
    await t.rejects(open(store).load('a'), { message: /permission denied for schema/ })
    await pool.query(`${store.schema}; ${store.schema}`)
    await pool.query('grant select, insert, update, delete on prepared to service')
    t.ok(await open(store).commit('a', undefined, row()))
  })

  t.test('layout 1 still opens, and a newer layout is rejected', async (t) => {
    // Never change these statements. They reproduce what the first release with entities stored.
    await pool.query(String.raw`
      create table recorded (type text collate "C" not null, key text collate "C" not null,
        long_key text, etag text not null, data text not null, wake_at double precision,
        primary key (type, key));
      insert into recorded values
        ('', 'layout', null, '', '1', null),
        ('carts{%}', 'ann', null, 'e1', '{"n":1}', 1800000000000),
        ('carts{%}', '"nul\u0000"', null, 'e2', '"\"text\""', null),
        ('carts{%}', '"sha256:' || encode(sha256(repeat('k', 257)::bytea), 'hex'),
          repeat('k', 257), 'e3', '""', 0)`)
    const table = open(postgresStore({ query, table: 'recorded', timeoutMs }), RECORDED_TYPE)
    await opensRecordedData(t, table)
    await pool.query("update recorded set data = '2' where type = ''")
    const before = await pool.query('table recorded')
    await rejectsNewerLayout(t, table)
    t.same((await pool.query('table recorded')).rows, before.rows, 'nothing was changed')
    await pool.query('alter table recorded drop column wake_at')
    await rejectsNewerLayout(t, table)
    await pool.query("update recorded set data = '1' where type = ''")
    await t.rejects(table.load('ann'), { message: /"wake_at" does not exist/ })
  })
})

t.test('redisStore', { skip: noRedis }, async (t) => {
  // With `everysec`, Redis acknowledges writes that it has not passed to the kernel while the disk is
  // busy, so even a crash of the process can lose them.
  const server = await startRedis(0, ['--appendonly', 'yes', '--appendfsync', 'always'])
  const client = new Redis({ path: server.path, maxRetriesPerRequest: 0 }).on('error', () => {})
  const evaluateOn = (redis: Redis): Evaluate => {
    return (script, keys, args) => redis.eval(script, keys.length, ...keys, ...args)
  }
  const evaluate = evaluateOn(client)
  t.teardown(() => {
    client.disconnect()
    return server.stop()
  })

  t.test('it passes the conformance suite with ioredis', (t) => {
    return conforms(t, () => redisStore({ evaluate, timeoutMs }))
  })

  t.test('it passes the conformance suite with node-redis', async (t) => {
    const other = await createClient({ socket: { path: server.path, tls: false } }).connect()
    t.teardown(() => other.destroy())
    const run: Evaluate = (script, keys, args) => other.eval(script, { keys, arguments: args })
    await conforms(t, () => redisStore({ evaluate: run, prefix: 'other:', timeoutMs }))
  })

  testDatabase(t, {
    store: (intercept = (send) => send(), ms = timeoutMs) => {
      return redisStore({
        evaluate: (...args) => intercept(() => evaluate(...args)),
        timeoutMs: ms,
      })
    },
    hang: (hangs) => server.hang(hangs),
    restart: () => server.restart(),
  })

  t.test('the keys of a type share one slot in Redis Cluster', async (t) => {
    const bus = ['--cluster-port', String(await freePort())]
    const shard = await startRedis(await freePort(), ['--cluster-enabled', 'yes', ...bus])
    const node = new Redis({ path: shard.path })
    t.teardown(() => {
      node.disconnect()
      return shard.stop()
    })
    await node.call('CLUSTER', 'ADDSLOTSRANGE', 0, 16_383)
    await until(async () => (await node.cluster('INFO')).includes('cluster_state:ok'))
    for (const prefix of ['', 'a{', 'a}', '{a}']) {
      for (const type of ['', '}', '}a', '{}', 'a{b}']) {
        const table = open(redisStore({ evaluate: evaluateOn(node), prefix, timeoutMs }), type)
        t.ok(await table.commit('{key}', undefined, row('', 1)), `${prefix} ${type}`)
      }
    }
  })

  t.test('a full server rejects writes, but still serves reads and deletes', async (t) => {
    const table = open(redisStore({ evaluate, timeoutMs }))
    const first = row()
    await Promise.all(['a', 'b'].map((key) => table.commit(key, undefined, first)))
    await client.config('SET', 'maxmemory', 1)
    const results = await Promise.allSettled([
      table.commit('a', first.etag, row('more data')),
      table.commit('b', first.etag),
    ])
    t.match(results, [{ reason: { code: 'BAD_STORE', message: /OOM/ } }, { value: true }])
    t.same(await table.load('a'), first)
    t.ok(await table.commit('a', first.etag, null))
    await client.config('SET', 'maxmemory', 0)
  })

  t.test('a replica does not confirm an etag or return a row', async (t) => {
    const table = open(redisStore({ evaluate, timeoutMs }))
    await client.replicaof('127.0.0.1', await freePort())
    await t.rejects(table.commit('a', undefined), { message: /^READONLY/ })
    await t.rejects(table.commit('a', undefined, row()), { message: /^READONLY/ })
    await t.rejects(table.load('a'), { message: /^READONLY/ })
    await client.replicaof('NO', 'ONE')
  })

  t.test('an incomplete row fails only its own load', async (t) => {
    const table = open(redisStore({ evaluate, timeoutMs }), 'damaged')
    await Promise.all(numbered(3).map((key) => table.commit(key, undefined, row())))
    await client.hdel('gyre:entities:{damaged}:data', 'k0')
    await client.hdel('gyre:entities:{damaged}:heads', 'k1')
    const results = await Promise.allSettled(numbered(3).map((key) => table.load(key)))
    const bad = { reason: { code: 'BAD_STORE', message: /noeviction/ } }
    t.match(results, [bad, bad, { value: { data: 'data' } }])
  })

  t.test('a key of the wrong type is detected before anything is written', async (t) => {
    await client.set('gyre:entities:{taken}:due', 'text')
    const table = open(redisStore({ evaluate, timeoutMs }), 'taken')
    await t.rejects(table.commit('a', undefined, row('', 1)), { message: /WRONGTYPE/ })
    t.same(await client.keys('gyre:entities:{taken}:*'), ['gyre:entities:{taken}:due'])
  })

  t.test('layout 1 still opens, and a newer layout is rejected', async (t) => {
    // Never change these commands. They reproduce what the first release with entities stored.
    const stem = 'gyre:entities:{carts%7B%25%7D}'
    const [nul, time, zero] = ['"nul\\u0000"', 'c27a3185c5000000', '8000000000000000']
    await client.hset(`${stem}:heads`, {
      ann: `${time}e1`,
      [nul]: '----------------e2',
      [LONG_KEY]: `${zero}e3`,
    })
    await client.hset(`${stem}:data`, { ann: '{"n":1}', [nul]: '"\\"text\\""', [LONG_KEY]: '""' })
    await client.zadd(`${stem}:due`, 0, `${time}ann`, 0, `${zero}${LONG_KEY}`)
    await client.set(`${stem}:layout`, '1')
    const table = open(redisStore({ evaluate, timeoutMs }), RECORDED_TYPE)
    await opensRecordedData(t, table)
    await client.set(`${stem}:layout`, '2')
    const before = await client.hgetall(`${stem}:heads`)
    await rejectsNewerLayout(t, table)
    t.same(await client.hgetall(`${stem}:heads`), before, 'nothing was changed')
    t.equal(await client.get('gyre:entities:{damaged}:layout'), '1', 'a write records the layout')
  })
})
