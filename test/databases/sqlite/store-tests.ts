import { randomUUID } from 'node:crypto'
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { createRequire, syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t, { type Test } from 'tap'
import type { EntityRow, EntityStore, EntityTable } from '../../../lib/entities/index.js'
import { sqliteStore, type SqliteDatabase } from '../../../lib/databases/sqlite/index.js'
import { posix } from '../../support/systems.js'
import { checkKeyFilter } from '../../entities/stores/key-filter.js'

// sqlite.real.test.ts runs this file on a Node.js that has `node:sqlite`.

const require = createRequire(import.meta.url)
const { DatabaseSync } = require('node:sqlite')

const open = (store: EntityStore, type = 'carts'): EntityTable => store.open({ type } as never)
const row = (data = 'data'): EntityRow => ({ etag: randomUUID(), data })
const numbered = (count: number): string[] => Array.from({ length: count }, (_, at) => `k${at}`)
const fileIn = (t: Test): string => join(t.testdir(), 'data.db')

function connect(t: Test, file: string, options: object = {}): any {
  const database = new DatabaseSync(file, options)
  t.teardown(() => database.close())
  return database
}

/** Collects the statements that the store passes to `exec` from now on. */
function watch(database: SqliteDatabase): string[] {
  const statements: string[] = []
  const exec = database.exec.bind(database)
  database.exec = (sql) => (statements.push(sql), exec(sql))
  return statements
}

/** Opens two types as one member does, and collects the messages of that member's faults. */
function openWithFaults(store: EntityStore): [EntityTable, string[]] {
  const faults: string[] = []
  const peers = { fault: ({ code, message }: any) => faults.push(`${code}: ${message}`) }
  const [table] = ['carts', 'users'].map((type) => store.open({ type, ring: { peers } } as never))
  return [table, faults]
}

t.test('a listing of keys omits the rows that lack a text', (t) => {
  return checkKeyFilter(t, open(sqliteStore(connect(t, fileIn(t)))))
})

t.test('a new database is private, and an existing one keeps its mode', posix, async (t) => {
  const umask = process.umask(0o022)
  t.teardown(() => void process.umask(umask))
  const dir = t.testdir()
  const [named, passed, old, shared] = ['a', 'b', 'c', 'd'].map((name) => join(dir, `${name}.db`))
  const modesOf = (file: string): number[] =>
    ['', '-wal', '-shm'].map((end) => statSync(file + end).mode & 0o777)
  connect(t, old).exec('create table own (id)')
  writeFileSync(shared, '')
  chmodSync(shared, 0o660)
  for (const [file, database, mode] of [
    [named, named, 0o600],
    [passed, connect(t, passed), 0o600],
    [old, old, 0o644],
    [shared, shared, 0o660],
  ]) {
    await open(sqliteStore(database)).commit('ann', undefined, row())
    t.same(modesOf(file), [mode, mode, mode], file)
  }
})

t.test('invalid arguments are rejected immediately', async (t) => {
  const withCallbacks = { exec() {}, prepare: () => ({ all: () => ({}) }) }
  for (const database of [
    '',
    undefined,
    null,
    7,
    { file: 'data.db' },
    { exec() {} },
    withCallbacks,
  ]) {
    t.throws(() => sqliteStore(database as never), { code: 'BAD_OPTION', message: /^database: / })
  }
  for (const options of [
    { table: 'a"b' },
    { table: 'a.b' },
    { table: ['a'] },
    { timeoutMs: 0 },
    { tabel: 'a' },
  ]) {
    t.throws(() => sqliteStore(':memory:', options as never), { code: 'BAD_OPTION' })
  }
})

t.test('a database that cannot be used is reported immediately', async (t) => {
  const file = fileIn(t)
  const fails = (database: string | SqliteDatabase, message: RegExp): void => {
    t.throws(() => sqliteStore(database), { code: 'BAD_STORE', message })
  }
  fails(join(file, 'missing.db'), /missing\.db.*check that its folder exists/)
  new DatabaseSync(file).exec('create table other (a)')
  fails(connect(t, file, { readOnly: true }), /readonly database.*writable/)
  fails(new DatabaseSync(file, { open: false }), /not open/)
  writeFileSync(`${file}.txt`, 'This file contains text, and is no database.')
  fails(`${file}.txt`, /not a database/)
})

t.test('a temporary database is rejected, but a database in memory is not', async (t) => {
  for (const Database of [DatabaseSync, require('better-sqlite3')]) {
    for (const mode of ['delete', 'memory', 'off']) {
      const [temporary, inMemory] = ['', ':memory:'].map((name) => new Database(name))
      for (const one of [temporary, inMemory]) one.exec(`pragma journal_mode = ${mode}`)
      t.throws(() => sqliteStore(temporary), { code: 'BAD_OPTION', message: /without a file name/ })
      t.ok(await open(sqliteStore(inMemory)).commit('a', undefined, row()))
    }
  }
})

t.test('a copy of a database in memory is not mistaken for a temporary one', async (t) => {
  const [original, copy] = [new DatabaseSync(':memory:'), new DatabaseSync(':memory:')]
  await open(sqliteStore(original)).commit('a', undefined, row())
  copy.deserialize(original.serialize())
  for (const one of [copy, new (require('better-sqlite3'))(Buffer.from(original.serialize()))])
    t.ok(await open(sqliteStore(one)).load('a'))
})

t.test('a runtime without node:sqlite can use an open database', async (t) => {
  const { getBuiltinModule } = process
  t.teardown(() => Object.assign(process, { getBuiltinModule }))
  for (const replacement of [undefined, () => undefined]) {
    Object.assign(process, { getBuiltinModule: replacement })
    t.throws(() => sqliteStore('unused.db'), { code: 'BAD_OPTION', message: /lacks node:sqlite/ })
  }
  const table = open(sqliteStore(new (require('better-sqlite3'))(':memory:')))
  t.ok(await table.commit('a', undefined, row()))
})

t.test('a file is closed with its last type, and is opened again for the next', async (t) => {
  const [folder, cwd] = [t.testdir(), process.cwd()]
  process.chdir(folder)
  const store = sqliteStore('data.db')
  process.chdir(cwd)
  const [carts, users, stored] = [open(store), open(store, 'users'), row()]
  await users.close?.()
  t.ok(await carts.commit('a', undefined, stored))
  await carts.close?.()
  t.same(readdirSync(folder), ['data.db'], 'the log has been merged into the file')
  await t.rejects(carts.keys({ limit: 1 }), { code: 'BAD_STORE' })
  const reopened = open(store)
  t.same(await reopened.load('a'), stored)
  await reopened.close?.()
})

t.test('an open database and a database in memory outlive their types', async (t) => {
  for (const database of [connect(t, fileIn(t)), ':memory:']) {
    const [store, stored] = [sqliteStore(database), row()]
    const table = open(store)
    await table.commit('a', undefined, stored)
    await table.close?.()
    t.same(await open(store).load('a'), stored)
  }
  t.notOk(existsSync(':memory:'))
})

t.test('tables do not share rows, and the description names only the table', async (t) => {
  const database = connect(t, fileIn(t))
  const stores = [sqliteStore(database), sqliteStore(database, { table: 'order' })]
  for (const store of stores) t.ok(await open(store).commit('a', undefined, row()))
  t.same(
    stores.map(({ description }) => description),
    ['the SQLite table gyre_entities', 'the SQLite table order'],
  )
})

t.test('concurrent commits of all types share one transaction', async (t) => {
  const database = connect(t, fileIn(t))
  const store = sqliteStore(database)
  const statements = watch(database)
  const commits = [open(store), open(store, 'users')].flatMap((table) => {
    // A new table sends two batches of at most 64 rows.
    return numbered(128).map((key) => table.commit(key, undefined, row()))
  })
  t.notOk((await Promise.all(commits)).includes(false))
  t.same(statements, ['begin immediate', 'commit'])
})

t.test('commits to one key take effect in order', async (t) => {
  const table = open(sqliteStore(':memory:'))
  const [first, second] = [row(), { ...row(), etag: '\ufeff', wakeAt: 5 }]
  const results = await Promise.all([
    table.commit('a', undefined, first),
    table.commit('a', undefined, row()),
    table.commit('a', first.etag),
    table.commit('a', first.etag, null),
    table.commit('a', undefined, second),
  ])
  t.same(results, [true, false, true, true, true])
  t.strictSame(await Promise.all([table.load('a'), table.load('b')]), [second, undefined])
})

t.test('large rows are loaded in several transactions', async (t) => {
  const database = connect(t, ':memory:')
  const table = open(sqliteStore(database))
  const rows = numbered(3).map((key) => row(key.repeat(2 ** 20)))
  await Promise.all(rows.map((one, at) => table.commit(`k${at}`, undefined, one)))
  const statements = watch(database)
  const loaded = await Promise.all(numbered(3).map((key) => table.load(key)))
  t.ok(loaded.every((one, at) => one?.data === rows[at].data))
  t.same(statements, ['begin deferred', 'commit', 'begin deferred', 'commit'])
})

t.test('the log is checkpointed under the write lock, and stays small', async (t) => {
  const file = fileIn(t)
  const database = connect(t, file)
  const table = open(sqliteStore(database))
  const prepare = database.prepare.bind(database)
  const statements: string[] = []
  database.prepare = (sql: string) => (statements.push(sql), prepare(sql))
  for (const key of numbered(10)) await table.commit(key, undefined, row('x'.repeat(2 ** 20)))
  t.equal(statements.filter((sql) => sql === 'pragma wal_checkpoint(full)').length, 2)
  t.equal(statSync(`${file}-wal`).size, 4 * 2 ** 20)
  database.prepare = () => prepare('a failing statement')
  t.ok(
    await table.commit('a', undefined, row('x'.repeat(2 ** 22))),
    'a failed checkpoint is harmless',
  )
})

t.test('a log that a reader keeps from shrinking is reported', async (t) => {
  const file = fileIn(t)
  const [database, reader] = [connect(t, file), connect(t, file)]
  const [table, faults] = openWithFaults(sqliteStore(database, { timeoutMs: 60_000 }))
  database.exec('pragma synchronous = off')
  const write = (mib: number) => table.commit(randomUUID(), undefined, row('x'.repeat(mib << 20)))
  for (const reports of [0, 1]) {
    reader.exec('begin; select count(*) from gyre_entities')
    await write(31)
    t.equal(faults.length, reports)
    for (const mib of [1, 1]) await write(mib)
    reader.exec('commit')
    for (const mib of [0, 0]) await write(mib)
    t.equal(statSync(`${file}-wal`).size, 4 * 2 ** 20)
    t.equal(faults.length, reports + 1, 'each reader is reported once')
    t.match(faults[reports], /^BAD_STORE: .*data\.db-wal" has grown to 32 MiB.*transaction open/)
  }
})

for (const suffix of ['', '-wal', '-shm']) {
  for (const loss of ['deleted', 'replaced']) {
    t.test(`nothing is acknowledged once data.db${suffix} was ${loss}`, async (t) => {
      const file = fileIn(t)
      const database = connect(t, file)
      const [[table, faults], stored] = [openWithFaults(sqliteStore(database)), row()]
      await table.commit('a', undefined, stored)
      const exec = database.exec.bind(database)
      database.exec = (sql: string) => {
        if (sql === 'commit') rmSync(file + suffix)
        if (sql === 'commit' && loss === 'replaced') writeFileSync(file + suffix, '')
        exec(sql)
      }
      const error = { code: 'BAD_STORE', message: new RegExp(`data.db${suffix}" was ${loss}`) }
      await t.rejects(table.commit('b', undefined, row()), error, 'the commit in flight fails')
      const statements = watch(database)
      await t.rejects(table.commit('c', undefined, row()), error)
      await t.rejects(table.commit('a', stored.etag), error)
      await t.rejects(table.load('a'), error)
      t.same(statements, [], 'the outdated files are no longer used')
      t.equal(faults.length, 1)
    })
  }
}

t.test('the store saves the commits of a deleted log, and leaves the next log alone', async (t) => {
  const file = fileIn(t)
  const [table, stored] = [open(sqliteStore(file)), row()]
  await table.commit('a', undefined, stored)
  for (const suffix of ['-wal', '-shm']) rmSync(file + suffix)
  await t.rejects(table.commit('a', stored.etag, row()), { code: 'BAD_STORE' })
  const next = open(sqliteStore(connect(t, file)))
  t.same(await next.load('a'), stored)
  await table.close?.()
  t.ok(await next.commit('a', stored.etag, row()))
})

t.test('a link, or a path that cannot be examined, is not a lost file', async (t) => {
  const folder = join(t.testdir(), 'data')
  mkdirSync(folder)
  symlinkSync(join(folder, 'data.db'), `${folder}.link`)
  const table = open(sqliteStore(connect(t, `${folder}.link`)))
  t.ok(await table.commit('a', undefined, row()))
  renameSync(folder, `${folder}.old`)
  symlinkSync(folder, folder)
  t.ok(await table.commit('b', undefined, row()))
  rmSync(folder)
  writeFileSync(folder, '')
  await t.rejects(table.commit('c', undefined, row()), { message: /was deleted/ })
})

t.test('a store that starts without space serves reads, or else waits for space', async (t) => {
  const fs = require('node:fs')
  const { fsyncSync } = fs
  const flushed: number[] = []
  fs.fsyncSync = (descriptor: number) => flushed.push(fs.fstatSync(descriptor).ino)
  syncBuiltinESMExports()
  t.teardown(() => {
    fs.fsyncSync = fsyncSync
    syncBuiltinESMExports()
  })
  const path = fileIn(t)
  for (const file of [path, ':memory:']) {
    const [database, stored] = [connect(t, file), row()]
    database.exec('pragma max_page_count = 1')
    const table = open(sqliteStore(database))
    await t.rejects(table.load('a'), { code: 'BAD_STORE', message: /disk is full/ })
    database.exec('pragma max_page_count = 100')
    t.ok(await table.commit('a', undefined, stored))
    database.exec(`create table filler (a); create trigger fill after update on gyre_entities
      begin insert into filler values (zeroblob(1000000)); end`)
    t.same(await open(sqliteStore(database)).load('a'), stored)
  }
  t.same(flushed, [statSync(`${path}-wal`).ino], 'the log is flushed although nothing is written')
})

t.test('no query scans the table or sorts its rows', async (t) => {
  const database = connect(t, ':memory:')
  const prepare = database.prepare.bind(database)
  const queries: string[] = []
  database.prepare = (sql: string) => (queries.push(sql), prepare(sql))
  sqliteStore(database)
  const plans = queries.flatMap((sql) => prepare(`explain query plan ${sql}`).all())
  const steps = plans.map(({ detail }) => detail)
  t.equal(steps.length, 7)
  for (const step of steps) t.match(step, /^SEARCH .* INDEX .*\(type=\? AND /)
})

t.test('a commit that waits too long for the lock is never applied', async (t) => {
  const file = fileIn(t)
  const other = connect(t, file)
  other.exec('begin exclusive')
  const table = open(sqliteStore(connect(t, file), { timeoutMs: 300 }))
  const failure = await table.commit('late', undefined, row()).catch((error) => error)
  t.has(failure, { code: 'DEADLINE' })
  // On an overloaded machine, the batch can time out just before the wait for the lock does.
  t.match(failure.message, /another connection holds the lock|did not respond/)
  await sleep(30)
  other.exec('commit')
  t.ok(await table.commit('next', undefined, row()))
  t.same(await table.keys({ limit: 9 }), { keys: ['next'] })
})

t.test('a new connection writes before it reads, which flushes a recovered log', async (t) => {
  const file = fileIn(t)
  const [observer, database] = [connect(t, file), connect(t, file)]
  sqliteStore(database)
  const version = (): number => observer.prepare('pragma data_version').get().data_version
  const before = version()
  sqliteStore(database)
  t.not(version(), before)
})

t.test('a rejected row fails only its own commit', async (t) => {
  const database = connect(t, ':memory:')
  const store = sqliteStore(database)
  database.exec(`create trigger reject before insert on gyre_entities when new.data = 'k1'
    begin select raise(rollback, 'no'); end`)
  const [carts, users] = [open(store), open(store, 'users')]
  const other = users.commit('a', undefined, row())
  const commits = numbered(3).map((key) => carts.commit(key, undefined, row(key)))
  const rejected = { reason: { code: 'BAD_STORE', isPermanent: true } }
  t.match(await Promise.allSettled([other, ...commits]), [
    { value: true },
    { value: true },
    rejected,
    { value: true },
  ])
})

t.test('a full disk fails commits temporarily, and does not affect reads', async (t) => {
  const database = connect(t, fileIn(t))
  const [table, stored] = [open(sqliteStore(database)), row()]
  await table.commit('a', undefined, stored)
  database.exec('pragma max_page_count = 1')
  const large = row('x'.repeat(100_000))
  const failure = await table.commit('a', stored.etag, large).catch((error) => error)
  t.match(failure, { code: 'BAD_STORE', message: /disk is full.*free space/ })
  t.notOk(failure.isPermanent)
  t.same(await table.load('a'), stored)
  database.exec('pragma max_page_count = 1000')
  t.ok(await table.commit('a', stored.etag, large))
})

t.test('a transaction that fails to commit acknowledges nothing', async (t) => {
  const database = connect(t, ':memory:')
  const store = sqliteStore(database)
  const tables = [open(store), open(store, 'users')]
  const exec = database.exec.bind(database)
  database.exec = (sql: string) => exec(sql === 'commit' ? 'a failing statement' : sql)
  const commits = tables.map((table) => table.commit('a', undefined, row()))
  await Promise.all(commits.map((commit) => t.rejects(commit, { code: 'BAD_STORE' })))
  database.exec = exec
  t.same(await Promise.all(tables.map((table) => table.load('a'))), [undefined, undefined])
})

t.test("the store neither joins nor rolls back the application's transaction", async (t) => {
  const database = connect(t, ':memory:')
  const table = open(sqliteStore(database))
  database.exec('begin; create table own (a)')
  const error = { code: 'BAD_STORE', message: /no other code uses/ }
  await t.rejects(table.commit('a', undefined, row()), error)
  t.doesNotThrow(() => database.exec('commit; select a from own'))
  t.equal(await table.load('a'), undefined)
})

t.test('layout 1 still opens, and a newer layout is rejected', async (t) => {
  const database = connect(t, fileIn(t))
  // Never change these statements. They reproduce what the first release with this store wrote.
  database.exec(String.raw`
    create table recorded (type text not null, key text not null, etag text not null, wake_at real,
      data text not null, primary key (type, key));
    create index "recorded$due" on recorded (type, wake_at, key) where wake_at is not null;
    insert into recorded values
      ('', 'layout', 'e0', null, '1'),
      ('carts', 'ann', 'e1', 1800000000000, '{"n":1}'),
      ('carts', '"nul\u0000"', 'e2', null, '"\"text\""'),
      ('carts', '"' || char(65279) || '"', 'e3', 0, '""')`)
  const table = open(sqliteStore(database, { table: 'recorded' }))
  t.strictSame(await Promise.all(['ann', 'nul\0', '\ufeff'].map((key) => table.load(key))), [
    { etag: 'e1', data: '{"n":1}', wakeAt: 1_800_000_000_000 },
    { etag: 'e2', data: '"text"' },
    { etag: 'e3', data: '', wakeAt: 0 },
  ])
  const keys = await table.keys({ limit: 2 })
  t.same(keys.keys, ['nul\0', '\ufeff'])
  t.same(await table.keys({ limit: 2, cursor: keys.cursor }), { keys: ['ann'] })
  const due = await table.due(1_800_000_000_000, { limit: 1 })
  t.same(due.keys, ['\ufeff'])
  t.same(await table.due(1_800_000_000_000, { limit: 2, cursor: due.cursor }), { keys: ['ann'] })

  database.exec("update recorded set data = '2' where type = ''")
  const contents = (): unknown => database.prepare('select * from recorded').all()
  const before = contents()
  const error = { code: 'BAD_STORE', message: /layout is version 2.*upgrade gyre/ }
  await t.rejects(table.load('ann'), error)
  await t.rejects(table.commit('ann', 'e1', null), error)
  await t.rejects(table.due(0, { limit: 1 }), error)
  t.throws(() => sqliteStore(database, { table: 'recorded' }), error)
  t.same(contents(), before, 'nothing was changed')
  database.exec('drop index "recorded$due"; alter table recorded drop column wake_at')
  t.throws(() => sqliteStore(database, { table: 'recorded' }), error)
})
