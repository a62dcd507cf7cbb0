// Compares tasks with the job queues that run on PostgreSQL.
import { formatRatio, formatRuns, inTurn } from '../entities/runs.js'
import { formatNumber, table } from '../report.js'
import { gyreFleets, withFleets } from './fleet.js'

const QUEUES = ['pg-boss', 'graphile-worker']
const LABELS = { current: 'gyre', earlier: 'gyre, earlier release' }
const WARM_UP_ROUNDS = 4
/** Every system records that a job has finished only after its handler has returned. */
const RECORDING_MS = 100
const JOBS_PER_MEMBER = 1_000

/** Runs one round, and returns the number of its jobs. */
async function runJobs(fleet, perMember) {
  const before = await fleet.total('completed')
  const count = await fleet.total('submit', perMember)
  await fleet.until(async () => (await fleet.total('completed')) >= before + count)
  return count
}

async function measureCleanUp(fleet) {
  const [first] = fleet.members
  const count = await first.call('countKept')
  await fleet.total('ageJobs')
  const cost = await fleet.measure(async () => {
    await fleet.total('cleanUp')
    await fleet.until(async () => (await first.call('countKept')) === 0, 500)
    return count
  })
  return cost.cpuMicros
}

export function measureJobs(server, settings) {
  const { rounds, scale, cleanUp = true } = settings
  const systems = gyreFleets('tasks', settings)
  for (const system of QUEUES) systems[system] = { system }
  return withFleets(server, systems, async (fleets) => {
    const results = Object.fromEntries(Object.keys(fleets).map((name) => [name, { runs: [] }]))
    for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
      for (const [name, fleet] of inTurn(Object.entries(fleets), round)) {
        const work = () => runJobs(fleet, Math.ceil(JOBS_PER_MEMBER * scale))
        const cost = await fleet.measure(work, RECORDING_MS)
        await fleet.until(async () => (await fleet.members[0].call('countUnfinished')) === 0)
        await fleet.members[0].call('vacuum')
        if (round >= 0) results[name].runs.push(cost)
      }
    }
    for (const name of cleanUp ? ['current', 'pg-boss'] : []) {
      results[name].cleanUpMicros = await measureCleanUp(fleets[name])
    }
    return results
  })
}

/** Returns the CPU time per job in each round. graphile-worker deletes a job within the round. */
function withCleanUp({ runs, cleanUpMicros = 0 }) {
  return runs.map(({ cpuMicros }) => cpuMicros + cleanUpMicros)
}

export function describeJobs(results, server) {
  const rows = Object.entries(results).map(([name, result]) => [
    LABELS[name] ?? name,
    formatRuns(withCleanUp(result)),
    name === 'current' ? '–' : formatRatio(withCleanUp(result), withCleanUp(results.current)),
    formatNumber(result.cleanUpMicros),
  ])
  return table(`CPU time per empty job, including its deletion, on ${server}`, [
    ['System', 'CPU (µs)', '÷ gyre', 'Later deletion (µs)'],
    ...rows,
  ])
}
