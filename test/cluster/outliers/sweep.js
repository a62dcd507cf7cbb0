// Runs random faults on this build and on a release. It exits with code 1 if more requests fail for some
// kind of fault than the spread of the seeds explains, or if data or tasks are lost that the release keeps.
//
//     node test/cluster/outliers/sweep.js RELEASE_FOLDER [SEEDS] [KIND...]
import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { runFaults } from './fault-run.js'

const KINDS = {
  output: (draw) => ({ output: [draw(30, 90)] }),
  input: (draw) => ({ input: [draw(30, 90)], output: [draw(0, 1) * draw(30, 80)] }),
  flap: (draw) => ({ [draw(0, 2) ? 'flap' : 'deaf']: [draw(1, 20), draw(5, 20)] }),
  pause: (draw) => ({ pause: [draw(1, 12), draw(5, 25)] }),
  'hot-key': (draw) => ({ hotKey: [draw(1, 8), draw(5, 20)] }),
  'two-members': (draw) => ({ twoOutputs: [draw(50, 80)] }),
  'all-members': (draw) =>
    draw(0, 1) ? { uniform: [draw(5, 30)] } : { allPause: [draw(1, 6), 40] },
  'second-crash': (draw) => ({ ...halfBroken(draw), crashPeer: [draw(10, 140)] }),
  deploy: (draw) => ({ ...halfBroken(draw), deploy: [draw(20, 45)] }),
}
const SERVICES = ['available', 'majority', 'lease', 'memory', 'database']
const SIZES = [2, 3, 3, 4, 4, 4, 5, 5, 6, 8]

function halfBroken(draw) {
  return [{ output: [80] }, { flap: [10, 20] }, { pause: [10, 20] }][draw(0, 2)]
}

function planOf(kind, seed) {
  const bytes = [...createHash('sha256').update(`${kind} ${seed}`).digest()]
  const draw = (min, max) => min + (bytes.pop() % (max - min + 1))
  const isLarge = seed % 10 === 0
  const nodes = isLarge ? [10, 12, 16, 30][draw(0, 3)] : SIZES[draw(0, SIZES.length - 1)]
  return {
    seed,
    nodes,
    bad: draw(0, nodes - 1),
    service: SERVICES[(isLarge ? draw(0, 4) : seed) % SERVICES.length],
    profile: draw(0, 5) === 0 ? 'wan' : 'lan',
    balance: draw(0, 2) === 0,
    runOn: draw(0, 2) === 0 ? 'any' : undefined,
    faults: KINDS[kind](draw),
    seconds: 90,
    secondsAfter: 110,
  }
}

/** Each build runs in a process of its own, because a simulator replaces the global timers. */
async function measure(folder, plans) {
  const args = [process.argv[1], '--run', folder, JSON.stringify(plans)]
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout)
}

async function runAll(folder, plans) {
  const load = (path) => import(pathToFileURL(resolve(folder, 'dist', path, 'index.js')))
  const gyre = { ...(await load('sim')), ...(await load('lib/entities')) }
  const results = []
  for (const plan of plans) results.push(await runFaults(gyre, plan))
  console.log(JSON.stringify(results))
}

const sum = (values) => values.reduce((total, value) => total + value, 0)

async function compare(release, kind, seeds) {
  const plans = Array.from({ length: seeds }, (_, index) => planOf(kind, index + 1))
  const [before, after] = await Promise.all([release, '.'].map((folder) => measure(folder, plans)))
  const rises = (name) => after.map((figures, index) => figures[name] - before[index][name])
  const total = sum(rises('failed'))
  const spread = 2 * Math.sqrt(sum(rises('failed').map((rise) => (rise - total / seeds) ** 2)))
  const isHarmed = (index) => {
    if (kind === 'hot-key' && after[index].yielders > 1) return true
    return ['lost', 'unread', 'endedTasks'].some((name) => rises(name)[index] > 0)
  }
  const isWorse = total > spread || plans.some((_, index) => isHarmed(index))
  const totals = Object.keys(after[0]).map((name) => {
    return `${name} ${[before, after].map((all) => sum(all.map((one) => one[name]))).join(' → ')}`
  })
  console.log(
    `${isWorse ? 'WORSE' : 'ok'} ${kind}: ${totals.join(', ')}; spread ${Math.round(spread)}`,
  )
  for (const [index, plan] of plans.entries()) {
    if (isHarmed(index) || rises('failed')[index] > 10)
      console.log(' ', JSON.stringify([plan, before[index], after[index]]))
  }
  if (isWorse) process.exitCode = 1
}

const [first, second = 30, ...rest] = process.argv.slice(2)
if (first === '--run') await runAll(second, JSON.parse(rest[0]))
else
  for (const kind of rest.length > 0 ? rest : Object.keys(KINDS))
    await compare(first, kind, Number(second))
