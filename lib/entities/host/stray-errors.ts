import { type StrayVerdict, turns } from './turn-context.js'

// A stray error is an unhandled rejection or an uncaught exception. gyre never keeps a listener that
// changes what Node.js does with such an error. The monitor sees the error first, and adds a listener
// for that one error if it comes from a turn.

/** Identifies the listeners of all copies of gyre, which are not the application's. */
const OWN_LISTENER = Symbol.for('gyre.strayErrors')

let openTypes = 0

/**
 * @internal Reports an error that has escaped from the current async context, and rolls its turn
 * back. Returns undefined if the context does not belong to a turn.
 */
export function containStrayError(error: unknown, isRejection: boolean): StrayVerdict | undefined {
  return turns.getStore()?.judgeStrayError(error, isRejection)
}

/** Watches the process for stray errors, until the returned function is called. */
export function watchStrayErrors(): () => void {
  if (++openTypes === 1) {
    process.on('uncaughtExceptionMonitor', monitor)
    process.on('newListener', listenerAdded).on('removeListener', listenerRemoved)
    for (const listener of rejectionListeners()) listenerAdded('unhandledRejection', listener)
  }
  return () => {
    if (--openTypes > 0) return
    process.off('uncaughtExceptionMonitor', monitor)
    process.off('newListener', listenerAdded).off('removeListener', listenerRemoved)
    process.off('unhandledRejection', onRejection)
  }
}

function monitor(error: Error, origin: string): void {
  const isContained = containStrayError(error, origin === 'unhandledRejection') === 'contained'
  // With a capture callback, the event is not emitted, and the listener would catch a later error.
  if (isContained && !process.hasUncaughtExceptionCaptureCallback()) {
    process.once('uncaughtException', () => {})
  }
}

/**
 * If the application listens for unhandled rejections, they never reach the monitor. This listener
 * is therefore installed for exactly as long as the application has one.
 */
const onRejection = Object.assign((error: unknown) => void containStrayError(error, true), {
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
