import { inspect } from 'node:util'
import { SimError } from '../../plans/sim-error.js'

/** A numeric string, such as the value of an environment variable, works like a number. */
export function checkDuration(what: string, value: number, unit: string = 'milliseconds'): void {
  if (Number.isNaN(Number(value))) reject(what, `a number of ${unit}`, value)
}

export function checkWord(what: string, word: string, known: readonly string[]): void {
  if (!known.includes(word)) reject(what, `one of ${known.join(', ')}`, word)
}

export function reject(what: string, expected: string, value: unknown): never {
  throw new SimError('USAGE', `${what}: expected ${expected}, got ${inspect(value)}`)
}
