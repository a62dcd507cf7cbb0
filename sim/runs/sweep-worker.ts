import { parentPort } from 'node:worker_threads'
import { sweepAfterLoading, type RunSummary, type SweepJob } from './sweep.js'

/**
 * A message from a worker thread. `ready` means that the thread can accept work, `begins` means
 * that a run is starting, and a `RunSummary` is the result of a finished run.
 */
export type SweepWorkerMessage = 'ready' | 'begins' | RunSummary

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker, no window
const post = (message: SweepWorkerMessage): void => parentPort?.postMessage(message)

parentPort?.on('message', (work: SweepJob) => {
  void sweepAfterLoading(work, () => post('begins')).then(post)
})
post('ready')
