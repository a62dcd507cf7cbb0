import { execFile } from 'node:child_process'
import { copyFileSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { BUN } from '../../support/runtimes.js'

const run = promisify(execFile)
const FOLDER = 'test/databases/sqlite'
const env = { ...process.env, NODE_OPTIONS: '' }

t.jobs = 2

for (const [driver, runtime] of Object.entries({
  'node:sqlite': process.execPath,
  'better-sqlite3': process.execPath,
  'bun:sqlite': BUN,
})) {
  const skip = runtime === undefined && 'needs Bun'
  t.test(`it passes the conformance suite with ${driver}`, { skip }, async (t) => {
    const args = [`${FOLDER}/conformance.js`, driver, join(t.testdir(), 'data.db')]
    const { stdout } = await run(runtime!, args, { env })
    t.match(stdout, /exactly one of two members[^]*fails only its own commit\n$/)
  })
}

t.test('the store', async (t) => {
  const args = ['--no-warnings', '--import=./test/typescript.mjs', `${FOLDER}/store-tests.ts`]
  await t.spawn(process.execPath, args)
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

t.test('one process continues after kill -9 and after a restart', async (t) => {
  const folder = t.testdir()
  const flags = ['--no-warnings', '--input-type=module', '--eval', COUNT_AND_STOP]
  for (const [at, stop] of ['kill', 'leave', 'leave'].entries()) {
    const result = await run(process.execPath, [...flags, join(folder, 'data.db'), stop], {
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

t.test("the guide's command restores a backup after a crash", async (t) => {
  const cwd = t.testdir()
  async function count(stop: string): Promise<number> {
    const args = ['--input-type=module', '--eval', COUNT_AND_STOP, join(cwd, 'data.db'), stop]
    return Number((await run(process.execPath, args, { env }).catch((error) => error)).stdout)
  }
  await count('leave')
  copyFileSync(join(cwd, 'data.db'), join(cwd, 'backup.db'))
  t.equal(await count('kill'), 2)
  const guide = readFileSync('docs/guides/entity-stores.md', 'utf8')
  await run('sh', ['-c', /`([^`]*cp backup\.db[^`]*)`/.exec(guide)![1]], { cwd })
  t.equal(await count('leave'), 2, 'the count continues from the backup')
})

t.test('without node:sqlite, the error says what to install', async (t) => {
  const program = "require('gyre/sqlite').sqliteStore('unused.db')"
  const args = ['--no-experimental-sqlite', '--eval', program]
  const { stderr } = await run(process.execPath, args, { env }).catch((error) => error)
  t.match(stderr, /lacks node:sqlite; use Node\.js 26 .*bun:sqlite/)
})
