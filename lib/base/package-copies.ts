import { badOption } from './error.js'
import { VERSION } from './version.js'

// A bundler can load gyre more than once in a process, and each copy has its own classes and module
// variables. Whatever is registered on a cluster or a ring is therefore stored on that object.

const ATTACHMENTS = Symbol.for('gyre.attachments')
const COPY = Symbol.for('gyre.copy')
const THIS_COPY = {}

interface Attachments {
  readonly version: string
  readonly values: Map<string, unknown>
}

/**
 * Returns the value that any copy of gyre has attached to `owner`, and creates it on the first call.
 * @throws GyreError `BAD_OPTION` if another version has attached values, whose format may differ
 */
export function attached<T>(owner: object, name: string, create: () => T): T {
  if (!Object.hasOwn(owner, ATTACHMENTS))
    Object.defineProperty(owner, ATTACHMENTS, { value: { version: VERSION, values: new Map() } })
  const { version, values } = Reflect.get(owner, ATTACHMENTS) as Attachments
  if (version !== VERSION) {
    const problem = `gyre ${VERSION} cannot use an object of gyre ${version}`
    throw badOption(`${problem}, which this program has loaded too; install only one version`)
  }
  return values.getOrInsertComputed(name, create) as T
}

/** Marks an object, and all objects that inherit from it, as usable only by this copy of gyre. */
export function bindToThisCopy<T extends object>(target: T): T {
  return Object.defineProperty(target, COPY, { value: THIS_COPY })
}

/**
 * `subject` starts the message of the error, which continues with "another copy of gyre".
 * @throws GyreError `BAD_OPTION` if another copy has bound the value
 */
export function rejectOtherCopy(value: unknown, subject: string): void {
  if ((Object(value)[COPY] ?? THIS_COPY) === THIS_COPY) return
  const cause = 'this program has loaded gyre twice, as separate bundles or installations do'
  const advice = 'register all entities in one bundle, and share the results through globalThis'
  throw badOption(`${subject} another copy of gyre, because ${cause}; ${advice}`)
}
