import { AsyncResource } from 'node:async_hooks'
import { containStrayError } from '../../../lib/entities/internal.js'
import { currentContext } from './process-context.js'

// All simulated processes share one real process, whose error listeners belong to the test runner.
// An error that escapes from an entity's turn concerns only one simulated process, so the simulator
// handles that error before those listeners can see it. So does every error of a process that runs an
// entry file. All other errors pass unchanged.

type Callback = (...args: unknown[]) => void
type Queue = (callback: Callback, ...args: unknown[]) => void
type Emit = (this: unknown, event: string, ...args: unknown[]) => boolean

const ignorable = new WeakSet<object>()

/** Marks an error that does not count as an unhandled rejection, and returns it. */
export function ignoreIfUnhandled(error: unknown): unknown {
  ignorable.add(Object(error))
  return error
}

/** Returns whether the error has been contained, or has ended the simulated process that caused it. */
function absorb(error: unknown, isRejection: boolean): boolean {
  if (isRejection && ignorable.has(Object(error))) return true
  const context = currentContext()
  const verdict = context && containStrayError(error, isRejection)
  if (context?.entry !== undefined && verdict !== 'contained') {
    context.entry.uncaught(error, isRejection, verdict !== 'fatal')
    return true
  }
  if (verdict !== 'fatal') return verdict === 'contained'
  context?.exitWith?.(error)
  return context?.exitWith !== undefined
}

function catching(callback: Callback, handle: typeof absorb): Callback {
  return (...args) => {
    try {
      callback(...args)
    } catch (error) {
      if (!handle(error, false)) throw error
    }
  }
}

/** Wraps a callback that will run in the current async context. */
export function guarded(callback: Callback): Callback {
  return typeof callback === 'function' ? catching(callback, absorb) : callback
}

/** Wraps a callback that will run in another async context, but whose errors belong to this one. */
export function guardedHere(callback: Callback): Callback {
  return catching(callback, AsyncResource.bind(absorb))
}

/** Returns a replacement for `queueMicrotask` or `process.nextTick`. */
export function guardedQueue(real: Queue): Queue {
  return (callback, ...args) => {
    return real(currentContext() === undefined ? callback : guarded(callback), ...args)
  }
}

/** Returns a replacement for `process.emit`, which Node.js calls in a rejected promise's context. */
export function guardedEmit(real: Emit): Emit {
  return function (event, ...args) {
    // The callback of real work, such as a file read, has no guard of its own.
    if (event === 'uncaughtException' && currentContext()?.entry) return absorb(args[0], false)
    const isAbsorbed = event === 'unhandledRejection' && absorb(args[0], true)
    return isAbsorbed || real.call(this, event, ...args)
  }
}
