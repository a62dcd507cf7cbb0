import { GyreError, errorMessage } from '../../base/error.js'
import { Unrepresentable, encodeJson } from '../../base/exact-json.js'

const REMEDY = 'use plain data, or pass a codec, such as json() to accept the conversions of JSON'

/** Converts values to and from bytes. */
export interface Codec<T> {
  encode(value: T): Uint8Array
  /** Decodes a value. May throw if the bytes are invalid. */
  decode(bytes: Uint8Array): T
}

/**
 * Returns a codec for UTF-8 JSON, in which an empty body represents `undefined`. Unlike the default
 * codec, it accepts the conversions of `JSON.stringify`, so a `Date` arrives as a string, a `Map` as
 * `{}`, and `NaN` as `null`.
 */
export function json<T>(): Codec<T> {
  return {
    encode: (value) => Buffer.from(value === undefined ? '' : JSON.stringify(value)),
    decode: decodeJson,
  }
}

/** The error for a result that cannot be sent. Its handler has run, so the request is never retried. */
export class RejectedResultError extends GyreError {}

/**
 * Returns the default codec. It writes the format of `json`, but rejects a value that would arrive
 * changed with `BAD_VALUE`. The error's message starts with `root`, and continues with the path.
 */
export function exactJson<T>(root: string, Rejection: typeof GyreError = GyreError): Codec<T> {
  return {
    encode(value) {
      try {
        return Buffer.from(value === undefined ? '' : encodeJson(value))
      } catch (error) {
        if (!(error instanceof Unrepresentable)) throw error
        throw new Rejection('BAD_VALUE', error.describe(root, REMEDY))
      }
    },
    decode: decodeJson,
  }
}

/** Returns the default codec for the results of a user's function, which `source` names. */
export function exactResults<T>(source: string): Codec<T> {
  return exactJson(`${source} has run, but result`, RejectedResultError)
}

function decodeJson<T>(bytes: Uint8Array): T {
  if (bytes.length === 0) return undefined as T
  return JSON.parse((Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes)).toString()) as T
}

/**
 * Decodes bytes with a codec. `what` names their source in the error message.
 * @throws GyreError `BAD_BODY`
 */
export function decodeWith<T>(codec: Codec<T>, bytes: Uint8Array, what: string): T {
  try {
    return codec.decode(bytes)
  } catch (cause) {
    const message = `${what}: the codec could not decode ${bytes.length} bytes: ${errorMessage(cause)}`
    throw new GyreError('BAD_BODY', message, { cause })
  }
}
