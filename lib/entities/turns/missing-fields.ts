import { appended } from '../../base/appended.js'
import { badOption } from '../../base/error.js'
import { entityName } from '../calls/call.js'
import { type TurnContext, construct } from '../definition/entity.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import { type EntityRecord, NO_FIELDS } from '../records/entity-record.js'

// A stored state can lack a top-level field of the initial state because the field is new, or because
// the entity has removed it. The record's list `removed` tells the two cases apart.

type Fields = Record<string, unknown>

/** Runs the field initialisers of the class outside a turn. */
export function initialStateOf({ Class, env }: EntityDefinition, key: string): unknown {
  return construct(Class, { key, env } as TurnContext).state
}

export function fieldsOf(state: unknown): readonly string[] {
  return isPlainObject(state) ? Object.keys(state) : NO_FIELDS
}

/**
 * Returns a stored state with the fields that it must receive, or the same value if there are none.
 * `unmigrated` lists the fields that the state had before `migrate`, which may have removed some.
 * @throws GyreError `BAD_OPTION` if neither the record nor the options determine whether a field is new
 */
export function withNewFields(
  { name: type, fillMissingFields }: EntityDefinition,
  key: string,
  { removed }: EntityRecord,
  state: unknown,
  initial: unknown,
  unmigrated: readonly string[],
): unknown {
  if (fillMissingFields === false) return state
  const missing = missingFields(state, initial)
  if (missing.length === 0) return state
  if (fillMissingFields) return withFields(state, initial, missing)
  const known = new Set(unmigrated.concat(removed ?? NO_FIELDS))
  const added = missing.filter((name) => !known.has(name))
  if (added.length === 0) return state
  if (removed !== undefined) return withFields(state, initial, added)
  const problem = `${entityName(type, key)} cannot run, because its stored state lacks the field "${added[0]}", and its record does not show whether that field is new or was deleted`
  const advice =
    'set the option fillMissingFields to true if missing fields must get their initial values, or to false if they must stay absent'
  throw badOption(`${problem}; ${advice}`)
}

/** Returns a state with all top-level fields of the initial state that it lacks. */
export function withMissingFields(state: unknown, initial: unknown): unknown {
  const missing = missingFields(state, initial)
  return missing.length === 0 ? state : withFields(state, initial, missing)
}

/**
 * Returns the list `removed` for a state that is about to be stored. An `earlier` name stays even if
 * the initial state lacks it, because the code may have been rolled back.
 */
export function removedFields(
  state: unknown,
  initial: unknown,
  earlier: readonly string[] = NO_FIELDS,
): readonly string[] | undefined {
  if (!isPlainObject(state)) return undefined
  const kept = earlier.length === 0 ? earlier : earlier.filter((name) => !hasValue(state, name))
  if (!isPlainObject(initial)) return kept
  // A state that is a dictionary can have removed thousands of fields.
  let all: Set<string> | undefined
  for (const name in initial)
    if (!hasValue(state, name) && hasValue(initial, name)) (all ??= new Set(kept)).add(name)
  return all === undefined ? kept : [...all]
}

/** Returns the list `removed` for a state that an operator stores. Only the fields that vanish are added. */
export function removedByReplacement(
  definition: EntityDefinition,
  key: string,
  { state, removed }: EntityRecord,
  replacement: string,
): readonly string[] | undefined {
  if (state === '') return NO_FIELDS
  if (removed === undefined) return undefined
  try {
    const { codec } = definition
    const known = new Set([...removed, ...fieldsOf(codec.decode(state))])
    const all = removedFields(codec.decode(replacement), initialStateOf(definition, key), removed)
    return all?.filter((name) => known.has(name))
  } catch {
    // A repair must work even if the codec or the class is broken.
    return undefined
  }
}

function missingFields(state: unknown, initial: unknown): readonly string[] {
  if (!isPlainObject(state) || !isPlainObject(initial)) return NO_FIELDS
  let missing: string[] | undefined
  for (const name in initial)
    if (!Object.hasOwn(state, name) && hasValue(initial, name)) missing = appended(missing, name)
  return missing ?? NO_FIELDS
}

function withFields(state: unknown, initial: unknown, names: readonly string[]): Fields {
  const entries = names.map((name) => [name, (initial as Fields)[name]])
  return { ...(state as Fields), ...Object.fromEntries(entries) }
}

function hasValue(fields: Fields, name: string): boolean {
  return fields[name] !== undefined && Object.hasOwn(fields, name)
}

/** An object from another realm, such as a test runner's sandbox, has a different `Object.prototype`. */
function isPlainObject(value: unknown): value is Fields {
  const prototype = typeof value === 'object' && value !== null && Object.getPrototypeOf(value)
  return Boolean(prototype) && (prototype === Object.prototype || !Object.getPrototypeOf(prototype))
}
