import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { parseRecord } from '../../lib/entities/records/record-parser.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'
import { setClock } from './clock.js'
import {
  contentsOf,
  exportBank,
  fillBank,
  importBank,
  inMemory,
  inPostgres,
  inRedis,
  readBank,
  require,
  runOnSqlite,
  type StoreFactory,
  withBank,
} from './entity-programs.js'
import {
  built,
  fixturesOf,
  hasLogs,
  nameOf,
  RELEASES_WITH_ENTITIES,
  PREVIOUS_RELEASE,
} from './releases.js'

// Checks that the current build reads the stored entities that record.ts has recorded from each
// release. If the release is built, also checks that it reads what the current build stores.

setClock('reader')
const today = process.cwd()

async function connectPostgres(t: Test): Promise<any> {
  const server = await startPostgres()
  const pool = new (require('pg').Pool)({ connectionString: server.url })
  t.teardown(() => pool.end().then(() => server.stop()))
  return pool
}

async function connectRedis(t: Test): Promise<any> {
  const server = await startRedis()
  const client = new (require('ioredis').Redis)({ path: server.path })
  t.teardown(() => server.stop())
  t.teardown(() => client.disconnect())
  return client
}

// The tests mostly wait for stored work to become due, so they run at the same time.
t.jobs = 4

for (const commit of RELEASES_WITH_ENTITIES) {
  const name = nameOf(commit)
  const old = commit === PREVIOUS_RELEASE ? built(commit) : undefined
  const change = `an update from ${name}${old === undefined ? '' : ' and a rollback'}`
  const expected = contentsOf(commit)
  const read = (file: string): string => readFileSync(join(fixturesOf(name), file), 'utf8')

  t.test(`the entity records of ${name} keep their meaning`, async (t) => {
    for (const { data, means } of JSON.parse(read('records.json'))) {
      t.hasStrict(parseRecord(data), means)
    }
  })

  const checkRollback = async (t: Test, store: StoreFactory): Promise<void> => {
    if (old === undefined) return
    await withBank(commit, today, store, 'writer', fillBank)
    // A member that is killed while it compares databases leaves such a token behind.
    const token = { etag: 'left-token', data: '{}', wakeAt: 0 }
    const tokens = (store(await loadBuild(today)) as any).open({ type: 'gyre:tokens' })
    t.ok(await tokens.commit(token.etag, undefined, token))
    const folder = t.testdir()
    const contents = await withBank(commit, old, store, 'reader', async (bank) => {
      await exportBank(bank, folder)
      return readBank(bank)
    })
    t.strictSame(contents, expected, 'after a rollback')
    const exported = readdirSync(folder).map((file) => readFileSync(join(folder, file), 'utf8'))
    t.match(exported.join(), 'payer')
    t.notMatch(exported.join(), token.etag)
  }

  t.test(`entities in PostgreSQL survive ${change}`, { skip: noPostgres }, async (t) => {
    const pool = await connectPostgres(t)
    await pool.query(read('postgres.sql'))
    t.strictSame(
      await withBank(commit, today, inPostgres(pool), 'reader', readBank),
      expected,
      'after an update',
    )
    await pool.query('drop table gyre_entities')
    await checkRollback(t, inPostgres(pool))
  })

  t.test(`entities in Redis survive ${change}`, { skip: noRedis }, async (t) => {
    const client = await connectRedis(t)
    for (const command of JSON.parse(read('redis.json'))) await client.call(...command)
    t.strictSame(
      await withBank(commit, today, inRedis(client), 'reader', readBank),
      expected,
      'after an update',
    )
    await client.flushall()
    await checkRollback(t, inRedis(client))
  })

  if (hasLogs(commit)) {
    const title = `entities in SQLite survive ${change}`
    t.test(title, async (t) => {
      const folder = t.testdir()
      cpSync(join(fixturesOf(name), 'sqlite'), folder, { recursive: true })
      await t.resolves(
        runOnSqlite('reader', commit, today, join(folder, 'entities.db')),
        'after an update',
      )
      if (old === undefined) return
      const file = join(folder, 'rollback.db')
      await runOnSqlite('writer', commit, today, file)
      await t.resolves(runOnSqlite('reader', commit, old, file), 'after a rollback')
    })
  }

  t.test(`exports can be imported after ${change}`, async (t) => {
    const restore = (build: string, folder: string): Promise<object> => {
      return withBank(commit, build, inMemory, 'reader', async (bank) => {
        await importBank(bank, folder)
        return readBank(bank)
      })
    }
    t.strictSame(await restore(today, fixturesOf(name)), expected, 'after an update')
    if (old === undefined) return
    const folder = t.testdir()
    await withBank(commit, today, inMemory, 'writer', async (bank) => {
      await fillBank(bank)
      await exportBank(bank, folder)
    })
    t.strictSame(await restore(old, folder), expected, 'after a rollback')
  })
}
