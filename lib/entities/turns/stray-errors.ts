import { writeSync } from 'node:fs'
import { inspect } from 'node:util'
import { type StrayVerdict, turns } from './turn-context.js'

// A stray error is an unhandled rejection or an uncaught exception. gyre never keeps a listener that
// changes what Node.js does with such an error. The monitor sees the error first, and adds a listener
// for that one error if it comes from a turn. Bun needs an exception to that rule.
//
// An error is attributed by its async context. A listener runs in the context of the code that emits its
// event, so its error is not contained if the emitter was created outside the turn. Deno also loses the
// context of an exception in a timer or a socket's listener, and Bun loses that of `queueMicrotask`.

/** The state below belongs to the real process, whereas the global may refer to a simulated one. */
const { process } = globalThis

/** Identifies the listeners of all copies of gyre, which are not the application's. */
const OWN_LISTENER = Symbol.for('gyre.strayErrors')

/** Unless a flag selects a mode of Node.js, Bun exits on a rejection without calling the monitor. */
const SKIPS_MONITOR =
  'Bun' in globalThis && !process.execArgv.some((flag) => flag.startsWith('--unhandled-rejections'))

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
    if (SKIPS_MONITOR) listenForRejections()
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
 * is therefore installed for exactly as long as the application has one, or always if `SKIPS_MONITOR`.
 */
function onRejection(reason: unknown): void {
  const listeners = rejectionListeners()
  if (!SKIPS_MONITOR || !listeners.every(isOwn)) return void containStrayError(reason, true, true)
  if (listeners.length === 0 || listeners.some((one) => one[OWN_LISTENER](reason))) return
  // The rejection is repeated without listeners, so that the runtime handles it as it would without gyre.
  process.removeAllListeners('unhandledRejection')
  void Promise.reject(reason)
  setImmediate(() => listeners.forEach((one) => process.prependListener('unhandledRejection', one)))
}

/** The listener of any copy can thereby offer a rejection to the turns of this copy. */
Object.assign(onRejection, {
  [OWN_LISTENER]: (error: unknown) => containStrayError(error, true) === 'contained',
})

type OwnListener = typeof onRejection & { readonly [OWN_LISTENER]: (error: unknown) => boolean }

function isOwn(listener: object): listener is OwnListener {
  return OWN_LISTENER in listener
}

function listenForRejections(): void {
  if (rejectionListeners().includes(onRejection)) return
  process.prependListener('unhandledRejection', onRejection)
}

function rejectionListeners(): object[] {
  return process.listeners('unhandledRejection')
}

function listenerAdded(event: unknown, listener: object): void {
  if (event === 'unhandledRejection' && !isOwn(listener)) listenForRejections()
}

function listenerRemoved(event: unknown): void {
  if (event !== 'unhandledRejection' || SKIPS_MONITOR) return
  if (rejectionListeners().every(isOwn)) process.off(event, onRejection)
}
