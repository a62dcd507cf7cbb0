import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import pg from 'pg'
import t from 'tap'
import { postgresStore } from '../../../../lib/databases/postgres/index.js'
import { builtInOf } from '../../../../lib/entities/stores/built-in-store.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { runCommands } from '../../../support/runbook.js'
import { partitionByType } from '../../../support/table-partitions.js'

t.test('a partitioned table', { skip: noPostgres, timeout: 120_000 }, async (t) => {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url })
  t.teardown(() => pool.end().then(() => server.stop()))
  const store = postgresStore({ pool, timeoutMs: 15_000 })
  await pool.query(`${store.schema}; ${partitionByType('gyre_entities', ['carts', 'archive'])};
    create view report as select key from gyre_entities`)
  const open = (type) => builtInOf(store).open({ type, cluster: { log() {} } }, {})
  const row = { etag: '1', data: '{"text":"ü\\n\\\\."}', wakeAt: 2e12 + 0.25 }
  const cwd = t.testdir()
  const file = join(cwd, 'entities.rows')
  const backUp = (url = server.url) => runCommands('entities.partial', cwd, { DATABASE_URL: url })
  const restore = () => runCommands('truncate', cwd, { DATABASE_URL: server.url })
  const read = async () => (await pool.query('select * from gyre_entities order by 1, 2')).rows

  await open('gyre:tokens').commit('mark', undefined, row)
  await t.rejects(restore(), /entities.rows: No such file/)
  await backUp()
  const withoutEntities = readFileSync(file)
  const tables = ['carts', 'users'].map(open)
  const key = 'k'.repeat(300)
  for (const table of tables) await table.commit(key, undefined, row)
  const rows = await read()

  await t.test("is restored by the runbook's commands, also after a failed backup", async (t) => {
    await backUp()
    await t.rejects(backUp(`${server.url}-missing`))
    await tables[0].commit(key, '1', null)
    await tables[1].commit('later', undefined, row)
    await restore()
    t.same(await read(), rows)
  })

  await t.test('is not changed by the restore of an empty or damaged backup', async (t) => {
    for (const content of ['', withoutEntities, readFileSync(file).subarray(0, -20)]) {
      writeFileSync(file, content)
      await t.rejects(restore())
      t.same(await read(), rows)
    }
  })

  await t.test('is rejected by the backup for plain tables, which would be empty', async (t) => {
    const plainBackup = runCommands('--file=entities.dump', cwd, { DATABASE_URL: server.url })
    await t.rejects(plainBackup, /the table is partitioned/)
    t.equal(existsSync(join(cwd, 'entities.dump')), false)
  })

  await t.test('is polled while the partition of another type is locked', async (t) => {
    const locker = await pool.connect()
    t.teardown(() => locker.release(true))
    await locker.query('begin; lock gyre_entities_archive')
    // The server would choose a generic plan, which locks all partitions, for the sixth run of a prepared statement.
    for (let poll = 0; poll < 8; poll++) {
      const pages = await Promise.all(tables.map((table) => table.due(3e12, { limit: 9 })))
      t.same(pages, [{ keys: [key] }, { keys: [key] }])
    }
  })

  const split = (parent, method, ...bounds) => {
    const partitions = bounds.map(
      (bound, at) => `create table ${parent}${at} partition of ${parent} ${bound}`,
    )
    return [`partition by ${method}`, ...partitions].join(';')
  }
  const byType = (parent) => split(parent, 'list (type)', "for values in ('archive')", 'default')
  const whole = 'for values with (modulus 1, remainder 0)'
  for (const [table, clause, filters] of [
    ['plain', '', []],
    ['keys', split('keys', 'hash (key)', whole), []],
    ['types', byType('types'), ['Filter']],
    ['nested', split('nested', 'hash (key)', `${whole} ${byType('nested0')}`), ['Filter']],
  ]) {
    await t.test(`${table}: a poll lists its types only to exclude partitions`, async (t) => {
      await pool.query(`create table ${table} (like gyre_entities including all) ${clause}`)
      let plan
      const query = async (text, values) => {
        if (text.includes('wake_at <=')) plan = await pool.query(`explain ${text}`, values)
        return pool.query(text, values)
      }
      const carts = postgresStore({ query, table }).open({ type: 'carts', cluster: { log() {} } })
      for (let poll = 0; poll < 3; poll++) await carts.due(3e12, { limit: 9 })
      // An index condition would cost time for each range, and a filter does so only for each row.
      const uses = plan.rows.flatMap(
        (line) => /^ *([\w ]+):.*type = ANY/.exec(line['QUERY PLAN'])?.[1] ?? [],
      )
      t.same(uses, filters)
    })
  }
})
