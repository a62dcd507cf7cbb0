import { execFile } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { BETTER_SQLITE, BUN, NODE_WITH_SQLITE, noSqlite } from '../../../support/runtimes.js'

// Node.js 20 has no `node:sqlite`, so the SQLite store is tested in child processes.

const run = promisify(execFile)
const FOLDER = 'test/entities/stores/sqlite'
const env = { ...process.env, NODE_OPTIONS: '' }

t.jobs = 2

for (const [driver, [runtime, ...folder]] of Object.entries({
  'node:sqlite': [NODE_WITH_SQLITE],
  'better-sqlite3': [NODE_WITH_SQLITE, BETTER_SQLITE],
  'bun:sqlite': [BUN],
})) {
  const skip = noSqlite ?? (runtime === undefined && 'needs Bun')
  t.test(`it passes the conformance suite with ${driver}`, { skip }, async (t) => {
    const args = [
      `${FOLDER}/conformance.js`,
      driver,
      join(t.testdir(), 'data.db'),
      ...(folder as string[]),
    ]
    const { stdout } = await run(runtime!, args, { env })
    t.match(stdout, /exactly one of two members[^]*fails only its own commit\n$/)
  })
}

t.test('the store', { skip: noSqlite }, async (t) => {
  const args = ['--no-warnings', '--import=./test/typescript.mjs', `${FOLDER}/store-tests.ts`]
  await t.spawn(NODE_WITH_SQLITE!, args)
})

const COUNT_AND_STOP = `
import { joinCluster } from 'gyre'
import { Entity, entities } from 'gyre/entities'
import { sqliteStore } from 'gyre/sqlite'

class Counter extends Entity {
  state = 0
  add() {
    return ++this.state
  }
}
const [file, stop] = process.argv.slice(1)
const cluster = await joinCluster({ id: 'only' })
const counters = entities(cluster, 'counters', Counter, { store: sqliteStore(file) })
console.log(await counters.get('visits').add())
if (stop === 'kill') process.kill(process.pid, 'SIGKILL')
await cluster.leave()
`

t.test('one process continues after kill -9 and after a restart', { skip: noSqlite }, async (t) => {
  const folder = t.testdir()
  const flags = ['--no-warnings', '--input-type=module', '--eval', COUNT_AND_STOP]
  for (const [at, stop] of ['kill', 'leave', 'leave'].entries()) {
    const result = await run(NODE_WITH_SQLITE!, [...flags, join(folder, 'data.db'), stop], {
      env,
    }).catch((error) => error)
    t.has(result, { stdout: `${at + 1}\n`, stderr: '' })
    t.equal(
      readdirSync(folder).includes('data.db-wal'),
      stop === 'kill',
      'only a crash leaves a log',
    )
  }
})

t.test('without node:sqlite, the error says what to install', async (t) => {
  const flags = NODE_WITH_SQLITE === process.execPath ? ['--no-experimental-sqlite'] : []
  const program = "require('gyre/sqlite').sqliteStore('unused.db')"
  const args = [...flags, '--eval', program]
  const { stderr } = await run(process.execPath, args, { env }).catch((error) => error)
  t.match(stderr, /lacks node:sqlite; install Node\.js 22\.13 .*"npm install better-sqlite3@12"/)
})
