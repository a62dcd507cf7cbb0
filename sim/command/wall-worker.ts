import { parentPort, workerData } from 'node:worker_threads'
import { simCommand } from './command.js'
import type { WorkerMessage } from './time-limit.js'

// Entry point of the worker thread that runs a `gyre sim` command under the `--wall` time limit.
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- the rule applies only to windows

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker, no window
const post = (message: WorkerMessage): void => parentPort?.postMessage(message)

post('ready')
const code = await simCommand(workerData as string[], {
  out: (line) => post({ out: line }),
  err: (line) => post({ err: line }),
  redraw: () => {},
  columns: 0,
  interrupted: new AbortController().signal,
})
post({ code })
