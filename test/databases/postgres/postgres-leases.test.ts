import t from 'tap'
import { postgresLeases } from '../../../lib/databases/postgres/index.js'

// These tests script the database's responses. postgres-leases.real.test.ts runs the statements.

const REQUEST = { ring: 'jobs', holder: 'a', giver: '', token: 7n, ttlMs: 500, slots: [3, 1] }

/** Returns a store whose statements get the given rows or errors, in order. */
function scripted(...responses: (Record<string, unknown>[] | Error)[]) {
  const statements: { text: string; values: unknown[] }[] = []
  const store = postgresLeases({
    async query(text, values) {
      const response = responses[statements.push({ text, values }) - 1]
      if (response instanceof Error) throw response
      return { rows: response }
    },
  })
  return { store, statements }
}

t.test('slots are requested in ascending order, which prevents deadlocks', async (t) => {
  const { store, statements } = scripted([{ slot: 1 }, { slot: 3 }])
  t.strictSame(await store.acquire(REQUEST), { slots: [1, 3], seen: 0n })
  t.same(statements[0].values.find(Array.isArray), [1, 3])
})

t.test('a partial grant reports the highest token among the denied slots', async (t) => {
  const { store, statements } = scripted([{ slot: 1 }], [{ seen: '9007199254740993' }])
  t.strictSame(await store.acquire(REQUEST), { slots: [1], seen: 9_007_199_254_740_993n })
  t.same(statements[1].values.find(Array.isArray), [3])
})

t.test('a missing table is created, and other errors are passed on', async (t) => {
  const missing = Object.assign(new Error('no table'), { code: '42P01' })
  const { store, statements } = scripted(missing, [], [{ slot: 1 }, { slot: 3 }])
  t.same((await store.acquire(REQUEST)).slots, [1, 3])
  t.equal(statements[1].text, store.schema)
  await t.rejects(scripted(new Error('no connection')).store.acquire(REQUEST), /no connection/)
})

t.test('a gap that postgres.js 3 leaves before the rows is no row', async (t) => {
  const withGap = (...rows) => Array(1).concat(rows)
  const whole = scripted(withGap({ slot: 1 }, { slot: 3 }), new Error('read-only'))
  t.strictSame(await whole.store.acquire(REQUEST), { slots: [1, 3], seen: 0n })
  const partial = scripted(withGap({ slot: 1 }), withGap({ seen: '9' }))
  t.strictSame(await partial.store.acquire(REQUEST), { slots: [1], seen: 9n })
})
