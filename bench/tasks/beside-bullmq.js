// Compares tasks with the jobs of BullMQ, on three worker processes and one Redis server.
import { noRedis, startRedis, WITHOUT_LOG } from '../../test/support/redis.js'
import { formatRuns, valuesOf } from '../entities/runs.js'
import { formatNumber, freePort, sleep, table } from '../report.js'
import { installBullMq, newJobs, withFleet, withFleets } from './fleet.js'
import { killRunner, measureWait, restartAll, runEmptyJobs } from './trials.js'

const LABELS = {
  memory: 'gyre, memory store',
  redis: 'gyre, Redis',
  bullmq: 'BullMQ',
  tuned: 'BullMQ, tuned',
}
/** The tuning concerns only the recovery from a crash, so the other trials omit it. */
const COMPARED = ['memory', 'redis', 'bullmq']
const TUNING = { lockDuration: 1_000, stalledInterval: 500 }

/** Fills two thirds of the places, and kills the process that runs the most jobs. */
function measureKill(options) {
  return withFleet({ ...options, concurrency: 10 }, async (fleet) => {
    const jobs = newJobs(20, { isHeld: true })
    await fleet.submit(jobs)
    await fleet.waitForRuns(jobs)
    // The kill must not be synchronised with the periodic checks of either system.
    await sleep(1_000 * (1 + Math.random()))
    const loadOf = ({ child }) => fleet.runsOf(jobs).filter(({ pid }) => pid === child.pid).length
    return killRunner(fleet, jobs, fleet.workers.toSorted((a, b) => loadOf(b) - loadOf(a))[0])
  })
}

async function runTrials(systems, { kills, scale }) {
  const results = {}
  for (const name of Object.keys(systems)) results[name] = { kills: [] }
  const compared = Object.fromEntries(COMPARED.map((name) => [name, systems[name]]))
  const kill = async (name) => results[name].kills.push(await measureKill(systems[name]))
  const runOthers = async () => {
    await withFleets(compared, { concurrency: 25 }, (fleets) => {
      const restart = async (name) => {
        results[name].restart = await restartAll(fleets[name], { count: 200, ms: 3_000 * scale })
      }
      return Promise.all(COMPARED.map(restart))
    })
    const load = { concurrency: 4, ms: 100, count: Math.ceil(600 * scale) }
    await withFleets(compared, { concurrency: load.concurrency }, async (fleets) => {
      for (const name of COMPARED) {
        await runEmptyJobs(fleets[name], { round: 'warm-up', count: load.count })
        results[name].wait = await measureWait(fleets[name], load)
      }
    })
    for (let trial = 0; trial < kills; trial++) {
      for (const name of ['memory', 'redis', 'tuned']) await kill(name)
    }
  }
  // With its defaults, BullMQ is idle for about a minute after a kill, so other trials run meanwhile.
  await Promise.all([runOthers(), ...Array.from({ length: kills }, () => kill('bullmq'))])
  return results
}

export async function measureBesideBullMq(settings) {
  if (noRedis) throw new Error(`cannot compare with BullMQ (${noRedis}); install redis-server`)
  const version = installBullMq()
  const port = await freePort()
  const server = await startRedis(port, WITHOUT_LOG)
  const systems = {
    memory: {},
    redis: { port },
    bullmq: { port, bullmq: {} },
    tuned: { port, bullmq: TUNING },
  }
  try {
    return { version, systems: await runTrials(systems, settings) }
  } finally {
    await server.stop()
  }
}

export function describeBesideBullMq({ version, systems }) {
  const row = (label, trial, format) => {
    const results = Object.keys(LABELS).map((name) => systems[name][trial])
    return [label, ...results.map((result) => (result === undefined ? '–' : format(result)))]
  }
  const spread = (field) => (runs) => {
    return runs[0]?.[field] === undefined ? '–' : formatRuns(valuesOf(runs, field))
  }
  return table(`Three worker processes, beside BullMQ ${version}`, [
    ['Measurement', ...Object.values(LABELS)],
    row('Wait at 80 % load, mean (ms)', 'wait', ({ meanMs }) => formatNumber(meanMs, 1)),
    row('Wait at 80 % load, p99 (ms)', 'wait', ({ p99Ms }) => formatNumber(p99Ms)),
    row('From `kill -9` to the next run (ms)', 'kills', spread('afterKillMs')),
    row('From its detection to the next run (ms)', 'kills', spread('afterDetectionMs')),
    row('Jobs of other processes that the kills repeated', 'kills', (runs) => {
      return formatNumber(valuesOf(runs, 'othersRepeated').reduce((a, b) => a + b, 0))
    }),
    row('Jobs repeated in a rolling restart', 'restart', (one) => `${one.repeated} of ${one.jobs}`),
  ])
}
