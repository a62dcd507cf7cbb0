import { assert } from '../../lib/base/error.js'
import type { Plan } from '../plans/plan.js'

/**
 * A deliberate bug that can be injected into gyre to test that the simulator's checks detect it.
 */
export interface Plant {
  readonly name: string
  readonly says: string
  /**
   * The names of the checks that can detect the bug. At least one of these checks must report a
   * violation when the bug is injected.
   */
  readonly finds: readonly string[]
  /**
   * The plan that exposes the bug. It is needed only if the default random faults are not enough.
   */
  readonly where?: Partial<Plan>
  /** Injects the bug and returns a function that removes it. */
  plant(): () => void
}

/** The methods of a class prototype, including the private ones. */
// oxlint-disable-next-line typescript/no-explicit-any -- private methods have no types from outside
export type Methods = Record<string, (...args: any[]) => any>

/** An internal object whose private members an injected bug accesses without type checking. */
// oxlint-disable-next-line typescript/no-explicit-any -- as above
export type Internals = any

/**
 * Replaces a method with the result of `make`, which receives the original method. Returns a
 * function that restores the original.
 *
 * gyre's classes use TypeScript's `private` modifier because `#private` methods cannot be replaced
 * in this way. Benchmarks showed no difference in speed between the two.
 */
export function replace(
  target: { readonly prototype: object },
  name: string,
  // oxlint-disable-next-line typescript/no-explicit-any -- as above
  make: (original: (...args: any[]) => any) => (this: any, ...args: any[]) => unknown,
): () => void {
  const methods = target.prototype as Methods
  const original = methods[name]
  assert(
    typeof original === 'function',
    `cannot inject the bug because the method "${name}" does not exist`,
  )
  methods[name] = make(original) as Methods[string]
  return () => void (methods[name] = original)
}
