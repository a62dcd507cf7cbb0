import { formatQuartiles, formatRatioQuartiles, inTurn } from '../entities/runs.js'
import { formatNumber, sleep, table } from '../report.js'
import { installBullMq, withFleets } from '../tasks/fleet.js'
import { runEmptyJobs } from '../tasks/trials.js'
import { labelsOf } from './labels.js'

const WARM_UP_ROUNDS = 6
const JOBS_PER_PROCESS = 1_200
/** An owner trusts no expiry time in its first minute. */
const FIRST_MINUTE_MS = 61_000
const KEYS = 100
const LABELS = {
  memory: 'Queue, memory store with `keys`',
  ...labelsOf('BullMQ'),
  redis: 'Queue, Redis',
  memoryTrickle: 'Queue, memory store with `keys`, a new key for each job',
  redisTrickle: 'Queue, Redis, a new key for each job',
  memoryTasks: 'Tasks, memory store with `keys`',
  redisTasks: 'Tasks, Redis',
}

/** Lets gyre delete the rows of the finished jobs, and returns what each job has cost and occupied. */
async function measureDeletion(fleet, serverCpuSeconds) {
  const cpuSeconds = async () => (await fleet.total('cpuSeconds')) + (await serverCpuSeconds())
  const [jobs, heapBytes] = [await fleet.total('completed'), await fleet.total('heapBytes')]
  const rows = await fleet.total('countRows')
  if (rows < jobs) throw new Error(`expected a row for each of ${jobs} jobs, got ${rows}`)
  const before = await cpuSeconds()
  await fleet.callAll('ageJobs')
  // The store keeps a few rows of its own.
  await fleet.until(async () => (await sleep(1_000), await fleet.total('countRows')) <= rows - jobs)
  return {
    deletionMicros: Math.round((1e6 * ((await cpuSeconds()) - before)) / jobs),
    keptBytes: Math.round((heapBytes - (await fleet.total('heapBytes'))) / jobs),
  }
}

export async function measureJobs(peers, { rounds, scale }) {
  const version = installBullMq()
  const { connection, serverCpuSeconds } = peers.plain
  const [memory, redis] = [
    { serverCpuSeconds: () => 0 },
    { port: connection.port, serverCpuSeconds },
  ]
  const trickle = { keys: 'new', isTrickle: true }
  // Each job of these systems leaves a row for its receipt, which a later commit deletes.
  const withReceipts = {
    memoryTrickle: { ...memory, ...trickle },
    redisTrickle: { ...redis, ...trickle },
    memoryTasks: memory,
    redisTasks: redis,
  }
  const all = {
    memory: { ...memory, keys: KEYS },
    redis: { ...redis, keys: KEYS },
    ...withReceipts,
  }
  for (const [name, peer] of Object.entries(peers)) all[name] = { ...peer, bullmq: {} }
  const setUps = Object.fromEntries(Object.keys(LABELS).map((name) => [name, all[name]]))
  const systems = Object.fromEntries(Object.keys(setUps).map((name) => [name, { cpuMicros: [] }]))
  await withFleets(setUps, { concurrency: 50 }, async (fleets) => {
    const firstMinute = sleep(FIRST_MINUTE_MS)
    const count = Math.ceil(JOBS_PER_PROCESS * scale)
    for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
      for (const [name, fleet] of inTurn(Object.entries(fleets), round)) {
        const { perCpuSecond } = await runEmptyJobs(fleet, { ...setUps[name], round, count })
        if (round >= 0) systems[name].cpuMicros.push(Math.round(1e6 / perCpuSecond))
      }
    }
    await firstMinute
    // Two of these systems share a Redis server, whose CPU time counts.
    for (const [name, { serverCpuSeconds: ofServer }] of Object.entries(withReceipts))
      Object.assign(systems[name], await measureDeletion(fleets[name], ofServer))
  })
  return { version, systems }
}

/** Returns the CPU time per job in each round. A backlog and BullMQ delete a job within the round. */
export function withDeletion({ cpuMicros, deletionMicros = 0 }) {
  return cpuMicros.map((micros) => micros + deletionMicros)
}

export function describeJobs({ version, systems }) {
  const costs = Object.fromEntries(
    Object.entries(systems).map(([name, system]) => [name, withDeletion(system)]),
  )
  const measured = Object.entries(LABELS).filter(([name]) => name in systems)
  const rows = measured.map(([name, label]) => [
    label,
    formatQuartiles(costs[name]),
    formatRatioQuartiles(costs.memory, costs[name]),
    // Only BullMQ without a replica is as safe as a queue on one Redis server.
    ['plain', 'pipelined'].includes(name) ? formatRatioQuartiles(costs.redis, costs[name]) : '–',
    formatNumber(name.startsWith('memory') ? systems[name].keptBytes : undefined),
  ])
  return table(`CPU time per empty job beside BullMQ ${version}, as medians with quartiles`, [
    [
      'System',
      'CPU (µs)',
      'First row ÷ this row',
      'Queue on Redis ÷ this row',
      'Heap per receipt (bytes)',
    ],
    ...rows,
  ])
}
