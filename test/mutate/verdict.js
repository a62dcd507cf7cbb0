// Decides whether a test has detected a planted bug.

const firstFailureOf = ({ stdout }) => /^ *not ok \d+ - (.*)/m.exec(stdout)?.[1]

/**
 * Returns whether the bug is detected, and the failure or the problem. `control` and `planted` are the
 * test's processes without and with the bug. Only a failed assertion counts, because a busy machine can
 * cause a timeout, and a replacement that no longer compiles causes a crash.
 */
export function verdictOn({ test, invariant }, control, planted) {
  if (control.status !== 0)
    return [false, `${test} fails without the bug: ${firstFailureOf(control) ?? 'a crash'}`]
  const failure = firstFailureOf(planted)
  if (failure === undefined)
    return [false, `${test} ${planted.status === 0 ? 'passes' : 'crashes'}`]
  if (failure.startsWith('timeout!')) return [false, `${test} times out`]
  if (invariant !== undefined && !failure.includes(`is violated: expected ${invariant}`))
    return [false, `${test} fails elsewhere than at the invariant: ${failure}`]
  return [true, failure]
}
