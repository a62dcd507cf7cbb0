import { parentPort, workerData } from 'node:worker_threads'
import { simCommand } from './command.js'
import type { Told } from './time-limit.js'

// The thread of a command with `--wall`.

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker, no window
const tell = (told: Told): void => parentPort?.postMessage(told)

tell('ready')
const code = await simCommand(workerData as string[], {
  out: (line) => tell({ out: line }),
  err: (line) => tell({ err: line }),
  redraw: () => {},
  columns: 0,
  interrupted: new AbortController().signal,
})
tell({ code })
