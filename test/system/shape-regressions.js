// Runs the same seeds of the `shapes-*` sweeps on this build and on the last release, and fails if a
// timing, the number of false deaths or the number of lost slots is clearly worse.
//
//     npm run test:soak -- shape-regressions [--seeds 500] [--baseline FOLDER] [--build FOLDER]
//
// `--seeds` applies to each ring mode. A FOLDER is a built checkout.
import { execFileSync } from 'node:child_process'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { buildChecked } from '../../build/checked.js'
import { planOf } from '../../sim/scenarios/scenario.ts'
import { shippedScenarios } from '../../sim/scenarios/shipped.ts'
import { folderOf, PREVIOUS_RELEASE } from '../released/releases.ts'
import { compare, measure } from './shape-comparison.js'

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '500' },
    baseline: { type: 'string' },
    build: { type: 'string' },
  },
})
const folders = [values.build ?? (await buildChecked()), values.baseline ?? lastRelease()]
const builds = await Promise.all(
  folders.map((folder) => import(pathToFileURL(resolve(folder, 'dist/sim/index.js')).href)),
)
const results = [[], []]
const failedRuns = [0, 0]
const scenarios = shippedScenarios().filter(({ shape }) => shape !== undefined)
// Each mode gets its own seeds, because the same seed would repeat the detection of the same death.
for (let seed = 1; seed <= scenarios.length * Number(values.seeds); seed++) {
  const plan = planOf(scenarios[seed % scenarios.length], seed)
  for (const side of [0, 1]) {
    const skip = ({ message }) => {
      console.log(`Seed ${seed} of ${plan.name} failed on ${folders[side]}: ${message}`)
      failedRuns[side]++
      return {}
    }
    results[side].push(await measure(builds[side], plan, seed).catch(skip))
  }
}
console.log(`Times in ms, and numbers of runs, of ${folders[0]} and of ${folders[1]}`)
printRow('Measure', ['Runs', 'Build', 'Baseline'])
for (const { name, runs, ours, theirs, isWorse } of compare(...results)) {
  printRow(name, [runs, ours, theirs, isWorse ? 'WORSE' : ''])
  if (isWorse) process.exitCode = 1
}
// An earlier release may fail some runs outright, but enough runs must remain for a comparison.
if (failedRuns[0] > 0 || 2 * failedRuns[1] > results[1].length) process.exitCode = 1

/** Returns the folder of the last release, and builds the release if necessary. */
function lastRelease() {
  const args = ['--import=./test/typescript.mjs', 'test/released/build.ts']
  execFileSync(process.execPath, args, { stdio: 'inherit' })
  return folderOf(PREVIOUS_RELEASE)
}

function printRow(name, cells) {
  console.log([name.padEnd(46), ...cells.map((cell) => `${cell}`.padStart(9))].join('').trimEnd())
}
