import { EventEmitter } from 'node:events'
import t from 'tap'
import { postgresStore } from '../../../../lib/databases/postgres/index.js'
import { builtInOf } from '../../../../lib/entities/stores/built-in-store.js'

// These tests use a fake pool. test/entities/stores/wake-band.real.test.ts runs the statement.

/** Each request of a listing finds one row, whose key is the request's type. */
function fakeStore(form = 'plain') {
  const listings: any[][] = []
  const query = async (text: string, values: any[]) => {
    if (!text.includes('wake_at <=')) return { rows: [] }
    listings.push(values)
    const rows = [values[0], ...values[1]].map((key, at) => {
      return { layout: '1', form, request: at + 1, key, long_key: null, wake_at: 50 }
    })
    return { rows }
  }
  const connect = async () => Object.assign(new EventEmitter(), { query, release() {} })
  const pool = Object.assign(new EventEmitter(), { totalCount: 0, options: { max: 9 }, connect })
  return { listings, store: postgresStore({ pool }) }
}

const contextOf = (type: string) => ({ type, cluster: { log() {} } }) as never

t.test('the polls of a pool share a statement, and old wake times have another', async (t) => {
  const { store, listings } = fakeStore()
  const [a, b, c] = [...'abc'].map((type) => builtInOf(store)!.open(contextOf(type), {}))
  const page = { limit: 9, from: 40 }
  const pages = await Promise.all([a.due(60, page), b.due(60, page), c.due(60, { limit: 9 })])
  t.same(pages, [{ keys: ['a'] }, { keys: ['b'] }, { keys: ['c'] }])
  t.same(
    listings.map((values) => values.slice(0, 2)),
    [
      ['a', ['b']],
      ['c', []],
    ],
  )
})

t.test('the tables of a wrapper share nothing', async (t) => {
  const { store, listings } = fakeStore()
  await Promise.all([...'ab'].map((type) => store.open(contextOf(type)).due(60, { limit: 9 })))
  t.equal(listings.length, 2)
  const tokens = contextOf('gyre:tokens')
  t.not(store.open(tokens), store.open(tokens))
  t.equal(builtInOf(store)!.open(tokens, {}), builtInOf(store)!.open(tokens, {}))
})

t.test('a later page starts after the last row', async (t) => {
  const { store, listings } = fakeStore()
  const table = store.open(contextOf('a'))
  await table.due(60, { limit: 1, cursor: (await table.due(60, { limit: 1 })).cursor })
  const [after, from] = [2, 6].map((at) => listings.map((values) => values[at][0]))
  t.same({ after, from }, { after: ['', 'a'], from: ['-Infinity', '50'] })
})

t.test('a listing reveals its types until the table proves to have no partitions', async (t) => {
  for (const [form, expected] of Object.entries({
    plain: [true, false],
    revealing: [true, true],
  })) {
    const reveals: boolean[] = []
    const query = async (text: string) => {
      if (text.includes('wake_at <=')) reveals.push(text.includes('type = any('))
      return { rows: [{ layout: '1', form }] }
    }
    const store = postgresStore({ query })
    for (const type of 'ab') await store.open(contextOf(type)).due(60, { limit: 1 })
    t.same(reveals, expected)
  }
})

t.test('listings read the catalogue only until the partition key is known', async (t) => {
  for (const form of ['plain', 'revealing']) {
    const forms = ['partitioned', form]
    const texts: string[] = []
    const query = async (text: string) => {
      if (!text.includes('wake_at <=')) return { rows: [] }
      texts.push(text)
      return { rows: [{ layout: '1', form: forms.shift() }] }
    }
    const table = postgresStore({ query }).open(contextOf('a'))
    for (let poll = 0; poll < 4; poll++) await table.due(60, { limit: 1 })
    const pollsWith = (part: string) => texts.flatMap((text, at) => (text.includes(part) ? at : []))
    t.same(pollsWith('pg_class'), [0, 1])
    t.same(pollsWith('pg_get_partkeydef'), [1])
    t.same(pollsWith('type = any('), form === 'plain' ? [0, 1] : [0, 1, 2, 3])
  }
})

/** Returns a table on a server that rejects each listing that contains `server.denied`. */
function restrictedTable(denied: string) {
  const server = { denied, texts: [] as string[] }
  const query = async (text: string) => {
    if (!text.includes('wake_at <=')) return { rows: [] }
    server.texts.push(text)
    if (text.includes(server.denied)) throw Object.assign(new Error('denied'), { code: '42501' })
    const form = text.includes('relkind') ? 'partitioned' : undefined
    return { rows: [{ layout: '1', form, request: 1, key: 'due' }] }
  }
  const table = postgresStore({ query }).open(contextOf('a'))
  return { server, poll: () => table.due(60, { limit: 9 }) }
}

t.test('every listing succeeds for a role that cannot read the catalogue', async (t) => {
  for (const denied of ['pg_class', 'pg_inherits']) {
    const { server, poll } = restrictedTable(denied)
    for (let count = 0; count < 4; count++) t.same(await poll(), { keys: ['due'] })
    t.equal(server.texts.filter((text) => text.includes(denied)).length, 1)
  }
})

t.test('a table that is denied for a while keeps the form for partitions', async (t) => {
  const { server, poll } = restrictedTable('wake_at')
  await t.rejects(poll())
  server.denied = 'no statement'
  await poll()
  t.match(server.texts.at(-1), 'type = any(')
})

t.test('only a partitioned table splits a listing of many types', async (t) => {
  const types = Array.from({ length: 100 }, (_, at) => `type-${at}`)
  for (const [form, statements] of Object.entries({ plain: 1, revealing: 2 })) {
    const { store, listings } = fakeStore(form)
    const tables = types.map((type) => builtInOf(store)!.open(contextOf(type), {}))
    const poll = () => Promise.all(tables.map((table) => table.due(60, { limit: 9, from: 40 })))
    await poll()
    listings.length = 0
    t.same(
      (await poll()).flatMap(({ keys }) => keys),
      types,
    )
    t.equal(listings.length, statements)
  }
})
