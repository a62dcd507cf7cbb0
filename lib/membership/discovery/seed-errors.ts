import { isIP } from 'node:net'
import { GyreError } from '../../base/error.js'

const VARIABLE = /\$[({]?\w+[)}]?|\{\{.*?\}\}/
/** Matches the prefixes of other systems, such as `http://`, `dns+` and `dns:`. */
const PREFIX = /^(?:[a-z]+(?::\/+|\+)|[a-z]+:(?=[^:]+:\d+$))/i

const badSeed = (message: string): GyreError => new GyreError('BAD_ENDPOINT', message)
const quoted = (text: string): string => JSON.stringify(text)

/**
 * Rejects the mistakes that every kind of seed can have.
 * @throws GyreError `BAD_ENDPOINT`
 */
export function checkSeedText(seed: string): void {
  const [variable] = VARIABLE.exec(seed) ?? []
  if (variable !== undefined) {
    const advice = 'define it, or write its value'
    throw badSeed(`the variable ${variable} in ${quoted(seed)} was not expanded; ${advice}`)
  }
  if (seed.includes(',')) {
    throw badSeed(`expected one seed, got ${quoted(seed)}; split the list into an array`)
  }
}

/** Returns the reason why the port at the end of a seed is invalid, or undefined if it is valid. */
export function portProblemOf(seed: string): string | undefined {
  const [, port] = /:([^:\]]*)$/.exec(seed) ?? []
  if (port === undefined) return 'the port is missing'
  const isValid = /^\d{1,5}$/.test(port) && Number(port) > 0 && Number(port) <= 65_535
  return isValid ? undefined : `the port ${quoted(port)} is not a number from 1 to 65535`
}

/** Returns the error for a seed that is not a valid `host:port`. */
export function hostSeedError(seed: string): GyreError {
  const expected = `expected a seed such as "10.0.0.5:7946" or "api-1:7946", got ${quoted(seed)}`
  return badSeed(seed === '' ? expected : `${expected}; ${hostProblemOf(seed)}`)
}

function hostProblemOf(seed: string): string {
  const [prefix] = PREFIX.exec(seed) ?? []
  if (prefix !== undefined) {
    return `replace the prefix ${quoted(prefix)} with "srv:" for SRV records, or else remove it`
  }
  if (isIP(seed) === 6) return 'the port is missing'
  const host = seed.slice(0, seed.lastIndexOf(':'))
  return portProblemOf(seed) ?? `${quoted(host)} is not a host name or an IP address`
}
