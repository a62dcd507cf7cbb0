import { msOf, type Terminal } from '../../lib/terminal/index.js'
import { SimError } from '../plans/sim-error.js'
import { type SubordinateKind, startSubordinate } from '../runs/subordinate.js'
import { EXIT } from './exit-codes.js'
import type { SimFlags } from './flags.js'

/**
 * Parses `--wall`, the real-time limit for a run, into milliseconds. Returns Infinity if the flag
 * is not given, and throws a `USAGE` error if it is invalid.
 */
export function wallMsOf({ wall }: Pick<SimFlags, 'wall'>): number {
  if (wall === undefined) return Infinity
  const ms = msOf(wall) ?? 0
  if (ms > 0) return ms
  throw new SimError(
    'USAGE',
    `--wall: expected a duration with a unit, such as 60s or 5m, got "${wall}"`,
  )
}

interface Command {
  readonly args: readonly string[]
  /** See `CommandLine.module`. */
  readonly module: string | undefined
}

export type WorkerRequest = Command & Pick<Terminal, 'columns'>

/** A message from the worker. `ready` means that the worker can start the command. */
export type WorkerMessage =
  | 'ready'
  | { readonly out: string }
  | { readonly err: string }
  | { readonly code: number }
  | { readonly unloadable: string }

/**
 * Runs a command in a worker, and terminates the worker if it exceeds the time limit. A worker
 * is needed because an infinite loop cannot be stopped in any other way.
 */
export async function runWithTimeLimit(
  command: Command,
  wallMs: number,
  terminal: Terminal,
  kind: SubordinateKind = 'thread',
): Promise<number> {
  const worker = startSubordinate(kind, new URL('./wall-worker.js', import.meta.url))
  const stop = (): void => void worker.terminate()
  terminal.interrupted.addEventListener('abort', stop)
  const result = await new Promise<number | { readonly unloadable: string }>((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined
    const late = (): void => {
      terminal.err(
        `gyre sim: timed out after ${wallMs / 1_000} s (--wall): ${command.args.join(' ')}`,
      )
      resolve(EXIT.liveness)
    }
    worker.on('message', (message: WorkerMessage) => {
      if (message === 'ready') {
        timer = setTimeout(late, wallMs)
        worker.post({ ...command, columns: terminal.columns } satisfies WorkerRequest)
      } else if ('out' in message) terminal.out(message.out)
      else if ('err' in message) terminal.err(message.err)
      else resolve('code' in message ? message.code : message)
    })
    worker.on('error', reject)
    worker.on('exit', () => {
      clearTimeout(timer)
      resolve(EXIT.interrupted)
    })
  })
  await worker.terminate()
  if (typeof result === 'number') return result
  if (kind === 'process') throw new SimError('USAGE', result.unloadable)
  return runWithTimeLimit(command, wallMs, terminal, 'process')
}
