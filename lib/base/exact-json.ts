// JSON silently changes many values: a `Set` becomes `{}`, `NaN` becomes `null`, and a `Date` becomes a
// string. Every default codec therefore encodes with `encodeJson`, which rejects such values.

export const MAX_DEPTH = 500

export type Path = (string | number)[]

/** The reason why a value would not be decoded unchanged. */
export class Unrepresentable extends Error {
  /** The path from the root to the offending value. It grows while the error propagates. */
  readonly path: Path = []
  private readonly remedy: string | undefined

  constructor(problem: string, remedy?: string) {
    super(problem)
    this.remedy = remedy
  }

  /** Returns the path from `root`, the problem and its remedy, which defaults to `usualRemedy`. */
  describe(root: string, usualRemedy: string): string {
    return `${root}${formatPath(this.path)} ${this.message}; ${this.remedy ?? usualRemedy}`
  }
}

function notJson(what: string): Unrepresentable {
  return new Unrepresentable(`is ${what}, which JSON cannot represent`)
}

function formatPath(path: Path): string {
  const steps = path.slice(0, 32).map((step) => {
    return /^[a-z_$][\w$]*$/i.test(`${step}`) ? `.${step}` : `[${JSON.stringify(step)}]`
  })
  return steps.join('')
}

/**
 * Returns JSON from which `JSON.parse` restores the value. A stored state may contain no bare object.
 * @throws Unrepresentable
 */
export function encodeJson(value: unknown, isState: boolean = false): string {
  // Many results are counts, for which `JSON.stringify` is slow.
  if (Number.isInteger(value) && value !== 0) return String(value)
  return inspect(value, [], isState) ? stringifySigned(value) : JSON.stringify(value)
}

/**
 * Throws unless JSON can represent the value. Returns whether the value contains a negative zero.
 * A property that is undefined is allowed, because it reads the same once it has been omitted.
 */
function inspect(value: unknown, parents: object[], isState: boolean): boolean {
  if (value === null || isExactScalar(value)) return false
  if (typeof value === 'number') {
    if (Object.is(value, -0)) return true
    throw notJson(String(value))
  }
  if (typeof value !== 'object') {
    throw notJson(value === undefined ? 'undefined or missing' : `a ${typeof value}`)
  }
  if (parents.includes(value)) throw notJson('a circular reference')
  if (parents.push(value) > MAX_DEPTH) throw notJson(`nested more than ${MAX_DEPTH} levels deep`)
  checkPlain(value, isState)
  const isSigned = Array.isArray(value)
    ? inspectItems(value, parents, isState)
    : inspectProperties(value, parents, isState)
  parents.pop()
  return isSigned
}

/** Returns whether a value is a string, boolean or number that `JSON.stringify` preserves. */
function isExactScalar(value: unknown): boolean {
  if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0)
  return typeof value === 'string' || typeof value === 'boolean'
}

function inspectItems(items: unknown[], parents: object[], isState: boolean): boolean {
  let isSigned = false
  for (let at = 0; at < items.length; at++)
    if (inspectAt(at, items[at], parents, isState)) isSigned = true
  if (Object.values(items).length > items.length) throw notJson('an array with named properties')
  return isSigned
}

function inspectProperties(value: object, parents: object[], isState: boolean): boolean {
  let isSigned = false
  // V8 reads the properties in this form of loop without looking up their names.
  for (const name in value) {
    const child = (value as Record<string, unknown>)[name]
    // A numeric key needs a lookup, so the second lookup is skipped where its result does not matter.
    if (child === undefined || isExactScalar(child)) continue
    const isOwn = Object.prototype.hasOwnProperty.call(value, name)
    if (isOwn && inspectAt(name, child, parents, isState)) isSigned = true
  }
  return isSigned
}

function inspectAt(
  step: string | number,
  child: unknown,
  parents: object[],
  isState: boolean,
): boolean {
  try {
    return inspect(child, parents, isState)
  } catch (error) {
    if (error instanceof Unrepresentable) error.path.unshift(step)
    throw error
  }
}

function checkPlain(value: object, isState: boolean): void {
  const prototype = Object.getPrototypeOf(value) as object | null
  if (prototype !== (Array.isArray(value) ? Array.prototype : Object.prototype)) {
    checkPrototype(value, prototype, isState)
  }
  if (typeof (value as { toJSON?: unknown }).toJSON === 'function') {
    throw notJson('an object with a toJSON method')
  }
  if (Object.getOwnPropertySymbols(value).length > 0) throw notJson('an object with symbol keys')
}

function checkPrototype(value: object, prototype: object | null, isState: boolean): void {
  if (isBare(value)) {
    if (!isState) return
    throw new Unrepresentable(
      'is an object without the usual prototype, which it would gain when the state is loaded',
      'copy it with { ...value }',
    )
  }
  if (prototype === null) throw notJson('an array without a prototype')
  const Class: unknown = Object.hasOwn(prototype, 'constructor') && prototype.constructor
  if (typeof Class !== 'function') throw notJson('an object that inherits from another object')
  // Plain data from another realm, such as a test runner's sandbox, has different prototypes.
  if (Class.name !== (Array.isArray(value) ? 'Array' : 'Object')) {
    throw notJson(`an instance of ${Class.name || 'a class'}`)
  }
}

/** Like `JSON.stringify`, but writes a negative zero as `-0`, which `JSON.parse` restores. */
function stringifySigned(value: unknown): string {
  if (Object.is(value, -0)) return '-0'
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (Array.isArray(value)) return `[${value.map(stringifySigned).join(',')}]`
  const members = Object.entries(value)
    .filter(([, child]) => child !== undefined)
    .map(([name, child]) => `${JSON.stringify(name)}:${stringifySigned(child)}`)
  return `{${members.join(',')}}`
}

/**
 * Returns whether an object inherits nothing. Express creates such dictionaries without a prototype, and
 * Fastify with an empty prototype that has none.
 */
export function isBare(value: object): boolean {
  if (Array.isArray(value)) return false
  const prototype = Object.getPrototypeOf(value) as object | null
  return prototype === null || (Reflect.ownKeys(prototype).length === 0 && isBare(prototype))
}
