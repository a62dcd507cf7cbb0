// Plausible bugs that the quick tests must notice: `node test/mutate/planted-bugs.js [NAME...]`. Each bug
// is applied while the source is loaded, so no file changes. Exits with 1 if a bug passes its tests.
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
for (const name of names) {
  const { test } = BUGS[name]
  if (!controls.has(test)) controls.set(test, firstFailure(test))
  const [control, failure] = [controls.get(test), firstFailure(test, mutantOf(name))]
  if (control !== undefined)
    console.log(`not ok  ${name}: ${test} fails without the bug: ${control}`)
  else if (failure === undefined) console.log(`not ok  ${name}: ${test} passes`)
  else console.log(`ok      ${name}: ${failure}`)
  if (control !== undefined || failure === undefined) process.exitCode = 1
}
