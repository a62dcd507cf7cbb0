import { Redis } from 'ioredis'
import pg from 'pg'
import postgres from 'postgres'
import t, { type Test } from 'tap'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { redisStore } from '../../../lib/databases/redis/index.js'
import type { EntityStore, EntityTable, KeyPageRequest } from '../../../lib/entities/index.js'
import { builtInOf } from '../../../lib/entities/stores/built-in-store.js'
import { hashKey } from '../../../lib/rings/placement/index.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { noRedis, startRedis } from '../../support/redis.js'
import { rounds } from '../../support/rounds.js'
import { partitionByType } from '../../support/table-partitions.js'

// Tests the listing of due rows by slot and by range against real servers.

const timeoutMs = 60_000
const NOW = 2e12
const range = (count: number): number[] => Array.from({ length: count }, (_, at) => at)
const slotOf = (key: string): number => hashKey(key) >>> 22

/** Opens a table of a ring with 1,024 slots, as a host does if the store is not wrapped. */
function openDirectly(store: EntityStore, type: string, mayCode = true): EntityTable {
  const context = { type, ring: { slots: 1_024 }, cluster: { log() {} } }
  return builtInOf(store)!.open(context as never, { isPlacedByKey: mayCode })
}

async function listAll(table: EntityTable, until: number, page: KeyPageRequest): Promise<string[]> {
  const keys: string[] = []
  let cursor: string | undefined
  do {
    const found = await table.due(until, { ...page, cursor })
    keys.push(...found.keys)
    cursor = found.cursor
  } while (cursor !== undefined)
  return keys.sort()
}

async function listsLikeModel(t: Test, store: EntityStore, type: string): Promise<void> {
  const [coding, plain] = [openDirectly(store, type), openDirectly(store, type, false)]
  const wrapped = store.open({ type, cluster: { log() {} } } as never)
  const times = [0, 0, 0, 0, 1, 1e11 - 1, 1e11 + 65_536, NOW - 5, NOW, NOW + 1]
  const rows = range(300).map((n) => {
    const key = n % 7 === 0 ? `"${n}${'ü'.repeat(n)}` : `k${n}`
    return { key, wakeAt: times[n % times.length], isCoded: n % 3 > 0 }
  })
  await Promise.all(
    rows.map(({ key, wakeAt, isCoded }) => {
      return (isCoded ? coding : plain).commit(key, undefined, { etag: 'e', data: '{}', wakeAt })
    }),
  )
  const loaded = await Promise.all(rows.map(({ key }) => wrapped.load(key)))
  t.same(
    loaded.map((row) => row?.wakeAt),
    rows.map(({ wakeAt }) => wakeAt),
  )
  const selections = [undefined, [], range(1_024).filter((slot) => slot % 5 < 2)]
  const bounds = [[1], [NOW], [NOW, 0], [NOW, 1], [NOW, NOW - 5], [0, 1]]
  const differences: string[] = []
  const compare = async (table: EntityTable, until: number, page: KeyPageRequest) => {
    const { from = -Infinity, slots } = page
    const expected = rows.filter(({ key, wakeAt, isCoded }) => {
      const isForeign = wakeAt === 0 && isCoded && slots?.includes(slotOf(key)) === false
      return wakeAt >= from && wakeAt <= until && !(isForeign && table !== wrapped)
    })
    const keys = expected.map(({ key }) => key).sort()
    if (`${await listAll(table, until, page)}` !== `${keys}`)
      differences.push(`${from} to ${until}, ${slots?.length} slots, limit ${page.limit}`)
  }
  // With a pool, these concurrent listings share statements.
  const listings = bounds.flatMap(([until, from]) => {
    return selections.flatMap((slots) => [
      compare(coding, until, { from, slots, limit: 7 }),
      compare(coding, until, { from, slots, limit: 512 }),
      compare(wrapped, until, { from, slots, limit: 50 }),
    ])
  })
  await Promise.all(listings)
  t.same(differences, [])
}

t.test('Redis lists the requested slots and times', { skip: noRedis }, async (t) => {
  const server = await startRedis()
  const client = new Redis({ path: server.path })
  t.teardown(() => (client.disconnect(), server.stop()))
  await listsLikeModel(t, redisStore({ client, timeoutMs }), 'jobs')
})

t.test('PostgreSQL', { skip: noPostgres }, async (t) => {
  const server = await startPostgres(undefined, { autovacuum: 'off' })
  const pool = new pg.Pool({ connectionString: server.url })
  const sql = postgres(server.url, { onnotice() {} })
  t.teardown(async () => (await pool.end(), await sql.end(), server.stop()))
  const stores = {
    pg: postgresStore({ pool, timeoutMs }),
    'postgres.js': postgresStore({ pool: sql, timeoutMs }),
    'a function': postgresStore({ query: (text, values) => pool.query(text, values), timeoutMs }),
  }
  for (const [name, store] of Object.entries(stores))
    t.test(`lists the requested slots and times with ${name}`, (t) =>
      listsLikeModel(t, store, name),
    )

  t.test('concurrent listings of different types receive their own rows', async (t) => {
    // A store that is ten seconds old would also send a check of the primary key.
    const store = postgresStore({ pool, timeoutMs })
    const tables = range(25).map((n) => openDirectly(store, `type ${n}`))
    const row = { etag: 'e', data: '{}', wakeAt: NOW }
    await Promise.all(tables.map((table, n) => n % 2 && table.commit(`k${n}`, undefined, row)))
    let statements = 0
    pool.on('acquire', () => statements++)
    const pages = await Promise.all(tables.map((one) => one.due(NOW, { from: NOW, limit: 9 })))
    t.same(
      pages.map(({ keys }) => keys),
      range(25).map((n) => (n % 2 ? [`k${n}`] : [])),
    )
    t.equal(statements, 1)
  })

  for (const kind of ['plain', 'partitioned'])
    t.test(
      `a listing of a ${kind} table reads no other rows, whatever the statistics are`,
      async (t) => {
        const size = rounds(100_000, kind === 'plain' ? 20_000 : 5_000)
        const rowsIn = (plan: any): number => {
          const rows = plan['Actual Rows'] + (plan['Rows Removed by Filter'] ?? 0)
          const own = plan['Relation Name'] ? rows * plan['Actual Loops'] : 0
          return own + (plan.Plans ?? []).reduce((sum: number, one: any) => sum + rowsIn(one), 0)
        }
        let [rowsRead, cost] = [0, 0]
        const query = async (text: string, values: unknown[]) => {
          const explain = `explain (analyze, timing off, format json) ${text}`
          const { Plan } = (await pool.query(explain, values)).rows[0]['QUERY PLAN'][0]
          rowsRead += rowsIn(Plan)
          cost = Math.max(cost, Plan['Total Cost'])
          return pool.query(text, values)
        }
        const store = postgresStore({ query, table: 'large', timeoutMs })
        const times = { old: '0', coded: '1e11 + (hashint4(n) & 65535)', alarms: `${NOW} + n` }
        const fill = Object.entries(times).map(([type, time]) => {
          return `insert into large select '${type}', md5(n::text), null, 'e', repeat('x', 60), ${time}
        from generate_series(1, ${size}) n`
        })
        await pool.query(`drop table if exists large; ${store.schema}`)
        if (kind === 'partitioned') await pool.query(partitionByType('large', ['alarms']))
        const states = {
          'without statistics': fill.join(';'),
          'with statistics': 'analyze large',
          'with the statistics of an empty table': `truncate large; vacuum analyze large;${fill.join(';')}`,
          ...(kind === 'partitioned' && {
            'with the statistics of another type, and a bloated index': `truncate large;
        insert into large select 'other', n, null, 'e', '', n from generate_series(1, 5) n; analyze large;
        ${fill.join(';')}; update large set wake_at = wake_at + 1; update large set wake_at = wake_at - 1;
        reindex index large_others_pkey`,
          }),
        }
        const slots = range(1_024).filter((slot) => slot % 12 === 0)
        for (const [state, statements] of Object.entries(states)) {
          const isSimple = !statements.startsWith('truncate')
          for (const text of isSimple ? [statements] : statements.split(';')) await pool.query(text)
          for (const type of Object.keys(times)) {
            rowsRead = 0
            const keys = await listAll(openDirectly(store, type), NOW + 9, { limit: 512, slots })
            const label = `${type}, ${state}: ${rowsRead} rows were read for ${keys.length} keys`
            t.ok(keys.length > 0 && rowsRead <= 1.1 * keys.length + 200, label)
          }
        }
        t.ok(cost < 100_000, `the estimated cost of ${cost} is below the default of jit_above_cost`)
      },
    )
})
