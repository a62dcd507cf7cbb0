// Runs every scenario and experiment of `npm run sim` with its defaults, and fails if any of them
// fails. Names on the command line restrict the run to those scenarios and experiments.
//
//     npm run test:soak -- built-ins -- [NAME...]
import { execFileSync, spawnSync } from 'node:child_process'
import { buildChecked, simCommandOf } from '../../build/checked.js'

const SIM = simCommandOf(await buildChecked())

function listedNames() {
  const list = execFileSync(process.execPath, [...SIM, 'list', '--json'], { encoding: 'utf8' })
  const { scenarios, experiments } = JSON.parse(list)
  return [...scenarios, ...experiments].map(({ name }) => name)
}

const names = process.argv.length > 2 ? process.argv.slice(2) : listedNames()
const failed = []
for (const name of names) {
  const from = performance.now()
  const { status, signal, stdout } = spawnSync(process.execPath, [...SIM, 'run', name], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  const seconds = ((performance.now() - from) / 1_000).toFixed(1)
  const verdict = status === 0 ? 'passed' : `FAILED with ${signal ?? `exit code ${status}`}`
  console.log(`${name}: ${verdict} after ${seconds} s`)
  if (status === 0) continue
  process.stdout.write(stdout)
  failed.push(name)
}
console.log(`${names.length - failed.length} of ${names.length} passed`)
if (failed.length > 0) {
  console.error(`failed: ${failed.join(', ')}`)
  process.exitCode = 1
}
