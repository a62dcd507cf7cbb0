import { sep } from 'node:path'
import { pathToFileURL } from 'node:url'
import { errorMessage } from '../../lib/base/error.js'
import type { Violation } from '../checks/index.js'
import type { SimulatedWorld } from './world/simulated-world.js'

const MAX_FRAMES = 12
/** The limit also ends a circular chain. */
const MAX_CAUSES = 3
const UNDERLYING_FILE = /[( ]node:|\.bundle:|\/sim\/(simulate|time|world)\/|chunks[\\/]sim\.js:/

/** Whether a line is a stack frame of Node.js, or of the simulator in its sources or its build. */
export function isUnderlyingFrame(line: string): boolean {
  return /^ *at .*:\d+\)?$/.test(line) && UNDERLYING_FILE.test(line)
}

/** Describes when, where and why the code of a user's simulation has thrown. */
export function describeThrown(error: unknown, world: SimulatedWorld): Omit<Violation, 'check'> {
  const stack = stackOf(error, MAX_CAUSES).join('\n')
  const observer = world.failure?.error === error ? (world.failure?.node ?? -1) : -1
  const what = errorMessage(error)
  return { atMs: world.now, observer, subject: -1, what, ...(stack && { stack }) }
}

/** Returns the frames of an error and its causes, with paths relative to the working directory. */
function stackOf(error: unknown, causes: number): string[] {
  const { stack, message, cause } = Object(error)
  const folder = process.cwd() + sep
  // The message can quote another stack.
  const frames =
    String(stack)
      .replace(`: ${message}`, '')
      .match(/(?<=^ {4})at .+/gm) ?? []
  const shown = frames
    .filter((frame) => !isUnderlyingFrame(frame))
    .slice(0, MAX_FRAMES)
    .map((frame) => frame.replace(pathToFileURL(folder).href, '').replace(folder, ''))
  if (cause === undefined || causes === 0) return shown
  return [...shown, `caused by: ${errorMessage(cause)}`, ...stackOf(cause, causes - 1)]
}
