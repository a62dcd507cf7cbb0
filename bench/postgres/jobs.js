// Compares queues and tasks with the job queues that run on PostgreSQL.
import { formatQuartiles, formatRatioQuartiles, inTurn } from '../entities/runs.js'
import { table } from '../report.js'
import { gyreFleets, withFleets } from './fleet.js'

const LABELS = {
  queue: 'Queue',
  orderedPgBoss: 'pg-boss, ordered by key',
  'pg-boss': 'pg-boss, unordered',
  'graphile-worker': 'graphile-worker, unordered',
  current: 'Tasks',
  earlier: 'Tasks, earlier release',
}
const WARM_UP_ROUNDS = 4
/** Every system records that a job has finished only after its handler has returned. */
const RECORDING_MS = 100
const JOBS_PER_MEMBER = 1_000

/** Runs one round, and returns the number of its jobs. */
async function runJobs(fleet, perMember) {
  const before = await fleet.total('completed')
  await fleet.total('hold')
  const count = await fleet.total('submit', perMember)
  await fleet.total('release')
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
  const { scale, cleanUp = true } = settings
  const rounds = 2 * settings.rounds - 1
  const systems = gyreFleets('tasks', settings)
  for (const system of ['queue', 'orderedPgBoss', 'pg-boss', 'graphile-worker'])
    systems[system] = { system }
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
    for (const name of cleanUp ? ['current', 'orderedPgBoss', 'pg-boss'] : []) {
      results[name].cleanUpMicros = await measureCleanUp(fleets[name])
    }
    return results
  })
}

/** Returns the CPU time per job in each round. A queue and graphile-worker delete a job within the round. */
export function withCleanUp({ runs, cleanUpMicros = 0 }) {
  return runs.map(({ cpuMicros }) => cpuMicros + cleanUpMicros)
}

export function describeJobs(results, server) {
  const costs = Object.fromEntries(
    Object.entries(results).map(([name, result]) => [name, withCleanUp(result)]),
  )
  const rowOf = ([name, label]) => [
    label,
    formatQuartiles(costs[name]),
    formatRatioQuartiles(costs.queue, costs[name]),
    name === 'queue' ? '–' : formatRatioQuartiles(costs.current, costs[name]),
  ]
  const measured = Object.entries(LABELS).filter(([name]) => name in results)
  return table(`CPU time per empty job on ${server}, as medians with quartiles`, [
    ['System', 'CPU (µs)', 'Queue ÷ this row', 'Tasks ÷ this row'],
    ...measured.map(rowOf),
  ])
}
