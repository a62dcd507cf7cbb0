/**
 * Returns a state with the top-level fields of the initial state that it lacks. Returns the same
 * value if no field is missing, or if either value is not a plain object.
 */
export function withMissingFields(state: unknown, initial: unknown): unknown {
  if (!isPlainObject(state) || !isPlainObject(initial)) return state
  const missing = Object.keys(initial).filter((name) => {
    return !Object.hasOwn(state, name) && initial[name] !== undefined
  })
  if (missing.length === 0) return state
  return { ...state, ...Object.fromEntries(missing.map((name) => [name, initial[name]])) }
}

/** An object from another realm, such as a test runner's sandbox, has a different `Object.prototype`. */
function isPlainObject(value: unknown): value is Record<string, unknown> {
  const prototype = typeof value === 'object' && value !== null && Object.getPrototypeOf(value)
  return Boolean(prototype) && Object.getPrototypeOf(prototype) === null
}
