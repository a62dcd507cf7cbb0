// Decides when each test process starts. Two queues are worked off at the same time:
//
//     real time    alone, alone, ... │ real, real, real, ...    one more than there are cores
//     CPU-bound    quick and slow, one for each core            at a low priority
//
// The CPU-bound processes therefore mostly use the time during which the others wait. That keeps the
// cores busy, so further real-time processes would save no time, and would only miss their deadlines.
import { availableParallelism } from 'node:os'

const CORES = availableParallelism()

async function runInPool(jobs, size, run) {
  const queue = jobs.values()
  const work = async () => {
    for (const job of queue) await run(job)
  }
  await Promise.all(Array.from({ length: size }, work))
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
    await runInPool(ofKind('real'), CORES + 1, (job) => run(job, false))
  }
  // Without real-time processes, a further process fills the gaps in which the others read files.
  const runCpuBound = () =>
    runInPool(ofKind('quick', 'slow'), CORES + Number(!hasRealTime), (job) => run(job, hasRealTime))
  await Promise.all([runRealTime(), runCpuBound()])
}
