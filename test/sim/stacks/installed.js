// Checks the named stacks of the working directory, or all of them, at three seeds. See all.js.
import { simulate } from 'gyre/sim'
import { checkStack, EXPECTED } from './stack-check.js'

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(EXPECTED)
let passed = 0
for (const name of names) {
  try {
    for (const seed of [1, 2, 3]) await checkStack(simulate, process.cwd(), name, seed)
    passed++
    console.log(`pass ${name}`)
  } catch (error) {
    console.log(`FAIL ${name}: ${error.stack}`)
  }
}
console.log(`${passed} of ${names.length} stacks pass`)
process.exit(passed === names.length ? 0 : 1)
