import { parentPort } from 'node:worker_threads'
import { sweepAfterLoading, type RunSummary, type SweepJob } from './sweep.js'

/**
 * A message from a worker thread: it is ready for work, a run is starting, or a run has finished
 * with this result.
 */
export type SweepWorkerMessage = 'ready' | 'begins' | RunSummary

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker, no window
const post = (told: SweepWorkerMessage): void => parentPort?.postMessage(told)

parentPort?.on('message', (work: SweepJob) => {
  void sweepAfterLoading(work, () => post('begins')).then(post)
})
post('ready')
