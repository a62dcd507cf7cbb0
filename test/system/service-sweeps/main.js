// Runs a simulated service through planned changes, single faults or the events of a fleet. Exits with code 1 if a
// plan fails.
//
//     node test/system/service-sweeps/main.js changes|faults|fleets [FLAGS] PLAN...
//
// A PLAN is a seed, a range such as 1..40, or a plan as JSON.
//
//     --build FOLDER   The built checkout to test. The default is a checked build of this one.
//     --fresh COUNT    Adds this number of seeds, which start at a random number.
//     --min-count N    Fails unless each kind of step or fault occurs this often, and almost no step is skipped.
//     --only TEXT      Plays only the plans whose JSON contains the text, such as '"layer":"http"'.
//     --progress       Prints each finished plan with its CPU time.
//     --set JSON       Overrides properties of each plan, even if the plan then breaks a condition.
//     --shrink         Prints the simplest plan that has the first failure of each failing plan.
//     --trace          Prints each plan, its options and its events. With --shrink, prints those of the result.
import { randomInt } from 'node:crypto'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { loadBuild } from '../../../bench/entities/build.js'
import { buildChecked } from '../../../build/checked.js'
import * as changes from './changes/sweep.js'
import { shortfallsOf } from './counts.js'
import * as faults from './faults/sweep.js'
import * as fleets from './fleets/sweep.js'
import { range } from './helpers.js'
import { play } from './play.js'
import { shrink } from './shrink.js'

const SWEEPS = { changes, faults, fleets }
const ENTRY_POINTS = ['./sim', './http', './objects', './cache', './entities', './entity-sockets']

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    build: { type: 'string' },
    fresh: { type: 'string' },
    'min-count': { type: 'string' },
    only: { type: 'string', default: '' },
    progress: { type: 'boolean' },
    set: { type: 'string', default: '{}' },
    shrink: { type: 'boolean' },
    trace: { type: 'boolean' },
  },
})
const [name, ...selection] = positionals

function exitWithUsage(message) {
  console.error(message)
  process.exit(64)
}

function plansOf(text) {
  if (text.startsWith('{')) return [JSON.parse(text)]
  const [, first, last = first] = /^(\d+)(?:\.\.(\d+))?$/.exec(text) ?? []
  if (first === undefined) exitWithUsage(`expected a seed, a range or JSON, got "${text}"`)
  return range(last - first + 1).map((at) => sweep.draw(Number(first) + at))
}

/** Plays a plan. With `isTraced`, also prints the plan, its options and its events. */
async function playOnce(plan, isTraced) {
  if (!isTraced) return play(gyre, sweep, plan)
  const lines = [JSON.stringify(plan), JSON.stringify(sweep.limitsOf(plan))]
  const trace = (now, ...words) => lines.push([now.toFixed(1), ...words].join(' '))
  const result = await play(gyre, sweep, plan, trace)
  console.log(lines.join('\n'))
  return result
}

/** Prints the failures of a plan, and returns its result. */
async function check(plan) {
  const result = await playOnce(plan, values.trace && !values.shrink)
  const [first] = result.failures.keys()
  if (first !== undefined) console.log(`seed ${plan.seed} (${sweep.describe(plan)})`)
  for (const [kind, detail] of result.failures) console.log(`  ${kind} ${detail.split('\n', 1)}`)
  if (!values.shrink || first === undefined) return result
  const smallest = await shrink(gyre, sweep, plan, first)
  if (values.trace) await playOnce(smallest, true)
  else if (smallest !== plan) console.log(`  the simplest plan is '${JSON.stringify(smallest)}'`)
  return result
}

if (!Object.hasOwn(SWEEPS, name))
  exitWithUsage(`expected "changes", "faults" or "fleets", got "${name}"`)
const sweep = SWEEPS[name]
const minCount = Number(values['min-count'] ?? 0)
if (!(minCount >= 0)) exitWithUsage(`--min-count: expected a number, got "${values['min-count']}"`)
if (values.fresh !== undefined) {
  const first = randomInt(1e6, 1e9)
  selection.push(`${first}..${first + Number(values.fresh) - 1}`)
  console.log(`the fresh seeds are ${selection.at(-1)}`)
}
const plans = selection
  .flatMap(plansOf)
  .filter((plan) => JSON.stringify(plan).includes(values.only))
  .map((plan) => Object.assign(plan, JSON.parse(values.set)))
if (plans.length === 0) exitWithUsage('no plan is selected; pass a range such as 1..40')

const gyre = await loadBuild(resolve(values.build ?? (await buildChecked())), ENTRY_POINTS)
const [totals, plansSeconds] = [{}, []]
let [failed, current] = [0, undefined]
// A violated invariant of the checked build ends the process.
process.on('exit', () => current && console.log(`seed ${current.seed} has ended the process`))
for (current of plans) {
  const before = process.cpuUsage()
  const { failures, counts } = await check(current)
  plansSeconds.push(process.cpuUsage(before).user / 1e6)
  if (values.progress)
    console.log(`${plansSeconds.at(-1).toFixed(1)} s: ${JSON.stringify(current)}`)
  if (failures.size > 0) failed++
  for (const [what, count] of Object.entries(counts)) totals[what] = (totals[what] ?? 0) + count
}
current = undefined
const counted = Object.keys(totals).toSorted()
console.log(`played: ${counted.map((what) => `${what} ${totals[what]}`).join(', ')}`)
const cpuSeconds = Math.round(process.cpuUsage().user / 1e6)
const median = plansSeconds.toSorted((one, other) => one - other)[plans.length >> 1].toFixed(1)
const cost = `${cpuSeconds} s of CPU time, and ${median} s for the median plan`
console.log(`${failed} of ${plans.length} plans fail (${cost})`)
const demands = { kinds: sweep.KINDS, minCount }
const shortfalls = minCount > 0 ? shortfallsOf(totals, demands) : []
for (const shortfall of shortfalls) console.log(shortfall)
process.exitCode = Number(failed + shortfalls.length > 0)
