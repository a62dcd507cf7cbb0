import { JobRunner, runsUserCode } from './job-runner.js'
import { sweepOne, type RunSummary, type SweepJob } from './sweep.js'

/** Options for executing the runs of a sweep. */
export interface PoolOptions {
  /**
   * Number of threads. If this is 1, the runs execute in the current thread unless they have a time
   * limit or run a user's code.
   */
  readonly jobs: number
  /**
   * Real-time limit for each run, in milliseconds. A run that exceeds it fails. A finite limit
   * requires worker threads.
   */
  readonly wallMs: number
  readonly stop: AbortSignal
}

/**
 * Executes the runs and calls `done` with each result, in no particular order. Stops early when
 * `options.stop` is aborted.
 */
export async function runJobs(
  sweepJobs: Iterable<SweepJob>,
  { jobs, wallMs, stop }: PoolOptions,
  done: (swept: RunSummary) => void,
): Promise<void> {
  const queue = sweepJobs[Symbol.iterator]()
  const runners = Array.from({ length: jobs }, () => new JobRunner(wallMs, true))
  const closeAll = (): Promise<unknown> => Promise.all(runners.map((runner) => runner.close()))
  const drain = async (runner: JobRunner): Promise<void> => {
    for (let job; !stop.aborted && (job = queue.next().value);) {
      const isLocal = jobs === 1 && wallMs === Infinity && !runsUserCode(job)
      const summary = await (isLocal ? sweepOne(job.plan, job.seed, job.expect) : runner.run(job))
      if (isLocal || !stop.aborted) done(summary)
      // Yield to the event loop, so that an interrupt signal can be handled between runs.
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
  stop.addEventListener('abort', closeAll)
  try {
    await Promise.all(runners.map(drain))
  } catch (error) {
    if (!stop.aborted) throw error
  } finally {
    stop.removeEventListener('abort', closeAll)
    await closeAll()
  }
}
