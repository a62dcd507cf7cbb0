// Decides when each test process starts. Two queues are worked off at the same time:
//
//     real time    alone, alone, ... │ real, real, real, ...    as many as leave some CPU time free
//     CPU-bound    quick and slow, one for each core            at the lowest priority
//
// The CPU-bound processes therefore use only the time during which the others wait.
import { availableParallelism, cpus } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

const CORES = availableParallelism()
const MIN_REAL_JOBS = 2
const MAX_REAL_JOBS = 4 * CORES
/** No further real-time job starts while processes of normal priority use this share of the CPU. */
const MAX_LOAD = 0.6
/** The load is measured for this long before each start, which also spreads out the starts. */
const SAMPLE_MS = 700

/** Returns the CPU time of all cores so far, and the part that was used at normal priority. */
function cpuTimes() {
  const sum = (kind) => cpus().reduce((total, { times }) => total + times[kind], 0)
  const busy = sum('user') + sum('sys') + sum('irq')
  return { busy, all: busy + sum('nice') + sum('idle') }
}

async function measureLoad() {
  const before = cpuTimes()
  await sleep(SAMPLE_MS)
  const after = cpuTimes()
  return (after.busy - before.busy) / (after.all - before.all)
}

async function runInPool(jobs, size, run) {
  const queue = jobs.values()
  const work = async () => {
    for (const job of queue) await run(job)
  }
  await Promise.all(Array.from({ length: size }, work))
}

async function runWhileLoadIsLow(jobs, run) {
  const running = new Set()
  for (const job of jobs) {
    while (running.size > 0) {
      const load = await measureLoad()
      if (running.size < (load < MAX_LOAD ? MAX_REAL_JOBS : MIN_REAL_JOBS)) break
    }
    const finished = run(job).then(() => running.delete(finished))
    running.add(finished)
  }
  await Promise.all(running)
}

/**
 * Calls `run(job, isBackground)` for each job. The longest jobs start first, so that the run does
 * not end with one long job and an idle core.
 */
export async function schedule(jobs, run) {
  const sorted = jobs.toSorted((a, b) => b.expectedSeconds - a.expectedSeconds)
  const ofKind = (...kinds) => sorted.filter(({ kind }) => kinds.includes(kind))
  const hasRealTime = ofKind('alone', 'real').length > 0
  const runRealTime = async () => {
    await runInPool(ofKind('alone'), 1, (job) => run(job, false))
    await runWhileLoadIsLow(ofKind('real'), (job) => run(job, false))
  }
  const runCpuBound = () =>
    runInPool(ofKind('quick', 'slow'), CORES, (job) => run(job, hasRealTime))
  await Promise.all([runRealTime(), runCpuBound()])
}
