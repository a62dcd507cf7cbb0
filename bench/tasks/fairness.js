// Measures what a broken worker, bad inputs and a burst cost the healthy tasks, and fails beyond the limits.
//
//     node bench/tasks/fairness.js [--short] [FOLDER]
//
// FOLDER is a built checkout of another version, which is measured too. The bad inputs may then cost at most
// 1.2 times as much as in that version, instead of in a queue without latency.
import { parseArgs } from 'node:util'
import { CURRENT_BUILD, SHARED_KEYS, loadBuild } from '../entities/build.js'
import { formatNumber, median, printTables, table } from '../report.js'

const ENTRY_POINTS = ['.', './entities', './sim']
const {
  values: flags,
  positionals: [folder],
} = parseArgs({ allowPositionals: true, options: { short: { type: 'boolean' } } })
const SEEDS = flags.short ? [1] : [1, 2, 3]
/**
 * How many of 200 tasks a broken worker may fail. Its pause ends once the other workers have stalled, which takes
 * only 5 s until they have completed a task. docs/guides/tasks.md states that time, and the last two limits.
 */
const BROKEN_WORKER_CASES = [
  { isWarm: true, taskMs: 30_000, retries: 3, limit: 2 },
  { isWarm: true, taskMs: 30_000, retries: 0, limit: 20 },
  { isWarm: false, taskMs: 4_900, retries: 3, limit: 2 },
  { isWarm: false, taskMs: 4_900, retries: 0, limit: 20 },
  { isWarm: false, taskMs: 30_000, retries: 3, limit: 25 },
  { isWarm: false, taskMs: 30_000, retries: 0, limit: 182 },
]
const range = (count) => Array.from({ length: count }, (_, at) => at)
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
const taskGroup = (key) => key.split(':')[0]

function jobClass({ Entity, EntityTask }, { work, ended, retries }) {
  return class Job extends Entity {
    state = {}
    job = new EntityTask(this, 'job', work, (end) => (ended(this.key, end), this.destroy()), {
      runOn: 'any',
      retries,
    })
    start() {
      this.job.start()
    }
  }
}

/** Runs `body` with simulated hosts and a database. `ends` has the status and the time of each task. */
function withHosts(gyre, { hosts, seed, options, work, retries = 0 }, body) {
  return gyre.simulate({ nodes: hosts, seed, checks: false, limitMs: 7_200_000 }, async (world) => {
    const ends = new Map()
    const ended = (key, { status }) => ends.set(key, { status, atMs: world.now })
    const Job = jobClass(gyre, { work, ended, retries })
    const [jobs] = (await world.joinAll()).map((cluster, index) => {
      const node = world.node(index)
      const all = { store: node.store.entities, env: { index }, ring: { slots: 64 }, ...options }
      cluster.on('fault', () => {})
      return node.run(() => gyre.entities(cluster, 'jobs', Job, all))
    })
    const start = (keys) =>
      world.node(0).run(() => Promise.all(keys.map((key) => jobs.get(key).start())))
    const finish = async (keys) => {
      while (!keys.every((key) => ends.has(key))) await world.sleep(500)
      return Math.max(...keys.map((key) => ends.get(key).atMs))
    }
    await world.sleep(8_000)
    return body({ world, start, finish, ends })
  })
}

/** If `isWarm` is set, the workers first complete some tasks, from which they learn the usual duration. */
function countFailures(gyre, seed, { isWarm, taskMs, retries }) {
  const earlier = range(isWarm ? 20 : 0).map((at) => `earlier-${at}`)
  const work = async ({ env, key }) => {
    if (earlier.includes(key)) return sleep(taskMs)
    await sleep(env.index === 0 ? 20 : taskMs)
    if (env.index === 0) throw new Error('the disk is full')
  }
  const keys = range(200).map(String)
  const settings = { hosts: 10, seed, options: { maxTasks: 2 }, work, retries }
  return withHosts(gyre, settings, async ({ start, finish, ends }) => {
    for (const batch of [earlier, keys]) {
      await start(batch)
      await finish(batch)
    }
    return [...ends.values()].filter(({ status }) => status === 'failed').length
  })
}

/** The multiplication scatters the bad inputs, so that they also form streaks. */
function timeBesideBadInputs(gyre, seed) {
  const isBad = (key) =>
    (Math.imul(Number(key) + seed, Number(key) * 2_654_435_761) >>> 8) % 100 < 30
  const work = async ({ key }) => {
    await sleep(isBad(key) ? 20 : 1_000)
    if (isBad(key)) throw new Error('the input is invalid')
  }
  const keys = range(600).map(String)
  const healthy = keys.filter((key) => !isBad(key))
  const idealMs = (1_000 * healthy.length + 20 * (keys.length - healthy.length)) / 12
  const settings = { hosts: 3, seed, options: { maxTasks: 4 }, work, retries: 3 }
  return withHosts(gyre, settings, async ({ world, start, finish }) => {
    const from = world.now
    await start(keys)
    return ((await finish(healthy)) - from) / idealMs
  })
}

function measureBurst(gyre, hasGroups) {
  const [submittedAt, waits] = [new Map(), []]
  const work = ({ key }) => {
    if (submittedAt.has(key)) waits.push(Date.now() - submittedAt.get(key))
    return sleep(100)
  }
  const burst = range(5_000).map((at) => `burst:${at}`)
  const options = { maxTasks: 4, ...(hasGroups && { taskGroup }) }
  return withHosts(gyre, { hosts: 3, seed: 1, options, work }, async ({ world, start, finish }) => {
    const from = world.now
    await start(burst)
    for (const key of range(40).map((at) => `${at % 4}:${at}`)) {
      submittedAt.set(key, world.node(0).run(Date.now))
      await Promise.all([start([key]), world.sleep(1_000)])
    }
    const burstMs = (await finish(burst)) - from
    await finish([...submittedAt.keys()])
    return { burstMs, waitMs: median(waits) }
  })
}

/** Returns the CPU time of a real process for each task of a backlog, in microseconds. */
async function cpuPerTask(gyre, groups) {
  const count = 20_000
  let [open, finish, left] = [undefined, undefined, count]
  const [gate, done] = [new Promise((one) => (open = one)), new Promise((one) => (finish = one))]
  const Job = jobClass(gyre, { work: () => gate, ended: () => --left || finish() })
  const logger = { debug() {}, info() {}, warn() {}, error() {} }
  const cluster = await gyre.joinCluster({
    bind: '127.0.0.1:0',
    keys: SHARED_KEYS,
    seeds: [],
    logger,
  })
  const jobs = gyre.entities(cluster, 'jobs', Job, {
    store: gyre.memoryStore(),
    maxTasks: 50,
    taskGroup,
  })
  const from = process.cpuUsage()
  for (let at = 0; at < count; at += 100)
    await Promise.all(
      range(100).map((one) => jobs.get(`${(at + one) % groups}:${at + one}`).start()),
    )
  open()
  await done
  const { user, system } = process.cpuUsage(from)
  await cluster.close()
  return (user + system) / count
}

async function inSeries(values, measure) {
  const results = []
  for (const value of values) results.push(await measure(value))
  return results
}

async function measure(gyre) {
  const worst = async (one) => Math.max(...(await inSeries(SEEDS, one)))
  return {
    failed: await inSeries(BROKEN_WORKER_CASES, (one) =>
      worst((seed) => countFailures(gyre, seed, one)),
    ),
    badInputs: await worst((seed) => timeBesideBadInputs(gyre, seed)),
    ...(await measureBurst(gyre, false)),
  }
}

const gyre = await loadBuild(CURRENT_BUILD, ENTRY_POINTS)
const other = folder && (await measure(await loadBuild(folder, ENTRY_POINTS)))
const own = await measure(gyre)
const grouped = await measureBurst(gyre, true)
// The first run lets the JIT compiler optimise the code.
const [, many, few] = await inSeries([10, 10_000, 10], (groups) => cpuPerTask(gyre, groups))
const rows = [
  ...BROKEN_WORKER_CASES.map(({ isWarm, taskMs, retries, limit }, at) => [
    `Failed of 200 beside a broken worker (${isWarm ? 'warm' : 'cold'}, ${taskMs / 1_000} s, ${retries} retries)`,
    own.failed[at],
    limit,
    other?.failed[at],
  ]),
  [
    'Time beside 30 % bad inputs ÷ ideal',
    own.badInputs,
    1.2 * (other?.badInputs ?? 1),
    other?.badInputs,
  ],
  ['Median wait behind a burst, with groups (ms)', grouped.waitMs, 500, other?.waitMs],
  ['Duration of the burst, with groups (ms)', grouped.burstMs, 1.1 * own.burstMs, other?.burstMs],
  ['CPU time per task with 10,000 groups (µs)', many, 2 * few],
]
const cells = rows.map(([label, ...values]) => {
  return [
    label,
    ...range(3).map((at) => (values[at] === undefined ? '–' : formatNumber(values[at], 2))),
  ]
})
printTables(
  table('Healthy tasks beside trouble', [
    ['Measurement', 'gyre', 'Limit', 'Other version'],
    ...cells,
  ]),
)
process.exitCode = Number(!rows.every(([, value, limit]) => value <= limit))
