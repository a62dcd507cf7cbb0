import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join as pathTo } from 'node:path'
import pg from 'pg'
import t, { type Test } from 'tap'
import { exportEntities, importEntities } from '../../../lib/entities/index.js'
import { observe } from '../../../lib/observe/index.js'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import { run } from '../../../lib/cli/dispatch.js'
import type { Cluster } from '../../../lib/index.js'
import { SharedStore, register } from '../../support/accounts.js'
import { FakeTerminal } from '../../cli/terminal.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'
import { cluster } from '../../support/real-cluster.js'
import { until } from '../../support/until.js'
import { NoteStore, numbers, openNotes } from '../logs/notebooks.js'

const FIXTURE = 'test/fixtures/entity-backup-1.jsonl'
const TOKEN = 'a token of sixteen characters'

/** Starts an admin server, and returns a function that runs `gyre entities` against it. */
async function commandFor(t: Test, member: Cluster, folder: string) {
  const tokenFile = pathTo(folder, 'token')
  writeFileSync(tokenFile, TOKEN, { mode: 0o600 })
  const server = observe(member, { tokenFile })
  t.teardown(() => server.close())
  const url = await server.listen()
  const gyre = async (args: readonly string[], token = ['--token-file', tokenFile]) => {
    const terminal = new FakeTerminal()
    const code = await run(['entities', ...args, '--member', url, ...token], terminal)
    return [code, ...terminal.lines, ...terminal.errors].join(' ')
  }
  return { gyre, url }
}

t.test('the commands export and import, and change nothing after a mistake', async (t) => {
  const folder = t.testdir()
  const [members, store] = [await cluster(t, 2), new SharedStore()]
  const { carts } = await register(members, ['carts'], { store })
  const { gyre, url } = await commandFor(t, members[0], folder)
  const file = pathTo(folder, 'carts.jsonl')
  await carts.get('ann').add('coffee')

  const cut = pathTo(folder, 'cut.jsonl')
  const foreign = pathTo(folder, 'stock.jsonl')
  const newer = pathTo(folder, 'newer.jsonl')
  const editable = readFileSync(FIXTURE, 'utf8').replace(/,"sha256":"\w+"/, '')
  writeFileSync(cut, editable.slice(0, -10))
  writeFileSync(foreign, editable.replace('"carts"', '"stock"'))
  writeFileSync(newer, editable.replace('"stateVersion":1', '"stateVersion":2'))
  const mistakes: readonly (readonly [readonly string[], RegExp])[] = [
    [['import', FIXTURE, cut], /^1 .*cut.jsonl, because line 4 is damaged.*BACKUP_INVALID/],
    [['import', FIXTURE, foreign], /^64 .*has not registered the entity type "stock"/],
    [['import', newer], /^1 .*has version 2, but "carts" is registered with version 1/],
    [['import', file], /^64 .*cannot read .*no such file/],
    [['import', folder], /^64 .*cannot read .*directory/],
    [['export', 'stock', file], /^64 .*its types are: "carts"/],
    [['export', 'carts', cut], /^64 .*already exists/],
    [['export', 'carts', pathTo(file, 'file')], /^64 .*cannot write/],
    [['export', 'carts', ''], /^64 .*expected the path of a file/],
    [['export', 'carts'], /^64 .*expected export TYPE FILE/],
    [['import'], /^64 .*expected import FILE/],
  ]
  for (const [args, output] of mistakes) t.match(await gyre(args), output)
  t.match(await gyre(['export', 'carts', file], []), /^64 .*admin token is missing/)
  t.match(await gyre(['import', FIXTURE], []), /^64 .*admin token is missing/)
  const post = { method: 'POST', body: '{', headers: { authorization: `Bearer ${TOKEN}` } }
  t.equal((await fetch(`${url}actions/entities-write?of=carts`, post)).status, 400)
  t.same([...store.rows('carts').keys()], ['ann'])
  t.same(readdirSync(folder).toSorted(), ['cut.jsonl', 'newer.jsonl', 'stock.jsonl', 'token'])

  t.equal(await gyre(['export', 'carts', file]), `0 exported 1 entity of "carts" to ${file}`)
  if (process.platform !== 'win32') t.equal(statSync(file).mode & 0o777, 0o600)
  t.match(
    await gyre(['import', FIXTURE]),
    /^1 imported 1 entity of "carts"; skipped 1 .*--overwrite/,
  )
  t.same(await carts.get('ann').list(), ['coffee'])
  await until(async () => (await carts.get('zoë\n🛒').list()).includes('reminded'))
  t.equal(await gyre(['import', FIXTURE, '--overwrite']), '0 imported 2 entities of "carts"')
  t.same(await carts.get('ann').list(), ['tea'], 'an active entity is reloaded')
  const json = await gyre(['export', 'carts', file, '--overwrite', '--json'])
  t.equal(json, '0 {"type":"carts","exported":2}')
})

t.test('an export that cannot read every slot fails and keeps the earlier file', async (t) => {
  const folder = t.testdir({ 'carts.jsonl': 'yesterday' })
  const file = pathTo(folder, 'carts.jsonl')
  const [members, store] = [await cluster(t, 2), new SharedStore()]
  await register(members, ['carts'], { store })
  const [first] = members
  store.before = (_operation, member) => {
    if (member === 'm1') throw new Error('the store is down')
  }
  const failed = { code: 'BACKUP_FAILED', message: /was not written: member "m1" .*store is down/ }
  await t.rejects(exportEntities(first, 'carts', file, { overwrite: true }), failed)
  store.before = () => {}
  const signal = AbortSignal.abort()
  await t.rejects(exportEntities(first, 'carts', file, { overwrite: true, signal }), /aborted/)
  t.same([readdirSync(folder), readFileSync(file, 'utf8')], [['carts.jsonl'], 'yesterday'])
  await t.rejects(
    importEntities(first, FIXTURE, { signal }),
    /is incomplete, and must be run again/,
  )
  await t.rejects(
    importEntities(first, FIXTURE, { overwrite: 'no' as never }),
    /overwrite: expected/,
  )
  await t.rejects(importEntities(first, []), { code: 'BAD_OPTION' })
  const terminal = new FakeTerminal()
  t.equal(await run(['entities', 'import', FIXTURE, '--member', '127.0.0.1:1'], terminal), 1)
  t.match(terminal.errors, [/could not start: cannot reach an admin server/])
})

t.test('no message is delivered before its receiver has been imported', async (t) => {
  const folder = t.testdir()
  const [members, store] = [await cluster(t, 2), new SharedStore()]
  const files = ['carts', 'stock'].map((type) => pathTo(folder, type))
  const old = await register(members, ['carts', 'stock'], { store })
  await old.stock.get('tea').add('saved')
  // These rows fill several batches, both by their number and by their size.
  await Promise.all(
    Array.from({ length: 300 }, (_, i) => old.stock.get(`${i}`).add(i < 3 ? 'x'.repeat(3e5) : '')),
  )
  await exportEntities(members[0], 'stock', files[1])
  // Without the receiver's type, the next message stays in the sender's outbox.
  for (const member of members) member.on('fault', () => {})
  await old.stock.close()
  await until(() => members[0].ring('stock').owned.length === 16)
  await members[0].ring('stock').leave()
  await old.carts.get('ann').give('stock', 'tea', 'sent')
  t.same(await exportEntities(members[0], 'carts', files[0]), { exported: 1 })

  const [next, empty] = [await cluster(t, 2), new SharedStore()]
  const { stock } = await register(next, ['carts', 'stock'], { store: empty })
  const early: unknown[] = []
  empty.before = (operation, _member, type) => {
    if (operation !== 'commit' || type !== 'stock' || empty.rows('stock').size === 301) return
    early.push(empty.rows('carts').get('ann')?.wakeAt)
  }
  t.same(await importEntities(next[0], files), [
    { type: 'carts', imported: 1, skipped: 0 },
    { type: 'stock', imported: 301, skipped: 0 },
  ])
  t.same(new Set(early), new Set([undefined]), 'the sender is not due during the import')
  await until(async () => (await stock.get('tea').list()).length === 2)
  t.same(await stock.get('tea').list(), ['saved', 'sent'])
})

t.test('entities move from memory to PostgreSQL', { skip: noPostgres }, async (t) => {
  const folder = t.testdir()
  const file = pathTo(folder, 'carts.jsonl')
  const keys = [...Array.from({ length: 1_200 }, (_, i) => `${i}`), `o'neil "🛒";--\\`]
  const inMemory = await cluster(t, 3)
  const old = await register(inMemory, ['carts'], {})
  await Promise.all(keys.map((key) => old.carts.get(key).add(`${key}\0`)))
  const remindAt = Date.now() + 3_600_000
  await old.carts.get('0').remind(remindAt)
  const exporter = await commandFor(t, inMemory[0], folder)
  t.match(await exporter.gyre(['export', 'carts', file]), /^0 exported 1201 entities/)
  await Promise.all(inMemory.map((member) => member.close()))

  const server = await startPostgres()
  const pool = new pg.Pool({ connectionString: server.url })
  const members = await cluster(t, 2)
  try {
    const store = postgresStore({ query: (text, values) => pool.query(text, values) })
    await pool.query(store.schema)
    const { carts } = await register(members, ['carts'], { store })
    const { gyre } = await commandFor(t, members[1], folder)
    t.equal(await gyre(['import', file]), '0 imported 1201 entities of "carts"')
    const lists = await Promise.all(keys.map((key) => carts.get(key).list()))
    t.same(
      lists,
      keys.map((key) => [`${key}\0`]),
    )
    t.equal(await carts.get('0').reminder(), remindAt)
    const table = store.open({ type: 'carts', cluster: members[1], ring: carts.ring })
    t.same((await table.due(remindAt, { limit: 10 })).keys, ['0'], 'the alarm is scheduled')
    const again = await exportEntities(members[0], 'carts', file, { overwrite: true })
    t.same(again, { exported: 1_201 })
  } finally {
    await Promise.all(members.map((member) => member.close()))
    await pool.end()
    await server.stop()
  }
})

t.test('the commands transfer the pages of logs', async (t) => {
  const folder = t.testdir()
  const [[source], [target]] = [await cluster(t, 1), await cluster(t, 1)]
  const store = new NoteStore()
  const [from, to] = [openNotes(source, { store }), openNotes(target, { store: new NoteStore() })]
  const file = pathTo(folder, 'notes.jsonl')
  await from.get('a').fill(0, 9)
  await until(() => store.log('a').to === 3)
  t.match(await (await commandFor(t, source, folder)).gyre(['export', 'notes', file]), /^0 /)
  t.match(readFileSync(file, 'utf8'), '"entries"')
  t.match(await (await commandFor(t, target, folder)).gyre(['import', file]), /^0 imported 1 /)
  t.same(await to.get('a').labels(), numbers(0, 9))
})
