import { SimError } from '../plans/sim-error.js'

/** Errors that have their context already. */
const annotated = new WeakSet<Error>()

/**
 * Adds to an error of a user's test what the members saw: to its stack, and to the message of a failed
 * assertion, which some test runners show alone. Returns the same error.
 */
export function withContext(error: unknown, describe: () => string): unknown {
  if (!(error instanceof Error) || error instanceof SimError || annotated.has(error)) return error
  annotated.add(error)
  const { stack, message } = error
  const longer = `${message}\n${describe()}`
  // Either may be read-only: then it stays as it is.
  if (typeof stack === 'string')
    Reflect.set(
      error,
      'stack',
      stack.replace(message, () => longer),
    )
  if (error.name === 'AssertionError') Reflect.set(error, 'message', longer)
  return error
}
