import t from 'tap'
import { SPLIT } from '../../../../lib/databases/batching/index.js'
import {
  entityStatements,
  LAYOUT,
} from '../../../../lib/databases/postgres/store/entity-statements.js'
import { PostgresRows } from '../../../../lib/databases/postgres/store/postgres-rows.js'

// These tests use a fake database. test/entities/stores/database-stores.real.test.ts uses a real one.

/** Returns the rows of a table in which `rowOf` finds the row of each requested key. */
function tableOf(rowOf: (key: string) => object): PostgresRows {
  const query = async (_text: string, [, keys]: unknown[]) => {
    return { rows: (keys as string[]).map((key) => Object.assign({ layout: LAYOUT }, rowOf(key))) }
  }
  return new PostgresRows(query, entityStatements('entities'), 'carts')
}

t.test('a load returns each row with its wake time, and undefined for a missing row', async (t) => {
  const rows: Record<string, object> = {
    idle: { etag: '1', data: 'a', wake_at: null },
    waking: { etag: '2', data: 'b', wake_at: '5' },
  }
  const table = tableOf((key) => rows[key] ?? { etag: null })
  t.strictSame(await table.load(['idle', 'missing', 'waking']), [
    { etag: '1', data: 'a' },
    undefined,
    { etag: '2', data: 'b', wakeAt: 5 },
  ])
})

t.test('a corrupt row splits its batch, and then fails only its own request', async (t) => {
  const table = tableOf((key) => {
    if (key === 'corrupt') throw Object.assign(new Error('bad page'), { code: 'XX001' })
    return { etag: '1', data: key, wake_at: null }
  })
  t.strictSame(await table.load(['a', 'corrupt']), [SPLIT, SPLIT])
  t.match(await table.load(['a']), [{ data: 'a' }])
  t.match(await table.load(['corrupt']), [{ code: 'BAD_STORE', isPermanent: true }])
})

t.test('a table with a newer layout is rejected', async (t) => {
  await t.rejects(tableOf(() => ({ layout: '99' })).load(['a']), /99/)
})
