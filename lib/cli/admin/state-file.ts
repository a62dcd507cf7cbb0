import { isDeepStrictEqual } from 'node:util'
import { parseJson } from '../../base/attempt.js'
import { errorMessage } from '../../base/error.js'
import { parseStrictJson } from '../../base/strict-json.js'
import type { EntityDetails } from '../../entities/index.js'
import { UsageError, readExactText } from '../../terminal/index.js'
import { entityName } from './entity-view.js'

/** It leaves room for the indentation of the largest state. */
const MAX_FILE_BYTES = 16 * 1_024 * 1_024
const USE_WHOLE_OUTPUT = "edit and pass the whole output of 'gyre entities show --json'"

/** The contents of the file of `gyre entities replace`. Only the output of `show` has a version and a revision. */
export type Replacement = Pick<EntityDetails, 'state' | 'encodedState' | 'version' | 'revision'>

/**
 * Reads the whole output of `show --json`, or a bare state, which is a codec's text if `isEncoded`.
 * @throws UsageError if the file is invalid, or if its meaning for the stored entity is ambiguous
 */
export function readReplacement(
  file: string,
  isEncoded: boolean,
  stored: EntityDetails,
): Replacement {
  const text = readExactText(file, MAX_FILE_BYTES)
  const reject = (problem: string | undefined): void => {
    if (problem !== undefined) throw new UsageError(`${file}: ${problem}`)
  }
  let value: unknown
  try {
    value = parseStrictJson(text)
  } catch (error) {
    if (!isEncoded) reject(`expected the state as JSON: ${errorMessage(error)}`)
  }
  if (has(value, 'ownerVersion') && has(value, 'lastErrors')) {
    const { state, encodedState, version, revision } = value as EntityDetails
    reject(problemOfOutput(value as EntityDetails, stored))
    return { state, encodedState, version, revision }
  }
  const ambiguity = ambiguityOf(value, isEncoded, stored)
  reject(ambiguity && `${ambiguity}; ${USE_WHOLE_OUTPUT}`)
  if (!isEncoded) return { state: value }
  return { encodedState: text === stored.encodedState ? text : text.replace(/\r?\n$|\r$/, '') }
}

/** Returns whether a file contains what `show` would print now. */
export function isUnedited(
  { revision: _revision, ...replacement }: Replacement,
  { state, encodedState, version }: EntityDetails,
): boolean {
  return isDeepStrictEqual(replacement, { state, encodedState, version })
}

function problemOfOutput(shown: EntityDetails, stored: EntityDetails): string | undefined {
  if (shown.type !== stored.type || shown.key !== stored.key) {
    return `the file describes ${entityName(shown)}, not ${entityName(stored)}; to copy the state, change "type" and "key" in the file, and add --overwrite`
  }
  if (has(shown, 'state') === has(shown, 'encodedState')) {
    return 'expected the file to contain exactly one of "state" and "encodedState"'
  }
  if (Number.isInteger(shown.version) && shown.version! >= 1) return undefined
  return 'expected "version" to be an integer of at least 1, which is the version of the state in the file'
}

/** Returns why a bare state may not mean what it seems to. `value` is undefined unless the file is JSON. */
function ambiguityOf(
  value: unknown,
  isEncoded: boolean,
  stored: EntityDetails,
): string | undefined {
  const { state, encodedState, version, ownerVersion } = stored
  // The text of many codecs is JSON too, and is then easily confused with the state.
  const current = encodedState === undefined ? state : parseJson(encodedState)
  if (value === null && current !== null) {
    return 'the file contains only null, which is what jq prints for a missing field'
  }
  if (version === undefined) return undefined
  if (version !== ownerVersion) {
    return `the file does not give the version of its state, and the stored state has version ${version} while the code has version ${ownerVersion}`
  }
  const field = encodedState === undefined ? 'state' : 'encodedState'
  const isExcerpt = has(value, field) && (has(value, 'version') || Object.keys(value!).length === 1)
  if (isExcerpt && !has(current, field) && isLike(Object(value)[field], stored[field])) {
    return `the file seems to contain only some fields of the output of 'show'`
  }
  if (encodedState === undefined) return undefined
  if (typeof value === 'string' && !(isEncoded && typeof current === 'string')) {
    return "the file contains a JSON string, which may be the codec's text in quotes"
  }
  if (isEncoded || !isDeepStrictEqual(value, current)) return undefined
  return "the file contains the codec's text, but --encoded is missing"
}

/** Returns whether a value could be an edit of the stored one. Anything can replace null, or become null. */
function isLike(value: unknown, stored: unknown): boolean {
  if (value === null || stored === null) return true
  return typeof value === typeof stored && Array.isArray(value) === Array.isArray(stored)
}

function has(value: unknown, name: string): boolean {
  return Object.hasOwn(Object(value), name)
}
