import { execFile } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
// @ts-expect-error -- The benchmarks have no type declarations.
import { loadBuild } from '../../bench/entities/build.js'
import { parseRecord } from '../../lib/entities/records/record-parser.js'
import { FrameReader } from '../../lib/entities/stores/memory/frame.js'
import { decodeEnvelope } from '../../lib/entities/stores/memory/message-codec.js'
import { noPostgres, startPostgres } from '../support/postgres.js'
import { noRedis, startRedis } from '../support/redis.js'
import { NODE_WITH_SQLITE, noSqlite } from '../support/runtimes.js'
import {
  callRemotely,
  contentsOf,
  exportBank,
  fillBank,
  fixturesOf,
  importBank,
  inMemory,
  inPostgres,
  inRedis,
  readBank,
  require,
  SLOTS,
  type StoreFactory,
  withBank,
} from './entity-programs.js'
import { built, hasLogs, nameOf, RELEASES_WITH_ENTITIES } from './releases.js'

// Checks that the current build reads the entity messages and the stored entities that record.ts has
// recorded from a release, and that the release reads what the current build stores.

const today = process.cwd()
const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1')

/** Parses a message, so that a comparison can allow for fields that a later build has added. */
function parseMessage(topic: string, bytes: Uint8Array): unknown {
  const message = Buffer.from(bytes)
  if (topic === 'entity-calls') return JSON.parse(String(message))
  const rows = message.toString('utf8', 5 + message.readUInt32BE(1))
  return { header: new FrameReader(message, SLOTS).header, rows }
}

async function connectPostgres(t: Test): Promise<any> {
  const server = await startPostgres()
  const pool = new (require('pg').Pool)({ connectionString: server.url })
  t.teardown(() => pool.end().then(() => server.stop()))
  return pool
}

async function connectRedis(t: Test): Promise<any> {
  const server = await startRedis()
  const client = new (require('ioredis').Redis)({ path: server.path })
  t.teardown(() => client.quit().then(() => server.stop()))
  return client
}

for (const commit of RELEASES_WITH_ENTITIES) {
  const name = nameOf(commit)
  const old = built(commit)
  const expected = contentsOf(commit)
  const read = (file: string): string => readFileSync(join(fixturesOf(name), file), 'utf8')

  t.test(`the replication messages of ${name} keep their meaning`, async (t) => {
    for (const { kind, bytes, means } of JSON.parse(read('replication.json'))) {
      t.hasStrict(decodeEnvelope(new FrameReader(bytesOf(bytes), SLOTS)), means, kind)
    }
  })

  t.test(
    `the calls and store operations of ${name}, and their responses, are understood`,
    async (t) => {
      const { exchanges, results } = JSON.parse(read('calls.json'))
      const remaining = [...exchanges]
      // The owner receives the release's requests, and the caller receives the release's responses.
      const got = await callRemotely(today, async (topic, _request, send) => {
        const [{ request, response }] = remaining.splice(
          remaining.findIndex((one) => one.topic === topic),
          1,
        )
        const [now, then] = [await send(bytesOf(request)), bytesOf(response)]
        t.hasStrict(parseMessage(topic, now), parseMessage(topic, then), topic)
        return then
      })
      t.strictSame(got, results)
      t.same(remaining, [], 'every recorded request was sent')
    },
  )

  t.test(`the entity records of ${name} keep their meaning`, async (t) => {
    for (const { data, means } of JSON.parse(read('records.json'))) {
      t.hasStrict(parseRecord(data), means)
    }
  })

  const checkRollback = async (t: Test, store: StoreFactory): Promise<void> => {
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

  t.test(
    `entities in PostgreSQL survive an update from ${name} and a rollback`,
    { skip: noPostgres },
    async (t) => {
      const pool = await connectPostgres(t)
      await pool.query(read('postgres.sql'))
      t.strictSame(
        await withBank(commit, today, inPostgres(pool), 'reader', readBank),
        expected,
        'after an update',
      )
      await pool.query('drop table gyre_entities')
      await checkRollback(t, inPostgres(pool))
    },
  )

  t.test(
    `entities in Redis survive an update from ${name} and a rollback`,
    { skip: noRedis },
    async (t) => {
      const client = await connectRedis(t)
      for (const command of JSON.parse(read('redis.json'))) await client.call(...command)
      t.strictSame(
        await withBank(commit, today, inRedis(client), 'reader', readBank),
        expected,
        'after an update',
      )
      await client.flushall()
      await checkRollback(t, inRedis(client))
    },
  )

  if (hasLogs(commit)) {
    const title = `entities in SQLite survive an update from ${name} and a rollback`
    t.test(title, { skip: noSqlite }, async (t) => {
      const args = ['--import=./test/typescript.mjs', 'test/released/sqlite.ts', name, t.testdir()]
      const { stdout } = await promisify(execFile)(NODE_WITH_SQLITE!, args)
      t.equal(stdout, 'update\nrollback\n')
    })
  }

  t.test(`exports can be imported after an update from ${name} and after a rollback`, async (t) => {
    const restore = (build: string, folder: string): Promise<object> => {
      return withBank(commit, build, inMemory, 'reader', async (bank) => {
        await importBank(bank, folder)
        return readBank(bank)
      })
    }
    t.strictSame(await restore(today, fixturesOf(name)), expected, 'after an update')
    const folder = t.testdir()
    await withBank(commit, today, inMemory, 'writer', async (bank) => {
      await fillBank(bank)
      await exportBank(bank, folder)
    })
    t.strictSame(await restore(old, folder), expected, 'after a rollback')
  })
}
