import { GyreError } from './error.js'
import { hasRoundedInteger, measureJson } from './json-scanner.js'

/**
 * The most brackets, separators and quotes of names. A state of 1 MiB cannot have more, and each of them
 * can take about a hundred bytes of the heap once it is parsed.
 */
const MAX_PUNCTUATION = 1_100_000
/** It is twice the depth of the deepest state, and far below the depth that overflows the stack. */
const MAX_DEPTH = 1_000

/**
 * Parses JSON that an operator has written. It rejects text that is too expensive to parse, and text of
 * which `JSON.parse` would silently lose a part.
 * @throws GyreError `MESSAGE_TOO_LARGE`, `BAD_VALUE`; SyntaxError
 */
export function parseStrictJson(text: string): unknown {
  const { containers, maxDepth, commas, colons } = measureJson(text)
  if (maxDepth > MAX_DEPTH) throw badValue(`the JSON is nested too deeply (${maxDepth} levels)`)
  if (2 * containers + commas + 3 * colons > MAX_PUNCTUATION) {
    throw new GyreError('MESSAGE_TOO_LARGE', 'the JSON contains more values than fit into 1 MiB')
  }
  const value: unknown = JSON.parse(text)
  if (countMembers(value) < colons) throw badValue('an object contains the same name twice')
  if (/\d{16}/.test(text) && hasRoundedInteger(text)) {
    throw badValue('JavaScript would round an integer; write it as a string')
  }
  return value
}

/** @throws GyreError if a number is infinite, because it would be written as null */
function countMembers(value: unknown): number {
  if (value === Infinity || value === -Infinity) throw badValue('a number is too large')
  if (typeof value !== 'object' || value === null) return 0
  const children: unknown[] = Array.isArray(value) ? value : Object.values(value)
  let count = children === value ? 0 : children.length
  for (const child of children) count += countMembers(child)
  return count
}

function badValue(problem: string): GyreError {
  return new GyreError('BAD_VALUE', problem)
}
