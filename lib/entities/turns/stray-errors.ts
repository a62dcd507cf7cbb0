import { writeSync } from 'node:fs'
import { inspect } from 'node:util'
import { type StrayVerdict, turns } from './turn-context.js'

// A stray error is an unhandled rejection or an uncaught exception. gyre never keeps a listener that
// changes what Node.js does with such an error. The monitor sees the error first, and adds a listener
// for that one error if it comes from a turn.

/** Identifies the listeners of all copies of gyre, which are not the application's. */
const OWN_LISTENER = Symbol.for('gyre.strayErrors')

let openTypes = 0
/**
 * Whether the last error that the application's `uncaughtException` listeners received was contained.
 * A listener that expects only one error in the life of a process then hides the next error.
 */
let mayHideCrash = false

/**
 * @internal Reports an error that has escaped from the current async context, and may roll its turn
 * back. Returns undefined if the context does not belong to a turn.
 */
export function containStrayError(
  error: unknown,
  isRejection: boolean,
  isObserved: boolean = false,
): StrayVerdict | undefined {
  return turns.getStore()?.judgeStrayError(error, isRejection, isObserved)
}

/** Watches the process for stray errors, until the returned function is called. */
export function watchStrayErrors(): () => void {
  if (++openTypes === 1) {
    process.off('uncaughtExceptionMonitor', monitor).on('uncaughtExceptionMonitor', monitor)
    process.on('newListener', listenerAdded).on('removeListener', listenerRemoved)
    for (const listener of rejectionListeners()) listenerAdded('unhandledRejection', listener)
  }
  return () => {
    if (--openTypes > 0) return
    if (!mayHideCrash) process.off('uncaughtExceptionMonitor', monitor)
    process.off('newListener', listenerAdded).off('removeListener', listenerRemoved)
    process.off('unhandledRejection', onRejection)
  }
}

function monitor(error: Error, origin: string): void {
  const isRejection = origin === 'unhandledRejection'
  const isCaptured = process.hasUncaughtExceptionCaptureCallback()
  const hasListener = isCaptured || process.listenerCount('uncaughtException') > 0
  const isContained =
    openTypes > 0 &&
    containStrayError(error, isRejection, isRejection && hasListener) === 'contained'
  // With a capture callback, the event is not emitted, and the listener would catch a later error.
  if (isContained && !isCaptured) process.once('uncaughtException', () => {})
  // Without a listener, Node.js prints the error itself.
  if (!isContained && hasListener && mayHideCrash) printUncontained(error)
  mayHideCrash = isContained && hasListener
  if (openTypes === 0) process.off('uncaughtExceptionMonitor', monitor)
}

/** Bypasses the member's logger, which may not be flushed before the process exits. */
function printUncontained(error: unknown): void {
  try {
    const heading = 'gyre contained an earlier error, but did not contain this uncaught exception:'
    writeSync(2, `${heading}\n${inspect(error)}\n`)
  } catch {
    // An exception from the monitor would keep the error from reaching the application's listeners.
  }
}

/**
 * If the application listens for unhandled rejections, they never reach the monitor. This listener
 * is therefore installed for exactly as long as the application has one.
 */
const onRejection = Object.assign((error: unknown) => void containStrayError(error, true, true), {
  [OWN_LISTENER]: true,
})

function rejectionListeners(): object[] {
  return process.listeners('unhandledRejection')
}

function listenerAdded(event: unknown, listener: object): void {
  if (event !== 'unhandledRejection' || OWN_LISTENER in listener) return
  if (!rejectionListeners().includes(onRejection)) process.prependListener(event, onRejection)
}

function listenerRemoved(event: unknown): void {
  if (event !== 'unhandledRejection') return
  const isOnlyOwn = rejectionListeners().every((listener) => OWN_LISTENER in listener)
  if (isOnlyOwn) process.off(event, onRejection)
}
