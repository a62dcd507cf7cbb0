// Starts one host with a heap of 256 MB on 200,000 waiting tasks in Redis, and fails unless each task completes once.
//
//     node --import=./test/typescript.mjs bench/tasks/large-backlog.js [COUNT]
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { Redis } from 'ioredis'
import { startRedis, WITHOUT_LOG } from '../../test/support/redis.js'
import { CURRENT_BUILD, loadBuild } from '../entities/build.js'
import { freePort } from '../report.js'

const gyre = await loadBuild(CURRENT_BUILD, ['.', './entities', './redis'])
const [count, path] = [Number(process.argv[2] ?? 200_000), process.argv[3]]
const BATCH = 1_000
/** How long the host holds its first tasks at most, so that the backlog fills its memory. */
const HOLD_MS = 120_000

function storeOn(client) {
  return gyre.redisStore({
    evaluate: (script, keys, args) => client.eval(script, keys.length, ...keys, ...args),
  })
}

async function host() {
  const [runs, ends] = [new Uint8Array(count), new Uint8Array(count)]
  let [open, finish, left, peak] = [undefined, undefined, count, { waitingTasks: 0 }]
  const [gate, done] = [new Promise((one) => (open = one)), new Promise((one) => (finish = one))]
  const work = (_, at) => (runs[at]++, gate)
  class Job extends gyre.Entity {
    state = {}
    job = new gyre.EntityTask(
      this,
      'job',
      work,
      ({ status, args: [at] }) => {
        this.destroy()
        if (status === 'completed' && ends[at]++ === 0 && --left === 0) finish()
      },
      { runOn: 'any' },
    )
  }
  const logger = { debug() {}, info() {}, warn: console.error, error: console.error }
  const cluster = await gyre.joinCluster({ bind: '127.0.0.1:0', seeds: [], logger })
  gyre.entities(cluster, 'jobs', Job, { store: storeOn(new Redis(path)), maxTasks: 200 })
  const timer = setInterval(() => {
    const { gauges } = cluster.status().adapters[0]
    if (gauges.waitingTasks > peak.waitingTasks) peak = gauges
    const isLoaded =
      gauges.waitingTasksIncomplete || gauges.waitingTasks + gauges.runningTasks === count
    if (isLoaded || performance.now() > HOLD_MS) open()
  }, 1_000)
  await done
  clearInterval(timer)
  await cluster.leave()
  const repeated = runs.filter((one) => one !== 1).length + ends.filter((one) => one !== 1).length
  const seconds = Math.round(process.uptime())
  console.log(
    `${count} tasks in ${seconds} s, with at most ${peak.waitingTasks} in memory; repeated: ${repeated}`,
  )
  process.exit(Number(repeated > 0))
}

async function fill(client) {
  const table = storeOn(client).open({ type: 'jobs' })
  for (let from = 0; from < count; from += BATCH) {
    const commits = Array.from({ length: Math.min(BATCH, count - from) }, (_, offset) => {
      const at = from + offset
      const tasks = { job: [{ id: 'first', args: [`${at}`], startedAt: 1e12 + at, attempt: 0 }] }
      const data = JSON.stringify({ format: 2, version: 1, receipts: [], tasks, state: {} })
      return table.commit(`job-${at}`, undefined, { etag: `first-${at}`, data, wakeAt: 0 })
    })
    await Promise.all(commits)
  }
  return table
}

if (path !== undefined) await host()
else {
  const server = await startRedis(await freePort(), WITHOUT_LOG)
  const client = new Redis({ path: server.path })
  try {
    const table = await fill(client)
    const execArgv = [...process.execArgv, '--max-old-space-size=256']
    const [code] = await once(
      fork(process.argv[1], [`${count}`, server.path], { execArgv }),
      'exit',
    )
    const { keys } = await table.due(0, { limit: 10 })
    if (code !== 0 || keys.length > 0)
      console.error(`the host has exited with ${code}, and left [${keys}]`)
    process.exitCode = Number(code !== 0 || keys.length > 0)
    await table.close?.()
  } finally {
    client.disconnect()
    await server.stop()
  }
}
