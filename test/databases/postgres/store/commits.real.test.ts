import pg from 'pg'
import t from 'tap'
import { postgresStore, type Query } from '../../../../lib/databases/postgres/index.js'
import type { EntityRow } from '../../../../lib/entities/index.js'
import { noPostgres, startPostgres } from '../../../support/postgres.js'
import { until } from '../../../support/until.js'

const KINDS = ['insert', 'update', 'delete', 'compare'] as const
type Kind = (typeof KINDS)[number]
const OLD: EntityRow = { etag: 'old', data: 'a' }
const NEW: EntityRow = { etag: 'new', data: '{"b"}', wakeAt: 0.5 }
const ROWS = { insert: NEW, update: NEW, delete: null, compare: undefined }
const AFTERWARDS = { insert: NEW, update: NEW, delete: undefined, compare: OLD }

t.test('the statements of a commit', { skip: noPostgres }, async (t) => {
  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url }).on('error', () => {})
  t.teardown(() => pool.end().then(server.stop))
  let statements = 0
  const query: Query = (text, values) => (statements++, pool.query(text, values))
  const open = (type: string) => postgresStore({ query, timeoutMs: 60_000 }).open({ type } as never)
  await open('first').load('a')

  t.test('every combination of changes takes one statement, and a conflict one more', async (t) => {
    // The digits of a shape are the numbers of changes of each kind, from none to two.
    for (let shape = 1; shape < 3 ** KINDS.length; shape++) {
      const kinds = KINDS.flatMap((kind, at) => {
        return Array<Kind>(Math.floor(shape / 3 ** at) % 3).fill(kind)
      }).toReversed()
      for (const stale of [-1, shape % kinds.length]) {
        const table = open(`${shape} ${stale}`)
        const before = kinds.map((kind, at) => {
          if (at === stale) return { ...OLD, etag: 'other' }
          return kind === 'insert' ? undefined : OLD
        })
        await Promise.all(before.map((row, at) => table.commit(`k${at}`, undefined, row)))
        statements = 0
        const results = await Promise.all(
          kinds.map((kind, at) => {
            return table.commit(`k${at}`, kind === 'insert' ? undefined : 'old', ROWS[kind])
          }),
        )
        const needsTwo = stale >= 0 && kinds.some((kind) => kind !== 'compare')
        t.strictSame(
          [statements, results, await Promise.all(kinds.map((_, at) => table.load(`k${at}`)))],
          [
            needsTwo ? 2 : 1,
            kinds.map((_, at) => at !== stale),
            kinds.map((kind, at) => (at === stale ? before[at] : AFTERWARDS[kind])),
          ],
          `${kinds.join()} with a conflict at ${stale}`,
        )
      }
    }
  })

  t.test('a batch holds no lock on an existing row while an insert waits', async (t) => {
    const table = open('order')
    await Promise.all(['a', 'b'].map((key) => table.commit(key, undefined, OLD)))
    const client = await pool.connect()
    t.teardown(() => client.release(true))
    await client.query("begin; insert into gyre_entities values ('order', 'c', null, 'e', 'd')")
    const commits = [table.commit('a', 'old', NEW), table.commit('b', 'old', null)]
    commits.push(table.commit('c', undefined, NEW))
    const blocked = "select from pg_stat_activity where wait_event = 'transactionid'"
    await until(async () => (await pool.query(blocked)).rows.length === 1, 60_000)
    await client.query("select from gyre_entities where type = 'order' for update nowait; rollback")
    t.same(await Promise.all(commits), [true, true, true])
  })

  t.test('an insert does not wait for an update of the row with which it conflicts', async (t) => {
    const table = open('taken')
    await table.commit('a', undefined, OLD)
    const client = await pool.connect()
    t.teardown(() => client.release(true))
    await client.query("begin; update gyre_entities set etag = 'e' where type = 'taken'")
    t.notOk(await table.commit('a', undefined, NEW))
  })

  t.test('no kind of change succeeds in a newer layout', async (t) => {
    const table = open('newer')
    await table.commit('a', undefined, OLD)
    await pool.query("update gyre_entities set data = '2' where type = ''")
    for (const row of [NEW, null, undefined]) {
      const commits = [table.commit('a', 'old', row), table.commit('b', undefined, NEW)]
      await Promise.all(commits.map((commit) => t.rejects(commit, { code: 'BAD_STORE' })))
    }
    const { rows } = await pool.query("select key, etag from gyre_entities where type = 'newer'")
    t.same(rows, [{ key: 'a', etag: 'old' }])
  })
})
