import { SimError } from '../plans/sim-error.js'
import { type SubordinateKind, startSubordinate } from './subordinate.js'
import { encodeToken } from './token.js'
import type { SweepWorkerMessage } from './sweep-worker.js'
import { sweepOne, type RunSummary, type SweepJob } from './sweep.js'

/** Options for executing the runs of a sweep. */
export interface PoolOptions {
  /**
   * Number of threads. If this is 1, the runs execute in the current thread unless another option
   * requires a worker thread.
   */
  readonly jobs: number
  /**
   * Real-time limit for each run, in milliseconds. A run that exceeds it fails. A finite limit
   * requires worker threads.
   */
  readonly wallMs: number
  readonly stop: AbortSignal
  /**
   * Whether each run gets a fresh thread, so that variables in a user's modules cannot carry over
   * between runs.
   */
  readonly isolated: boolean
}

/**
 * Time allowed for loading a user's simulation. It applies only if runs have a time limit. If
 * loading takes longer, the run is reported as hung.
 */
const LOAD_TIMEOUT_MS = 30_000

/**
 * Executes the runs and calls `done` with each result, in no particular order. Stops early when
 * `options.stop` is aborted.
 */
export async function runJobs(
  sweepJobs: Iterable<SweepJob>,
  options: PoolOptions,
  done: (swept: RunSummary) => void,
): Promise<void> {
  const { jobs, wallMs, stop, isolated } = options
  if (jobs === 1 && wallMs === Infinity && !isolated) {
    for (const { plan, seed, expect } of sweepJobs) {
      if (stop.aborted) return
      done(await sweepOne(plan, seed, expect))
      // Yield to the event loop, so that an interrupt signal can be handled between runs.
      await new Promise((resolve) => setImmediate(resolve))
    }
    return
  }
  const queue = sweepJobs[Symbol.iterator]()
  await Promise.all(Array.from({ length: jobs }, () => runWorker(queue, options, done)))
}

/** Executes one run in a new thread, so that the user's modules are loaded afresh. */
export async function runIsolated(job: SweepJob): Promise<RunSummary> {
  const results: RunSummary[] = []
  const options = { jobs: 1, wallMs: Infinity, stop: new AbortController().signal, isolated: true }
  await runJobs([job], options, (result) => results.push(result))
  return results[0]
}

/**
 * Executes runs from the queue in a worker thread. The thread is replaced after a timeout, and
 * after every run if runs must be isolated. Processes replace the threads if a thread cannot load the
 * simulation.
 */
async function runWorker(
  queue: Iterator<SweepJob>,
  { wallMs, stop, isolated }: PoolOptions,
  done: (swept: RunSummary) => void,
): Promise<void> {
  let kind: SubordinateKind = 'thread'
  /** The run that the next thread starts with. */
  const returned: SweepJob[] = []
  for (let hasMoreWork = true; hasMoreWork;) {
    // Starting a thread is costly, so none is started for an empty queue.
    const upcoming = returned.pop() ?? queue.next().value
    if (upcoming === undefined) return
    returned.push(upcoming)
    const worker = startSubordinate(kind, new URL('./sweep-worker.js', import.meta.url))
    hasMoreWork = await new Promise<boolean>((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined
      let running: SweepJob | undefined
      const end = (isAgain: boolean): void => {
        clearTimeout(timer)
        void worker.terminate().then(() => resolve(isAgain), reject)
      }
      const next = (): void => {
        const work = stop.aborted ? undefined : (returned.pop() ?? queue.next().value)
        running = work
        if (work === undefined) return end(false)
        worker.post(work)
        endAfter(work, Math.max(wallMs, LOAD_TIMEOUT_MS))
      }
      const endAfter = (work: SweepJob, ms: number): void => {
        const late = (): void => {
          running = undefined
          done(unfinished(work, `timed out after ${ms / 1_000} s`))
          end(true)
        }
        if (wallMs < Infinity) timer = setTimeout(late, ms)
      }
      const moveToProcess = (reason: string): void => {
        if (kind === 'process') reject(new SimError('USAGE', reason))
        returned.push(running as SweepJob)
        running = undefined
        kind = 'process'
        end(true)
      }
      worker.on('message', (message: SweepWorkerMessage) => {
        clearTimeout(timer)
        if (message === 'begins') return endAfter(running as SweepJob, wallMs)
        if (message !== 'ready' && 'unloadable' in message) return moveToProcess(message.unloadable)
        running = undefined
        if (message !== 'ready') done(message)
        if (message !== 'ready' && isolated) end(true)
        else next()
      })
      worker.on('error', reject)
      worker.on('exit', () => {
        clearTimeout(timer)
        if (running === undefined || stop.aborted) return
        done(unfinished(running, 'the simulation terminated its worker thread'))
        resolve(true)
      })
      stop.addEventListener('abort', () => end(false))
    })
  }
}

/** Builds the result for a run that timed out or terminated its thread. */
function unfinished({ plan, seed, expect }: SweepJob, what: string): RunSummary {
  const first = { check: 'wall', atMs: 0, observer: -1, subject: -1, what }
  const token = encodeToken({ plan, seed, check: 'wall', hash: '', expect })
  const nothing = { hash: '', virtualMs: 0, events: 0, met: [], figures: {} }
  return { seed, verdict: 'liveness', ...nothing, first, token }
}
