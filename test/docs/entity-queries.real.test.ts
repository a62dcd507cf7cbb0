import { execFile } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import t, { type Test } from 'tap'
import { postgresStore } from '../../lib/databases/postgres/index.js'
import { Entity, entities } from '../../lib/entities/index.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { cluster } from '../support/real-cluster.js'
import { until } from '../support/until.js'
import { PAGE, checkView, sqlWith } from './entity-queries.js'
import { SavedPage } from './saved-page.js'

// Runs the SQL and the recipes of docs/guides/entity-queries.md.

class Order extends Entity {
  state: Record<string, unknown> = {}
  put(state: Record<string, unknown>): void {
    this.state = state
  }
  setDefaultCurrency(currency: string): void {
    this.state.currency ??= currency
  }
  add(body: string): void {
    if (body === 'bad') throw new Error('the job is invalid')
    this.state = { tenant: this.key, body }
  }
}

async function connect(t: Test) {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url }).on('error', () => {})
  t.teardown(() => pool.end().then(() => server.stop()))
  const store = postgresStore({ query: (text, values) => pool.query(text, values) })
  return { pool, store }
}

function loadRecipes(t: Test): Promise<any> {
  const page = new SavedPage(t.testdir(), PAGE)
  page.save('recipes.js', page.fragments.join('\n'))
  return page.load('recipes.js')
}

/** Sums the rows that the scans of a plan have read, including those that a filter has removed. */
function rowsRead(plan: any): number {
  const own = plan['Relation Name']
    ? plan['Actual Rows'] + (plan['Rows Removed by Filter'] ?? 0)
    : 0
  return (plan.Plans ?? []).reduce(
    (sum: number, one: any) => sum + rowsRead(one),
    own * plan['Actual Loops'],
  )
}

t.test('the SQL works in clients that treat a question mark as a parameter', async (t) => {
  const blocks = readFileSync(PAGE, 'utf8').match(/^```sql\n[^]*?^```/gm)!
  t.notMatch(blocks.join(), '?')
})

t.test('the view of SQLite shows every stored value', async (t) => {
  const program = ['test/docs/entity-queries-sqlite.js', join(t.testdir(), 'data.db')]
  const args = ['--no-warnings', '--import=./test/typescript.mjs', ...program]
  t.same(JSON.parse((await promisify(execFile)(process.execPath, args)).stdout), [])
})

t.test('the view of PostgreSQL shows every stored value', { skip: noPostgres }, async (t) => {
  const { pool, store } = await connect(t)
  const differences = await checkView(store, async () => {
    await t.rejects(pool.query('select data::jsonb from gyre_entities'), 'a plain cast fails')
    await pool.query(sqlWith('create function') + sqlWith('create role'))
    const asReports = (sql: string): Promise<any> => pool.query(`set local role reports; ${sql}`)
    await t.rejects(asReports('delete from gyre_entities'), /permission denied/)
    await t.rejects(asReports('delete from gyre_states'))
    return (await asReports('select type, key, version, state::text from gyre_states'))[1].rows
  })
  t.same(differences, [])
})

t.test('queries on 100,000 entities read few rows', { skip: noPostgres }, async (t) => {
  const { pool, store } = await connect(t)
  const explain = async (text: string, values?: unknown[]): Promise<any> => {
    const { rows } = await pool.query(`explain (analyze, format json) ${text}`, values)
    return rows[0]['QUERY PLAN'][0].Plan
  }
  const listings: [string, unknown[]][] = []
  const recording = postgresStore({
    query(text, values) {
      if (values[0] === 'orders' && !/wake_at <=/.test(text)) listings.push([text, [...values]])
      return pool.query(text, values)
    },
  })
  const members = await cluster(t, 3, { profile: 'wan' })
  await store.open({ type: 'orders' } as never).load('creates the table')
  await pool.query(`alter table gyre_entities set (autovacuum_enabled = off);
    insert into gyre_entities (type, key, etag, data)
      select 'orders', format('c%s/%s', n / 10, n), 'e', format(
        '{"format":1,"version":1,"receipts":[],"state":{"status":"paid","customer":"%s"}}',
        case when n < 10 then 'acme' else n::text end)
      from generate_series(0, 99999) as n`)
  const [orders] = members.map((one) => entities(one, 'orders', Order, { store: recording }))
  await until(() => orders.ring.status.settled && orders.ring.status.shares.length === 3)
  for (const statistics of ['without', 'with']) {
    if (statistics === 'with') await pool.query('analyze gyre_entities')
    const keys: string[] = []
    listings.length = 0
    for await (const key of orders.keys({ prefix: 'c5000/' })) keys.push(key)
    const reads = listings.splice(0).filter(([text]) => !/\b(insert|update|delete)\b/.test(text))
    const plans = await Promise.all(reads.map(([text, values]) => explain(text, values)))
    const rows = plans.reduce((sum, plan) => sum + rowsRead(plan), 0)
    t.equal(keys.length, 10)
    t.ok(rows >= 10 && rows <= 1_000, `${rows} rows were read ${statistics} statistics`)
  }

  await pool.query(sqlWith('create function'))
  await pool.query(sqlWith('create index'))
  t.equal((await pool.query(sqlWith("= 'acme'"))).rowCount, 10)
  const plan = JSON.stringify(await explain(sqlWith("= 'acme'")))
  t.match(plan, /"Index Name":"orders_by_customer"/)
  t.notMatch(plan, /Seq Scan/)
  const customers = [randomBytes(20_000).toString('hex'), '😀'.repeat(5_000), '\0\ud800', { a: 1 }]
  for (const customer of customers) await t.resolves(orders.get('odd').put({ customer }))
})

t.test('the recipes change, delete and submit entities', { skip: noPostgres }, async (t) => {
  const { pool, store } = await connect(t)
  const { changeAll, deleteCustomer, relayOutbox } = await loadRecipes(t)
  const members = await cluster(t, 2, { profile: 'wan' })
  const handles = members.map((one) => entities(one, 'orders', Order, { store }))
  const [orders] = handles
  for (const key of ['c1/a', 'c1/b', 'c10/a']) await orders.get(key).put({ status: 'paid' })
  await pool.query(sqlWith('create function') + sqlWith('create table job_outbox'))
  const select = async (sql: string): Promise<object[]> => (await pool.query(sql)).rows
  t.same(await select(sqlWith('count(*)')), [{ status: 'paid', count: '3' }])
  await changeAll(orders)
  await deleteCustomer([orders], 'c1')
  const state = { status: 'paid', currency: 'EUR' }
  t.same(await select('select key, state from gyre_states'), [{ key: 'c10/a', state }])

  for (const [at, one] of members.entries()) {
    one.on('fault', () => {})
    relayOutbox(one, pool, handles[at])
  }
  const insert = "insert into job_outbox (tenant, body) values ('acme'"
  await pool.query(`begin; ${insert}, 'undone'); rollback; ${insert}, 'bad'); ${insert}, 'good')`)
  await until(async () => (await select('select from job_outbox')).length === 1)
  const jobs = "select state ->> 'body' as body from gyre_states where state ? 'tenant'"
  t.same(await select(jobs), [{ body: 'good' }])
  await Promise.all(members.map((one) => one.close()))
})
