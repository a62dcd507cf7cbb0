import t from 'tap'
import { RETRY, type Change } from '../../../../lib/databases/batching/index.js'
import {
  entityStatements,
  LAYOUT,
} from '../../../../lib/databases/postgres/store/entity-statements.js'
import { PostgresRows } from '../../../../lib/databases/postgres/store/postgres-rows.js'

// These tests script the responses of a database. commits.real.test.ts runs the statements on a real one.

/** Returns a table that receives `responses` in turn, and the statements that it has sent. */
function scripted(...responses: (Record<string, unknown>[] | Error)[]) {
  const sent: { text: string; values: unknown[] }[] = []
  const query = async (text: string, values: unknown[]) => {
    const response = responses[sent.push({ text, values }) - 1]
    if (response instanceof Error) throw response
    return { rows: response }
  }
  return { sent, table: new PostgresRows(query, entityStatements('entities'), 'carts') }
}

const change = (action: Change['action'], key: string, expected = 'old'): Change => {
  return { action, key, expected, row: { etag: 'new', data: 'data' } }
}
const applied = (...keys: string[]) => keys.map((key) => ({ key }))
const compared = (...outcomes: string[]) => outcomes.map((outcome) => ({ layout: LAYOUT, outcome }))
const BARRIER = /synchronous_standby_names/

t.test('a statement contains only the parts that its batch needs', async (t) => {
  const { table, sent } = scripted(applied('a'), applied('a', 'b', 'c', 'd', 'e'), compared('done'))
  t.same(await table.commit([change('write', 'a')]), [true])
  t.notMatch(sent[0].text, /unnest|delete|do nothing|^with/)
  t.same(sent[0].values, ['carts', 'a', 'old', 'new', 'data', null])

  const mixed = [change('compare', 'a'), change('delete', 'b'), change('delete', 'c')]
  mixed.push(change('write', 'd'), change('write', 'e', ''))
  t.same(await table.commit(mixed), Array(5).fill(true))
  t.same(sent[1].values.slice(-4), [['b', 'c'], ['old', 'old'], 'a', 'old'])

  t.same(await table.commit([change('compare', 'a')]), [true])
  t.notMatch(sent[2].text, /insert|update|delete/)
})

t.test('a second statement separates conflicts from locked rows', async (t) => {
  const { table, sent } = scripted(applied('b'), compared('conflict', 'done'))
  const changes = ['a', 'b', 'c'].map((key) => change('write', key))
  t.same(await table.commit(changes), [false, true, RETRY])
  t.same(sent[1].values[1], ['a', 'c'])
})

t.test('a failure of the second statement leaves the committed changes alone', async (t) => {
  const { table } = scripted(applied('a'), Object.assign(new Error('bad page'), { code: 'XX001' }))
  t.same(await table.commit([change('write', 'a'), change('write', 'b')]), [true, RETRY])
})

t.test('a loaded row is confirmed only by a write or by a barrier', async (t) => {
  const loaded = [{ layout: LAYOUT, etag: null }]
  const [done, retried] = [compared('done'), compared('done', 'done')]
  const { table, sent } = scripted(loaded, applied('a'), retried, done, loaded, applied('b'), done)
  await table.load(['a'])
  t.same(await table.commit([change('compare', 'a'), change('write', 'b')]), [true, RETRY])
  await table.commit([change('compare', 'a')])
  await table.load(['a'])
  await table.commit([change('write', 'b')])
  await table.commit([change('compare', 'a')])
  const barriers = sent.flatMap(({ text }, at) => (BARRIER.test(text) ? [at] : []))
  t.same(barriers, [2])
})

t.test('a barrier without a layout row restores the row, and confirms nothing', async (t) => {
  const { table, sent } = scripted(compared('retry'), [])
  t.same(await table.commit([change('delete', 'a', '')]), [RETRY])
  t.match(sent, [{ text: BARRIER }, { text: /^insert.*'layout'/ }])
})
