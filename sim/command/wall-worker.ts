import { parentPort, workerData } from 'node:worker_threads'
import { simCommand } from './command.js'
import type { WorkerMessage } from './time-limit.js'

// The thread of a command with `--wall`.

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker, no window
const post = (told: WorkerMessage): void => parentPort?.postMessage(told)

post('ready')
const code = await simCommand(workerData as string[], {
  out: (line) => post({ out: line }),
  err: (line) => post({ err: line }),
  redraw: () => {},
  columns: 0,
  interrupted: new AbortController().signal,
})
post({ code })
