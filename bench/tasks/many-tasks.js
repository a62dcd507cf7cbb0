// Lists, retries and cancels 5,000 tasks with the `gyre` command, among 100,000 entities on three hosts
// with PostgreSQL. Every entity has an alarm. Prints the durations, and fails if a task has been missed.
//
//     node --import=./test/typescript.mjs bench/tasks/many-tasks.js [--entities 100000] [--tasks 5000]
import assert from 'node:assert/strict'
import { execFile, fork } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import pg from 'pg'
import { startPostgres } from '../../test/support/postgres.js'
import { CURRENT_BUILD, loadBuild } from '../entities/build.js'

const gyre = await loadBuild(CURRENT_BUILD, ['.', './entities', './postgres', './observe'])
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    entities: { type: 'string', default: '100000' },
    tasks: { type: 'string', default: '5000' },
  },
})
const [ENTITIES, TASKS, BATCH] = [Number(values.entities), Number(values.tasks), 500]
const DAY_MS = 86_400_000
const logger = { debug() {}, info() {}, warn() {}, error() {} }

/** The first run of a job fails, and the second run lasts until it is cancelled. */
async function work({ self, signal }) {
  if (await self.hasFailed()) await sleep(DAY_MS, undefined, { signal })
  throw new Error('503')
}

class Job extends gyre.Entity {
  state = { ends: [] }
  run = new gyre.EntityTask(this, 'run', work, ({ status }) => this.state.ends.push(status), {
    runOn: 'any',
    keepFailedMs: DAY_MS,
  })
  submit() {
    this.run.start()
  }
  hasFailed() {
    return this.state.ends.length > 0
  }
  alarm() {}
}

async function host(url, tokenFile, ...seeds) {
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds, logger })
  const store = gyre.postgresStore({ pool: new pg.Pool({ connectionString: url }) })
  gyre.entities(cluster, 'jobs', Job, { store, maxTasks: 50 })
  const admin = await gyre.observe(cluster, { tokenFile }).listen()
  process.on('disconnect', () => process.exit()).send({ seed: cluster.self.endpoint, admin })
}

async function inBatches(count, action) {
  for (let from = 0; from < count; from += BATCH) {
    const length = Math.min(BATCH, count - from)
    await Promise.all(Array.from({ length }, (_, offset) => action(from + offset)))
  }
}

async function measure(server, pool, children) {
  const table = gyre.postgresStore({ pool }).open({ type: 'jobs' })
  const at = Date.now() + DAY_MS
  const record = { format: 1, version: 1, receipts: [], alarm: { at }, state: { ends: [] } }
  const row = { etag: 'first', data: JSON.stringify(record), wakeAt: at }
  await inBatches(ENTITIES, (index) => table.commit(`job-${index}`, undefined, row))
  const tokenFile = join(server.dir, 'token')
  writeFileSync(tokenFile, randomUUID(), { mode: 0o600 })
  const hosts = []
  while (hosts.length < 3) {
    children.push(fork(process.argv[1], [server.url, tokenFile, ...hosts.map(({ seed }) => seed)]))
    hosts.push((await once(children.at(-1), 'message'))[0])
  }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds: [hosts[0].seed], logger })
  const jobs = gyre.entities(cluster, 'jobs', Job, { host: false })
  await inBatches(TASKS, (index) => jobs.get(`job-${(index * ENTITIES) / TASKS}`).submit())
  await cluster.leave()

  const count = async (...ends) => {
    const query = 'select count(*)::int from gyre_entities where strpos(data, $1) > 0'
    return (await pool.query(query, [JSON.stringify({ ends })])).rows[0].count
  }
  const command = async (...args) => {
    const flags = ['--member', hosts[0].admin, '--token-file', tokenFile]
    const startedAt = performance.now()
    const main = join(CURRENT_BUILD, 'dist/lib/cli/main.js')
    const { stdout } = await promisify(execFile)(process.execPath, [main, ...args, ...flags])
    const lines = stdout.trimEnd().split('\n')
    const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1)
    console.log(`gyre ${args.join(' ')}: ${seconds} s, ${lines.length} lines\n  ${lines[0]}`)
    return lines
  }
  while ((await count('failed')) < TASKS) await sleep(500)
  assert.equal(new Set(await command('tasks', 'list', 'jobs', '--status', 'failed')).size, TASKS)
  await command('tasks', 'retry', 'jobs')
  await command('tasks', 'cancel', 'jobs')
  assert.equal(await count('failed', 'stopped'), TASKS)
}

if (positionals.length > 0) await host(...positionals)
else {
  const server = await startPostgres(undefined, { fsync: 'on' })
  const [pool, children] = [new pg.Pool({ connectionString: server.url }), []]
  try {
    await measure(server, pool, children)
  } finally {
    for (const child of children) child.kill('SIGKILL')
    await pool.end()
    await server.stop()
  }
}
