import type { Failure } from '../calls/failure.js'
import { withMissingFields } from './missing-fields.js'

/** The errors that a missing field causes. The message of any other error belongs to the application. */
const ACCIDENTS = ['TypeError', 'RangeError', 'BAD_VALUE']
const MAX_DEPTH = 8
const MIGRATION = 'increase the option "version" and add the field in "migrate"'

/** Names the remedies if the stored state lacks a field of the initial state. Never throws. */
export function withMigrationHint(
  failure: Failure,
  initial: unknown,
  stored: () => unknown,
): Failure {
  let path: string | undefined
  let isFillable = false
  try {
    const state = stored()
    path = missingField(initial, state, 'state', MAX_DEPTH)
    isFillable =
      path !== missingField(initial, withMissingFields(state, initial), 'state', MAX_DEPTH)
  } catch {
    // The initial state can have getters, and a codec can fail.
  }
  if (path === undefined) return failure
  const remedy = isFillable
    ? 'set the option "fillMissingFields" to true'
    : 'give it a default with ??='
  const hint = `the stored entity lacks ${path}; if that field is new, ${remedy}, or ${MIGRATION}, which cannot be rolled back`
  const { name, code, message, stack = `${name}: ${message}` } = failure
  if (!ACCIDENTS.includes(name === 'GyreError' ? String(code) : name)) {
    return { ...failure, stack: `${stack}\n(${hint})` }
  }
  const longer = `${message} (${hint})`
  return { ...failure, message: longer, stack: stack.replace(message, () => longer) }
}

function missingField(
  initial: unknown,
  stored: unknown,
  path: string,
  depth: number,
): string | undefined {
  if (depth === 0 || !isRecord(initial) || !isRecord(stored)) return undefined
  for (const [name, value] of Object.entries(initial)) {
    const field = `${path}.${name}`
    const isMissing = value !== undefined && !(name in stored)
    const missing = isMissing ? field : missingField(value, stored[name], field, depth - 1)
    if (missing !== undefined) return missing
  }
  return undefined
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}
