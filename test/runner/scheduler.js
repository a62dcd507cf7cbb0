// Decides when each test process starts. Three queues are worked off at the same time:
//
//     real time    alone, alone, ... │ real, real, real, ...     one for each core
//                                    │ real and mostly idle      one for each core
//     CPU-bound    quick and slow, one for each core             at a low priority
//
// The CPU-bound processes therefore mostly use the time during which the others wait. That keeps the
// cores busy, so further busy real-time processes would save no time, and would only miss their deadlines.
import { availableParallelism } from 'node:os'

const CORES = availableParallelism()

/** Whether a job used at most a quarter of a core when its duration was saved. */
const isMostlyIdle = ({ expected }) =>
  expected !== undefined && expected.cpuSeconds <= expected.seconds / 4

/** A job without a record may be the longest of all. */
const secondsOf = ({ expected }) => expected?.seconds ?? Number.MAX_SAFE_INTEGER

async function runInPool(jobs, size, run) {
  const queue = jobs.values()
  const work = async () => {
    for (const job of queue) await run(job)
  }
  await Promise.all(Array.from({ length: size }, work))
}

/**
 * Calls `run(job, isBackground)` for each job. The longest jobs of each kind start first, so that the
 * run does not end with one long job and an idle core.
 */
export async function schedule(jobs, run) {
  const sorted = jobs.toSorted((a, b) => secondsOf(b) - secondsOf(a))
  const ofKind = (...kinds) => kinds.flatMap((kind) => sorted.filter((job) => job.kind === kind))
  const hasRealTime = ofKind('alone', 'real').length > 0
  const runRealTime = async () => {
    await runInPool(ofKind('alone'), 1, (job) => run(job, false))
    const real = ofKind('real')
    const queues = [real.filter(isMostlyIdle), real.filter((job) => !isMostlyIdle(job))]
    await Promise.all(queues.map((queue) => runInPool(queue, CORES, (job) => run(job, false))))
  }
  // Without real-time processes, a further process fills the gaps in which the others read files.
  const runCpuBound = () =>
    runInPool(ofKind('quick', 'slow'), CORES + Number(!hasRealTime), (job) => run(job, hasRealTime))
  await Promise.all([runRealTime(), runCpuBound()])
}
