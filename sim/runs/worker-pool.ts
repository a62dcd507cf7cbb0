import { Worker } from 'node:worker_threads'
import { encodeToken } from './token.js'
import type { SweepWorkerMessage } from './sweep-worker.js'
import { sweepOne, type RunSummary, type SweepJob } from './sweep.js'

/** How runs are performed. */
export interface PoolOptions {
  /** Threads; 1: this one. */
  readonly jobs: number
  /** The longest that one run may take, in real milliseconds; then it counts as failed. Needs threads. */
  readonly wallMs: number
  readonly stop: AbortSignal
  /** Whether each run has a thread of its own: variables of a user's modules would last otherwise. */
  readonly apart: boolean
}

/** A user's simulation that is not loaded after this time counts as one that never ends. */
const LOAD_TIMEOUT_MS = 30_000

/** Performs runs, in any order; stops early when aborted. */
export async function runJobs(
  sweepJobs: Iterable<SweepJob>,
  options: PoolOptions,
  done: (swept: RunSummary) => void,
): Promise<void> {
  const { jobs, wallMs, stop, apart } = options
  if (jobs === 1 && wallMs === Infinity && !apart) {
    for (const { plan, seed, expect } of sweepJobs) {
      if (stop.aborted) return
      done(await sweepOne(plan, seed, expect))
      // An interrupt is noticed only when the event loop turns.
      await new Promise((resolve) => setImmediate(resolve))
    }
    return
  }
  const queue = sweepJobs[Symbol.iterator]()
  await Promise.all(Array.from({ length: jobs }, () => runWorker(queue, options, done)))
}

/** Works in a thread, and in a fresh one after a run that did not end in time, or with `apart`. */
async function runWorker(
  queue: Iterator<SweepJob>,
  { wallMs, stop, apart }: PoolOptions,
  done: (swept: RunSummary) => void,
): Promise<void> {
  for (let hasMoreWork = true; hasMoreWork;) {
    const worker = new Worker(new URL('./sweep-worker.js', import.meta.url))
    hasMoreWork = await new Promise<boolean>((resolve, reject) => {
      let timer: NodeJS.Timeout | undefined
      let running: SweepJob | undefined
      const end = (isAgain: boolean): void => {
        clearTimeout(timer)
        void worker.terminate().then(() => resolve(isAgain), reject)
      }
      const next = (): void => {
        const { value: work } = stop.aborted ? { value: undefined } : queue.next()
        running = work
        if (work === undefined) return end(false)
        // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker, no window
        worker.postMessage(work)
        endAfter(work, Math.max(wallMs, LOAD_TIMEOUT_MS))
      }
      const endAfter = (work: SweepJob, ms: number): void => {
        const late = (): void => {
          running = undefined
          done(unfinished(work, `still running after ${ms / 1_000} s`))
          end(true)
        }
        if (wallMs < Infinity) timer = setTimeout(late, ms)
      }
      worker.on('message', (message: SweepWorkerMessage) => {
        clearTimeout(timer)
        if (message === 'begins') return endAfter(running as SweepJob, wallMs)
        running = undefined
        if (message !== 'ready') done(message)
        if (message !== 'ready' && apart) end(true)
        else next()
      })
      worker.on('error', reject)
      worker.on('exit', () => {
        clearTimeout(timer)
        if (running === undefined || stop.aborted) return
        done(unfinished(running, 'it ended the thread that it ran in'))
        resolve(true)
      })
      stop.addEventListener('abort', () => end(false))
    })
  }
}

/** What is known of a run that did not come to its end. */
function unfinished({ plan, seed, expect }: SweepJob, what: string): RunSummary {
  const first = { check: 'wall', atMs: 0, observer: -1, subject: -1, what }
  const token = encodeToken({ plan, seed, check: 'wall', hash: '', expect })
  const nothing = { hash: '', virtualMs: 0, events: 0, met: [], figures: {} }
  return { seed, verdict: 'liveness', ...nothing, first, token }
}
