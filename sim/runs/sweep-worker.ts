import { parentPort } from 'node:worker_threads'
import { sweepAfterLoading, type RunSummary, type SweepJob } from './sweep.js'

/** What a thread of a sweep tells: that it waits for work, that a run begins, and what came of it. */
export type SweepWorkerMessage = 'ready' | 'begins' | RunSummary

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker, no window
const post = (told: SweepWorkerMessage): void => parentPort?.postMessage(told)

parentPort?.on('message', (work: SweepJob) => {
  void sweepAfterLoading(work, () => post('begins')).then(post)
})
post('ready')
