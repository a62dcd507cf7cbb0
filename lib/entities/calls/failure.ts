import { isDeepStrictEqual } from 'node:util'
import { attempt, propertyOf } from '../../base/attempt.js'
import { GyreError, type GyreErrorCode, errorMessage } from '../../base/error.js'
import { packStack, unpackStack } from '../../base/portable-stack.js'
import { truncate } from '../../base/truncate.js'

const MAX_TEXT_LENGTH = 8_192
/** The most causes that are copied. The limit also ends a circular chain. */
const MAX_CAUSES = 4
/** `hadNoEffect` describes one call, and is wrong for a method that passes the error of that call on. */
const RESERVED_NAMES = ['name', 'message', 'code', 'stack', 'hadNoEffect']

/** An error that a turn has thrown. */
export interface Failure {
  readonly name: string
  readonly message: string
  readonly code?: string | number | undefined
  readonly stack?: string | undefined
  /** The cause, if it is an error. Any other cause is one of the properties. */
  readonly cause?: Failure | undefined
  /** The error's other own properties that JSON can represent. */
  readonly properties?: Readonly<Record<string, unknown>> | undefined
  /** Set only by an owner that has refused an outermost call. Such a failure is never stored. */
  readonly hadNoEffect?: true | undefined
  /** The encoded form of `GyreError.firstResult`. Such a failure is never stored. */
  readonly firstResult?: string | undefined
}

/** Describes any thrown value. This function never throws. */
export function failureOf(thrown: unknown, causes: number = MAX_CAUSES): Failure {
  const text = (property: string): string | undefined => {
    const value = propertyOf(thrown, property)
    return typeof value === 'string' ? truncate(value, MAX_TEXT_LENGTH) : undefined
  }
  const code = propertyOf(thrown, 'code')
  const cause = propertyOf(thrown, 'cause')
  const stack = propertyOf(thrown, 'stack')
  const isCausedByError = typeof propertyOf(cause, 'stack') === 'string'
  const properties = propertiesOf(thrown, isCausedByError)
  return {
    name: text('name') ?? 'Error',
    message: text('message') ?? truncate(describe(thrown), MAX_TEXT_LENGTH),
    code: Number.isFinite(code) ? (code as number) : text('code'),
    stack: typeof stack === 'string' ? truncate(packStack(stack), MAX_TEXT_LENGTH) : undefined,
    ...(isCausedByError && causes > 0 && { cause: failureOf(cause, causes - 1) }),
    ...(properties !== undefined && { properties }),
  }
}

/** Creates the error that the caller receives, which is the same for local and remote entities. */
export function errorOf(failure: Failure): Error {
  const { name, message, code, stack, cause, properties } = failure
  const options = cause && { cause: errorOf(cause) }
  const error =
    name === 'GyreError'
      ? new GyreError(code as GyreErrorCode, message, options)
      : new Error(message, options)
  const field = { writable: true, configurable: true }
  Object.defineProperty(error, 'name', { ...field, value: name })
  if (stack !== undefined) error.stack = unpackStack(stack)
  // The copy keeps a local caller from changing the receipt.
  for (const [key, value] of Object.entries(structuredClone(properties ?? {}))) {
    Object.defineProperty(error, key, { ...field, value, enumerable: true })
  }
  return code === undefined ? error : Object.assign(error, { code })
}

/** Like `errorOf`, for the outcome of a call whose values have this codec. */
export function errorOfCall(failure: Failure, codec: { decode(text: string): unknown }): Error {
  const [error, { firstResult }] = [errorOf(failure), failure]
  return firstResult === undefined
    ? error
    : Object.assign(error, { firstResult: codec.decode(firstResult) })
}

/** Tells the caller of a call that has failed that a retry is safe. */
export function withNoEffect<T extends object>(error: T): T {
  return Object.assign(error, { hadNoEffect: true })
}

/** Returns whether an error, a failure or one of their causes stems from the memory of a call id. */
export function isRememberedError(error: unknown, causes: number = MAX_CAUSES): boolean {
  if (propertyOf(propertyOf(error, 'properties') ?? error, 'isRemembered') === true) return true
  const cause = propertyOf(error, 'cause')
  return cause !== undefined && causes > 0 && isRememberedError(cause, causes - 1)
}

/** Validates a failure from the network. */
export function isFailure(value: unknown, causes: number = MAX_CAUSES): value is Failure {
  const { name, message, cause, properties = {} } = (value ?? {}) as Partial<Failure>
  const hasValidCause = cause === undefined || (causes > 0 && isFailure(cause, causes - 1))
  const hasText = typeof name === 'string' && typeof message === 'string'
  return hasText && typeof properties === 'object' && hasValidCause
}

/** Returns the form of a failure that a receipt stores. */
export function withoutStacks({ cause, ...failure }: Failure): Failure {
  return { ...failure, stack: undefined, ...(cause && { cause: withoutStacks(cause) }) }
}

/**
 * Rejects with the error after adding the functions that are awaiting the result to its stack. V8 finds
 * those functions by following the promises, so a call that succeeds pays nothing for a stack trace.
 */
export async function rejectWithCallers(reason: unknown): Promise<never> {
  // The caller's promise starts to follow this function's promise in the second microtask.
  await Promise.resolve()
  await Promise.resolve()
  const callers = new Error().stack?.split('\n').filter((line) => line.includes(' at async '))
  const stack = propertyOf(reason, 'stack')
  if (typeof stack === 'string' && callers?.length) {
    Reflect.set(reason as Error, 'stack', [stack, ...callers].join('\n'))
  }
  throw reason
}

/** Describes a thrown value that has no message. A plain object would be "[object Object]". */
function describe(thrown: unknown): string {
  return (typeof thrown === 'object' ? toJson(thrown) : undefined) ?? errorMessage(thrown)
}

/** Copies the properties that survive JSON unchanged, up to a total size. */
function propertiesOf(thrown: unknown, isCausedByError: boolean): Failure['properties'] {
  const entries: [string, unknown][] = []
  let length = 0
  for (const name of namesOf(thrown)) {
    if (RESERVED_NAMES.includes(name) || (name === 'cause' && isCausedByError)) continue
    const json = toJson(propertyOf(thrown, name))
    if (json === undefined || length + name.length + json.length > MAX_TEXT_LENGTH) continue
    length += name.length + json.length
    entries.push([name, JSON.parse(json)])
  }
  return entries.length > 0 ? Object.fromEntries(entries) : undefined
}

function namesOf(thrown: unknown): Iterable<string> {
  if (typeof thrown !== 'object') return []
  return attempt(() => new Set([...Object.keys(thrown as object), 'cause'])) ?? []
}

function toJson(value: unknown): string | undefined {
  const json = attempt(() => JSON.stringify(value))
  if (json === undefined) return undefined
  return attempt(() => isDeepStrictEqual(value, JSON.parse(json))) ? json : undefined
}
