// Decides when each test process starts. Two queues are worked off at the same time:
//
//     real time    alone, alone, ... │ real, real, real, ...     as many as the cores can serve promptly
//     CPU-bound    quick and slow, one for each core             at a low priority
//
// The CPU-bound processes therefore mostly use the time during which the others wait. That keeps the
// cores busy, so further real-time processes would save no time, and would only miss their deadlines.
import { availableParallelism } from 'node:os'

/** The share of the cores that real-time processes may use on average. The rest absorbs their bursts. */
const MAX_UTILISATION = 0.75

/** Returns the cores that a job uses on a machine that needs `slowdown` times the recorded CPU time. */
function coresOf({ expected }, slowdown) {
  if (expected === undefined) return 1
  const { seconds, cpuSeconds } = expected
  return (slowdown * cpuSeconds) / (seconds + (slowdown - 1) * cpuSeconds)
}

/** A job without a record may be the longest of all. */
const secondsOf = ({ expected }) => expected?.seconds ?? Number.MAX_SAFE_INTEGER

async function runInPool(jobs, size, run) {
  const queue = jobs.values()
  const work = async () => {
    for (const job of queue) await run(job)
  }
  await Promise.all(Array.from({ length: size }, work))
}

/** Runs the jobs that need the machine alone, which also measure its speed, and then the other jobs. */
async function runRealTime(alone, waiting, run, cores) {
  const cpuSeconds = { measured: 1, expected: 1 }
  const running = new Map()
  async function runAndMeasure(job) {
    const result = await run(job)
    running.delete(job)
    if (job.expected === undefined || result.cpuSeconds === undefined) return
    cpuSeconds.measured += result.cpuSeconds
    cpuSeconds.expected += job.expected.cpuSeconds
  }
  function fits(job) {
    const slowdown = Math.max(1, cpuSeconds.measured / cpuSeconds.expected)
    const needed = [job, ...running.keys()].reduce((sum, one) => sum + coresOf(one, slowdown), 0)
    return running.size === 0 || (running.size < 2 * cores && needed <= MAX_UTILISATION * cores)
  }
  await runInPool(alone, 1, runAndMeasure)
  while (waiting.length + running.size > 0) {
    const index = waiting.findIndex(fits)
    if (index < 0) await Promise.race(running.values())
    else for (const job of waiting.splice(index, 1)) running.set(job, runAndMeasure(job))
  }
}

/**
 * Calls `run(job, isBackground)` for each job, which resolves with the job's `cpuSeconds`. The longest jobs
 * of each kind start first, so that the run does not end with one long job and an idle core.
 */
export async function schedule(jobs, run, cores = availableParallelism()) {
  const sorted = jobs.toSorted((a, b) => secondsOf(b) - secondsOf(a))
  const ofKind = (...kinds) => kinds.flatMap((kind) => sorted.filter((job) => job.kind === kind))
  const hasRealTime = ofKind('alone', 'real').length > 0
  await Promise.all([
    runRealTime(ofKind('alone'), ofKind('real'), (job) => run(job, false), cores),
    // Without real-time processes, a further process fills the gaps in which the others read files.
    runInPool(ofKind('quick', 'slow'), cores + Number(!hasRealTime), (job) =>
      run(job, hasRealTime),
    ),
  ])
}
