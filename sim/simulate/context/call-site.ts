import { fileURLToPath } from 'node:url'
import { isInPackage } from '../../exec/source-files.js'
import { SimError } from '../../plans/sim-error.js'
import type { ProcessContext } from './process-context.js'

/** The user's frame may lie below many frames of Node.js and of packages. */
const MAX_FRAMES = 50

/** Captures the current stack. The costly formatting happens only if the result is called. */
export function captureFrames(maxFrames: number = MAX_FRAMES): () => string[] {
  const { stackTraceLimit } = Error
  Reflect.set(Error, 'stackTraceLimit', maxFrames)
  const error = new Error('stack trace')
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  return () => String(error.stack).split('\n').slice(1)
}

/** Returns the frames of the user's own files or, if there are none, those of packages. */
export function userFrames(context: ProcessContext, frames: readonly string[]): string[] {
  // The first frame is in this file, and so reveals where gyre's sources or built files are.
  const [, root = '', folder] = /\((.*[\\/])(dist|sim)[\\/]/.exec(frames[0]) ?? []
  const roots = root.startsWith('file:') ? [root, fileURLToPath(root)] : [root]
  const folders = folder === 'sim' ? ['sim', 'lib'] : [folder]
  const own = roots.flatMap((one) => folders.map((name) => one + name))
  // The frames below the simulator's event loop belong to the test that awaits the simulation.
  const loop = frames.findIndex((frame) => frame.includes('SimulatedWorld.play '))
  const foreign = (loop < 0 ? frames : frames.slice(0, loop))
    .map((frame) => context.entry?.locate(frame) ?? frame)
    .filter((frame) => /:\d+\)?$/.test(frame) && !/[( ]node:|\.bundle:/.test(frame))
    .filter((frame) => !own.some((prefix) => frame.includes(prefix)))
  return foreign.every(isInPackage) ? foreign : foreign.filter((frame) => !isInPackage(frame))
}

/** Throws an error with the caller's location. A program may catch it, so it is printed too. */
export function refuse(context: ProcessContext, action: string, remedy: string): never {
  const [frame = ''] = userFrames(context, captureFrames()())
  const place = frame.replace(/^\s*at (?:async )?(?:.*? \((.*)\)|(.*))$/, ' at $1$2')
  const message = `${context.name} tried to ${action}${place}, which cannot be simulated; ${remedy}`
  context.entry?.print(`${message}\n`)
  throw new SimError('USAGE', message)
}
