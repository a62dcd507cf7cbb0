import { execFile } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import t from 'tap'
import { postgresStore } from '../../../lib/databases/postgres/index.js'
import '../../support/children.js'
import { noPostgres, startPostgres } from '../../support/postgres.js'

const run = (...args: string[]) => promisify(execFile)(process.execPath, args, { timeout: 120_000 })

t.test(
  'separate and cloned databases are refused, and shared ones are not',
  { skip: noPostgres },
  async (t) => {
    const servers = await Promise.all([startPostgres(), startPostgres()])
    t.teardown(() => Promise.all(servers.map((server) => server.stop())))
    const [one, other] = servers.map(({ url }) => url)
    const client = new pg.Client(one)
    await client.connect()
    await client.query(postgresStore({ query: (...args) => client.query(...args) }).schema)
    await client.query('create database clone template postgres')
    await client.end()

    const folder = t.testdir()
    const [a, b, clone] = ['a.db', 'b.db', 'clone.db'].map((name) => join(folder, name))
    await run(
      '--eval',
      "require('gyre/sqlite').sqliteStore(process.argv[1]).open({ type: 'a' }).close()",
      a,
    )
    copyFileSync(a, clone)

    const different = {
      'two SQLite files': [a, b],
      'a SQLite file and its clone': [a, clone],
      'two PostgreSQL servers': [one, other],
      'a PostgreSQL database and its clone': [one, one.replace(/postgres$/, 'clone')],
    }
    const shared = { 'one SQLite file': [a, a], 'one PostgreSQL database': [one, one] }
    const pairs = JSON.stringify({ ...different, ...shared })
    const { stdout } = await run('test/entities/stores/two-members.js', pairs)
    const results = JSON.parse(stdout)
    const report = { faults: ['RING_MISMATCH'], problems: ['HOST_WITHHELD'] }
    for (const name of Object.keys(different)) t.same(results[name], report, name)
    const nothing = { faults: [], problems: [] }
    for (const name of Object.keys(shared)) t.same(results[name], nothing, name)
  },
)
