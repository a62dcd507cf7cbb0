/** The violations that no test has reported yet. The code around an invariant may catch its error. */
export const violations: Error[] = []

/**
 * Checks an invariant in gyre's own tests and sweeps. Write `DEV: invariant(…)`, because the package
 * omits each statement with that label. Use `assert` if production code must check too.
 */
export function invariant(condition: boolean, expected: string): asserts condition {
  if (condition) return
  const error = new Error(`an invariant is violated: expected ${expected}`)
  violations.push(error)
  throw error
}
