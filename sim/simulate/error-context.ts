import { SimError } from '../plans/sim-error.js'

/** Errors that have already been annotated, so that the same text is not appended twice. */
const annotated = new WeakSet<Error>()

/**
 * Annotates an error from a user's test with each member's view of the cluster, and returns the
 * same error. The text is appended to the stack. For a failed assertion, it is also appended to the
 * message, because some test runners print only the message.
 */
export function withContext(error: unknown, describe: () => string): unknown {
  if (!(error instanceof Error) || error instanceof SimError || annotated.has(error)) return error
  annotated.add(error)
  const { stack, message } = error
  const longer = `${message}\n${describe()}`
  // `Reflect.set` is used because the error may be frozen, in which case it is left unchanged.
  if (typeof stack === 'string')
    Reflect.set(
      error,
      'stack',
      stack.replace(message, () => longer),
    )
  if (error.name === 'AssertionError') Reflect.set(error, 'message', longer)
  return error
}
