import { hash } from 'node:crypto'
import { badOption } from '../../base/error.js'
import { checkOptionNames, formatValue } from '../../base/option-validation.js'
import { KEY_RULE, isKey } from './call.js'

/** The length of the digest that stands for an id, on the wire and in the store. It holds 96 bits. */
export const CALL_ID_LENGTH = 16
/** 366 days. */
export const MAX_CALL_ID_TTL_MS = 31_622_400_000
const DIGEST = new RegExp(`^[\\w-]{${CALL_ID_LENGTH}}$`)

/**
 * Returns the digest of the `callId` in the second argument of `get`, if there is one.
 * @throws GyreError `BAD_OPTION`
 */
export function callIdOf(type: string, options: unknown): string | undefined {
  // `keys.map(carts.get)` passes an index.
  if (options === undefined || typeof options === 'number') return undefined
  const context = `${type}.get`
  if (typeof options !== 'object' || options === null)
    throw badOption(`${context}: expected options such as { callId }, got ${formatValue(options)}`)
  checkOptionNames({ callId: true }, options, context)
  const { callId } = options as { readonly callId?: unknown }
  if (callId === undefined) return undefined
  if (isKey(callId)) return digestOf([callId])
  const got = typeof callId === 'string' ? formatValue(callId.slice(0, 64)) : typeof callId
  throw badOption(`${context}: expected callId to be ${KEY_RULE}, got ${got}`)
}

export function digestOf(parts: readonly unknown[]): string {
  return hash('sha256', JSON.stringify(parts), 'base64url').slice(0, CALL_ID_LENGTH)
}

export function isDigest(text: string): boolean {
  return DIGEST.test(text)
}
