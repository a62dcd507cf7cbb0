// Plausible bugs that the quick tests must notice: `node test/mutate/planted-bugs.js [NAME...]`. Each bug
// is applied while the source is loaded, so no file changes. Exits with 1 if a bug passes its test, or if
// the bug names an invariant and fails elsewhere.
import { spawnSync } from 'node:child_process'
import { BUGS, mutantOf } from './bug-list.js'

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(BUGS)
const unknown = names.find((name) => !Object.hasOwn(BUGS, name))
if (unknown !== undefined) {
  console.error(`found no bug "${unknown}"; the names are ${Object.keys(BUGS).join(', ')}`)
  process.exit(64)
}

/** Returns the title of the first failed assertion, or undefined if the test passes. */
function firstFailure(test, mutant) {
  const env = { ...process.env, TAP_BAIL: '1', ...(mutant && { MUTANT: JSON.stringify(mutant) }) }
  const args = ['--import=./test/typescript.mjs', test]
  const { status, stdout } = spawnSync(process.execPath, args, { env, encoding: 'utf8' })
  return /^ *not ok \d+ - (.*)/m.exec(stdout)?.[1] ?? (status === 0 ? undefined : 'a crash')
}

const controls = new Map()

/** Returns whether a bug is noticed as it should be, and the failure or the problem. */
function verdictOn(name) {
  const { test, invariant } = BUGS[name]
  if (!controls.has(test)) controls.set(test, firstFailure(test))
  const control = controls.get(test)
  if (control !== undefined) return [false, `${test} fails without the bug: ${control}`]
  const failure = firstFailure(test, mutantOf(name))
  if (failure === undefined) return [false, `${test} passes`]
  if (invariant !== undefined && !failure.includes(`is violated: expected ${invariant}`))
    return [false, `${test} fails elsewhere than at the invariant: ${failure}`]
  return [true, failure]
}

for (const name of names) {
  const [isNoticed, text] = verdictOn(name)
  console.log(`${isNoticed ? 'ok    ' : 'not ok'}  ${name}: ${text}`)
  if (!isNoticed) process.exitCode = 1
}
