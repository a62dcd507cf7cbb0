import { formatRatio, formatRuns, inTurn } from '../entities/runs.js'
import { formatNumber, sleep, table } from '../report.js'
import { installBullMq, withFleets } from '../tasks/fleet.js'
import { runEmptyJobs } from '../tasks/trials.js'
import { labelsOf } from './labels.js'

const WARM_UP_ROUNDS = 5
const JOBS_PER_PROCESS = 1_200
/** An owner trusts no expiry time in its first minute. */
const FIRST_MINUTE_MS = 61_000
const RECEIPT_SECONDS = 600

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

export async function measureJobs(stores, peers, { rounds, scale }) {
  const version = installBullMq()
  const { connection, serverCpuSeconds } = peers.plain
  const gyre = { ...stores, redis: { port: connection.port, serverCpuSeconds } }
  const setUps = { ...gyre }
  for (const [name, peer] of Object.entries(peers)) setUps[name] = { ...peer, bullmq: {} }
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
    const addDeletion = async ([name, setUp]) => {
      Object.assign(systems[name], await measureDeletion(fleets[name], setUp.serverCpuSeconds))
    }
    await Promise.all(Object.entries(gyre).map(addDeletion))
  })
  return { version, systems }
}

/** Returns the CPU time per job in each round. BullMQ deletes a job within the round. */
function withDeletion({ cpuMicros, deletionMicros = 0 }) {
  return cpuMicros.map((micros) => micros + deletionMicros)
}

export function describeJobs({ version, systems }) {
  const rows = Object.entries(labelsOf('BullMQ')).map(([name, label]) => {
    const { deletionMicros, keptBytes } = systems[name]
    const costs = withDeletion(systems[name])
    return [
      label,
      formatRuns(costs),
      name === 'memory' ? '–' : formatRatio(costs, withDeletion(systems.memory)),
      formatNumber(deletionMicros),
      name === 'memory' ? formatNumber((keptBytes * 1_000 * RECEIPT_SECONDS) / 2 ** 20) : '–',
    ]
  })
  const heap = 'Receipts at 1,000 jobs/s (MiB)'
  return table(`CPU time per empty job, including its deletion, beside BullMQ ${version}`, [
    ['System', 'CPU (µs)', '÷ first row', 'Later deletion (µs)', heap],
    ...rows,
  ])
}
