// Plausible bugs that the tests must notice: `node test/mutate/planted-bugs.js [NAME...]`. Each bug
// is applied while the source is loaded, so no file changes. Exits with 1 unless every bug is detected.
import { spawnSync } from 'node:child_process'
import { BUGS, mutantOf } from './bug-list.js'
import { verdictOn } from './verdict.js'

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(BUGS)
const unknown = names.find((name) => !Object.hasOwn(BUGS, name))
if (unknown !== undefined) {
  console.error(`found no bug "${unknown}"; the names are ${Object.keys(BUGS).join(', ')}`)
  process.exit(64)
}

function runTest({ test, title }, mutant) {
  const env = {
    TAP_TIMEOUT: '600',
    ...process.env,
    TAP_BAIL: '1',
    TAP_GREP: String(title),
    MUTANT: JSON.stringify(mutant),
  }
  // The form of the test that CI runs must detect the bug.
  delete env.TEST_ROUNDS
  const args = ['--import=./test/typescript.mjs', test]
  return spawnSync(process.execPath, args, { env, encoding: 'utf8', maxBuffer: Infinity })
}

for (const name of names) {
  const bug = BUGS[name]
  const [isDetected, text] = verdictOn(bug, runTest(bug), runTest(bug, mutantOf(name)))
  console.log(`${isDetected ? 'ok    ' : 'not ok'}  ${name}: ${text}`)
  if (!isDetected) process.exitCode = 1
}
