import { UnloadableError } from '../runs/module-run.js'
import { serveParent } from '../runs/subordinate.js'
import type { Terminal } from '../../lib/terminal/index.js'
import { COMMAND_LINE, dispatch, reportError } from './command.js'
import type { WorkerMessage, WorkerRequest } from './time-limit.js'

// Entry point of the worker that runs a `gyre sim` command under the `--wall` time limit.

const terminal: Terminal = {
  out: (line) => post({ out: line }),
  err: (line) => post({ err: line }),
  redraw: () => {},
  columns: 0,
  interrupted: new AbortController().signal,
}

const post: (message: WorkerMessage) => void = serveParent(
  async ({ args, columns, module }: WorkerRequest) => {
    const line = module === undefined ? COMMAND_LINE : (await import(module)).COMMAND_LINE
    try {
      post({ code: await dispatch(args, { ...terminal, columns }, line) })
    } catch (error) {
      if (error instanceof UnloadableError) post({ unloadable: error.message })
      else post({ code: reportError(error, terminal) })
    }
  },
)
post('ready')
