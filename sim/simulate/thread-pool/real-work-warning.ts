import { SimError } from '../../plans/sim-error.js'
import { userFrames } from '../context/call-site.js'
import { type ProcessContext, runOutside } from '../context/process-context.js'
import { orAllow } from '../context/omissions.js'

const MESSAGES: Record<Kind, string> = {
  timer:
    'started a real timer, which the simulator cannot control, because the timer function was obtained before the simulation started; ' +
    "call the global setTimeout, or import the module's default export and call timers.setTimeout()" +
    orAllow('real-timers'),
  work:
    'started asynchronous work outside the simulator, such as file access, compression or cryptography; ' +
    'virtual time does not wait for that work, so requests may time out and the seed may not repeat; ' +
    'use the synchronous function, or do the work before the simulation',
  order:
    'ran several jobs of a native addon concurrently; ' +
    'virtual time waits for such jobs, but they finish in any order, so the seed may not repeat; ' +
    'await each job before you start the next, or use the synchronous function',
}

type Kind = 'timer' | 'work' | 'order'

const warned = new Set<Kind>()

/**
 * Reports each kind of work that the simulator cannot control, once per simulation. A timer fails the run,
 * because it misses its virtual time. Other work still finishes, so it causes only a warning.
 */
export function warnOfRealWork(kind: Kind, context: ProcessContext, frames: string[]): void {
  if (context.entry !== undefined && kind !== 'order') context.entry.hasRealWork = true
  if (warned.has(kind)) return
  warned.add(kind)
  const message = `${context.name} ${MESSAGES[kind]}`
  const detail = userFrames(context, frames).join('\n')
  const { simulation } = context
  if (kind !== 'timer')
    runOutside(() => process.emitWarning(message, { code: 'GYRE_REAL_WORK', detail }))
  else if (!simulation.allows('real-timers'))
    simulation.fail(new SimError('INCOMPLETE', `${message}\n${detail}`))
}

export function hasWarnedOf(kind: Kind): boolean {
  return warned.has(kind)
}

export function resetWarnings(): void {
  warned.clear()
}
