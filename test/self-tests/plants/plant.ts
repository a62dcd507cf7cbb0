import type { Plan } from '../../../sim/plans/plan.js'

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

/** A class instance. Unlike `keyof`, an index into this type also reaches the private members. */
// oxlint-disable-next-line typescript/no-explicit-any -- only `any` admits every class
export type Instance = Record<string, any>

/** A method of `T`, which may be private, or `never` if `T` has no method of that name. */
export type Method<T extends Instance, Name extends string> = T[Name] extends (
  ...args: infer Args
) => infer Result
  ? (this: T, ...args: Args) => Result
  : never

/**
 * Replaces a method with the result of `make`, which receives the original method. Returns a
 * function that restores the original. The compiler checks the name and the signature against the
 * class. It also checks a private member that the replacement accesses as `this['name']`.
 *
 * gyre's classes use TypeScript's `private` modifier because `#private` methods cannot be replaced
 * in this way. Benchmarks showed no difference in speed between the two.
 */
export function replace<T extends Instance, Name extends string>(
  target: { readonly prototype: T },
  name: Name,
  make: NoInfer<(original: Method<T, Name>) => Method<T, Name>>,
): () => void {
  const methods: Instance = target.prototype
  const original = methods[name]
  methods[name] = make(original)
  return () => void (methods[name] = original)
}

/** Assigns to properties that are declared as read-only. */
export function overwrite<T extends object>(target: T, values: NoInfer<Partial<T>>): void {
  Object.assign(target, values)
}
