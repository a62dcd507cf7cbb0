import type { Declaration, Invoke } from '../tasks/declaration/task-declarations.js'
import type { JobContext } from './queue-types.js'

/** The most that a task allows. At the longest ordinary delay, these retries take two years. */
const RETRIES = 1_000_000

const RUN = Symbol('run')
/** A signal is expensive, so it is created only for a handler that reads it. */
const SIGNAL: PropertyDescriptor = {
  get(this: { readonly [RUN]: { readonly signal: AbortSignal } }): AbortSignal {
    return this[RUN].signal
  },
  enumerable: true,
}

/** Declares the function of the task that runs a job. All keys of a queue share this declaration. */
export function jobFunction(
  handler: (job: never, context: JobContext) => unknown,
  timeoutMs: number | undefined,
): Declaration {
  const invoke: Invoke = ({ key, attempt, args }, run, codec) => {
    const context = { key, id: codec.decode(args[1]), attempt, [RUN]: run }
    Object.defineProperty(context, 'signal', SIGNAL)
    return handler(codec.decode(args[0]) as never, context as typeof context & JobContext)
  }
  const [onEnd, keepFailedMs] = [undefined, undefined]
  return { work: handler, invoke, onEnd, runOn: 'any', retries: RETRIES, timeoutMs, keepFailedMs }
}
