// Checks the built store with one driver, and prints the names of the checks that have passed. This
// file is not a tap test, because it must also run on Bun.
//
//     node test/databases/sqlite/conformance.js DRIVER FILE
import { deepStrictEqual, ok, rejects } from 'node:assert'
import { statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { entityStoreTests } from 'gyre/entities'
import { sqliteStore } from 'gyre/sqlite'

const [driver, file] = process.argv.slice(2)

/** Each driver is configured in the way that changes its results most. */
const DRIVERS = {
  'node:sqlite': ({ DatabaseSync }) => {
    return new DatabaseSync(file, { readBigInts: true, returnArrays: true, timeout: 60_000 })
  },
  'better-sqlite3': ({ default: Database }) => {
    return new Database(file, { timeout: 60_000 }).defaultSafeIntegers()
  },
  'bun:sqlite': ({ Database }) => new Database(file, { safeIntegers: true, strict: true }),
}
const module = await import(driver)
const connect = () => DRIVERS[driver](module)
const open = (type, database = connect()) => {
  return sqliteStore(database, { timeoutMs: 60_000 }).open({ type })
}

async function listAll(list) {
  const keys = []
  for (let page = {}, first = true; first || page.cursor !== undefined; first = false) {
    page = await list({ limit: 2, cursor: page.cursor })
    keys.push(...page.keys)
  }
  return keys.sort()
}

const DRIVER_CHECKS = {
  async 'any string can be a type, a key, an etag or data'() {
    const texts = ['', '""', '\0', 'a\0b', '\ud800', '\ud801', '\ufffd', '\udc00\ud800', 'layout']
    texts.push('a', '\ufeff', '\ufeffa', '\ufffea', 'a\ufffe\uffff', '"\ufeffa"', '1', '01', '1.0')
    const store = sqliteStore(connect())
    const checks = texts.map(async (type) => {
      const table = store.open({ type })
      const rows = texts.map((text) => ({ etag: text, data: text + type, wakeAt: 1 }))
      const each = (run) => Promise.all(texts.map(run))
      ok((await each((key, at) => table.commit(key, undefined, rows[at]))).every(Boolean))
      deepStrictEqual(await each((key) => table.load(key)), rows)
      ok((await each((key) => table.commit(key, key))).every(Boolean))
      deepStrictEqual(await listAll((page) => table.keys(page)), texts.toSorted())
      deepStrictEqual(await listAll((page) => table.due(1, page)), texts.toSorted())
    })
    await Promise.all(checks)
  },

  async 'wake times are stored exactly and compared numerically'() {
    const table = open('times')
    const times = [-1e21, -1.5, 0, 0.25, 9, 10, 2 ** 31, 1_800_000_000_000.5, 2 ** 53 + 2, 1e21]
    for (const [at, wakeAt] of times.entries()) {
      await table.commit(`k${at}`, undefined, { etag: 'e', data: '', wakeAt })
    }
    for (const [at, time] of times.entries()) {
      deepStrictEqual((await table.load(`k${at}`)).wakeAt, time)
      deepStrictEqual((await listAll((page) => table.due(time, page))).length, at + 1)
      deepStrictEqual(await listAll((page) => table.due(time, { ...page, from: time })), [`k${at}`])
    }
  },

  async 'commits are durable, whatever the settings of the connection were'() {
    const database = connect()
    database.exec('pragma synchronous = off')
    open('settings', database)
    const setting = (name) => String(Object.values(database.prepare(`pragma ${name}`).all()[0]))
    deepStrictEqual(['journal_mode', 'synchronous', 'fullfsync'].map(setting), ['wal', '3', '1'])
  },

  async "waiting for another connection's lock does not block the event loop"() {
    const [early, other] = [open('locked'), connect()]
    other.exec('begin immediate')
    // Only this thread can release the lock, so a commit that blocked it would fail.
    const tables = [early, open('locked')]
    const commits = tables.map((table, at) =>
      table.commit(`k${at}`, undefined, { etag: 'e', data: '' }),
    )
    deepStrictEqual(await Promise.race([...commits, sleep(30, 'waiting')]), 'waiting')
    deepStrictEqual(await early.load('k0'), undefined)
    ok(await early.commit('other', undefined))
    other.exec('commit')
    deepStrictEqual(await Promise.all(commits), [true, true])
  },

  async 'the write-ahead log stays small'() {
    const table = open('large')
    for (const [key, size] of Object.entries({ large: 2 ** 22, small: 1 })) {
      await table.commit(key, undefined, { etag: 'e', data: 'x'.repeat(size) })
    }
    deepStrictEqual(statSync(`${file}-wal`).size, 2 ** 22)
  },

  async 'a row that a trigger rejects fails only its own commit'() {
    const database = connect()
    const store = sqliteStore(database, { table: 'checked' })
    database.exec(`create trigger reject before insert on checked when new.data in ('a3', 'b0')
      begin select raise(rollback, 'no such data'); end`)
    const commits = ['a', 'b', 'c'].flatMap((type) => {
      const table = store.open({ type })
      return ['0', '1', '2', '3', '4', '5'].map(async (key) => {
        const row = { etag: 'e', data: type + key }
        const isRejected = ['a3', 'b0'].includes(row.data)
        const commit = table.commit(key, undefined, row)
        const error = { code: 'BAD_STORE', isPermanent: true, message: /no such data/ }
        await (isRejected ? rejects(commit, error) : commit.then(ok))
        deepStrictEqual(await table.load(key), isRejected ? undefined : row)
      })
    })
    await Promise.all(commits)
  },
}

const suite = entityStoreTests(() => sqliteStore(connect(), { timeoutMs: 60_000 }), {
  timeoutMs: 600_000,
})
await Promise.all(suite.map(({ name, run }) => run().then(() => console.log(name))))
for (const [name, run] of Object.entries(DRIVER_CHECKS)) {
  await run()
  console.log(name)
}
