import { assert } from '../../lib/base/error.js'
import type { Plan } from '../plans/plan.js'

/** A bug that can be planted in the engine, to see whether the checks find it. */
export interface Plant {
  readonly name: string
  readonly says: string
  /** The checks of which at least one must find it. */
  readonly finds: readonly string[]
  /** The plan in which it shows, if a swarm of the usual faults does not show it. */
  readonly where?: Partial<Plan>
  /** Plants the bug; returns a function that removes it. */
  plant(): () => void
}

/** The methods of a class, as a planted bug sees them. */
// oxlint-disable-next-line typescript/no-explicit-any -- private methods have no types from outside
export type Methods = Record<string, (...args: any[]) => any>

/** A part of the engine, as a planted bug sees it. */
// oxlint-disable-next-line typescript/no-explicit-any -- as above
export type Internals = any

/**
 * Replaces a method; `make` is given the original one. Returns a function that puts the original back.
 * For this, classes of gyre have `private` methods, and not `#private` ones, which cannot be replaced. Both
 * were measured to be equally fast.
 */
export function replace(
  target: { readonly prototype: object },
  name: string,
  // oxlint-disable-next-line typescript/no-explicit-any -- as above
  make: (original: (...args: any[]) => any) => (this: any, ...args: any[]) => unknown,
): () => void {
  const methods = target.prototype as Methods
  const original = methods[name]
  assert(typeof original === 'function', `there is a method ${name} to plant a bug in`)
  methods[name] = make(original) as Methods[string]
  return () => void (methods[name] = original)
}
