// Runs every shipped scenario on this build and on a baseline build, and fails if this build declares
// running members dead more often than the variation between seeds explains.
//
//     node test/system/false-deaths.js [FOLDER] [SCENARIO...]
//
// FOLDER is a built checkout, or "-" for the default, which is the baseline of the benchmarks. Both
// builds read the scenario files of this build. A scenario that the baseline cannot read is compared
// with its own limit instead.
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { baselineFolder } from '../../bench/baseline.js'
import { cpuSeconds } from '../../bench/report.js'
import { buildChecked, CHECKED_BUILD } from '../../build/checked.js'

const FILES = new URL('../../sim/scenarios/files/', import.meta.url)
/**
 * Each scenario gets as many seeds as fit into this number of simulated events. A scenario that exceeds
 * `HUGE_EVENTS` in one run gets a single seed, unless its result calls for a closer look.
 */
const EVENTS_PER_SCENARIO = 40_000
const HUGE_EVENTS = 150_000
const MIN_SEEDS = 2
const MAX_SEEDS = 8
/** A scenario that looks worse than on the baseline is run with this many more seeds. */
const EXTRA_SEEDS = 6
/** The excess, in standard errors, that looks worse. A single bad seed causes an excess of 1. */
const SUSPICIOUS_ERRORS = 0.5
/** A mean is worse if it exceeds the baseline's mean by more than this many standard errors. */
const MAX_STANDARD_ERRORS = 3

if (isMainThread) await compare(...process.argv.slice(2))
else await serve(workerData)

/** Runs scenarios on one build, and responds with the false deaths of each seed. */
async function serve(folder) {
  const sim = await import(pathToFileURL(resolve(folder, 'dist/sim/index.js')).href)
  parentPort.on('message', ({ file, seeds }) => {
    let scenario
    try {
      scenario = sim.readScenario(readFileSync(new URL(file, FILES), 'utf8'), file)
    } catch (error) {
      if (folder === resolve(CHECKED_BUILD)) throw error
      return parentPort.postMessage([], [])
    }
    const outcomes = seeds.map((seed) => sim.run(sim.planOf(scenario, seed), seed))
    const results = outcomes.map(({ figures, events }) => ({ deaths: figures.falseDeaths, events }))
    parentPort.postMessage(results, [])
  })
}

async function compare(given = '-', ...names) {
  const { readScenario } = await import('gyre/sim')
  const unknown = names.find((name) => !readdirSync(FILES).includes(`${name}.yaml`))
  if (unknown !== undefined) throw new Error(`found no scenario "${unknown}"`)
  const folders = [await buildChecked(), given === '-' ? baselineFolder() : given]
  const workers = folders.map(
    (folder) => new Worker(new URL(import.meta.url), { workerData: folder }),
  )
  const measure = (file, first, last) => {
    const seeds = Array.from({ length: last - first + 1 }, (_, i) => first + i)
    return Promise.all(
      workers.map(async (worker) => {
        worker.postMessage({ file, seeds }, [])
        return (await once(worker, 'message'))[0]
      }),
    )
  }
  console.log(`False deaths per run (mean ± standard deviation), compared with ${folders[1]}`)
  printRow('Scenario', 'Seeds', 'This build', 'Baseline', '')
  for (const file of readdirSync(FILES).toSorted()) {
    const { name, expect } = readScenario(readFileSync(new URL(file, FILES), 'utf8'), file)
    if (names.length > 0 && !names.includes(name)) continue
    const [current, baseline] = [[], []]
    const addSeeds = async (count) => {
      const [ours, theirs] = await measure(file, current.length + 1, current.length + count)
      current.push(...ours.map(({ deaths }) => deaths))
      baseline.push(...theirs.map(({ deaths }) => deaths))
      return ours
    }
    const [{ events }] = await addSeeds(1)
    const affordable = Math.max(MIN_SEEDS, Math.floor(EVENTS_PER_SCENARIO / events))
    if (events < HUGE_EVENTS) await addSeeds(Math.min(MAX_SEEDS, affordable) - 1)
    if (baseline.length > 0 && exceeds(current, baseline, SUSPICIOUS_ERRORS))
      await addSeeds(EXTRA_SEEDS)
    const limit = expect.falseDeaths ?? Infinity
    const worse =
      baseline.length > 0
        ? exceeds(current, baseline, MAX_STANDARD_ERRORS)
        : Math.max(...current) > limit
    if (worse) process.exitCode = 1
    printRow(
      name,
      `${current.length}`,
      summaryOf(current),
      summaryOf(baseline),
      worse ? 'WORSE' : '',
    )
  }
  await Promise.all(workers.map((worker) => worker.terminate()))
  console.log(`CPU time of both builds: ${cpuSeconds().toFixed(0)} s`)
}

function exceeds(current, baseline, standardErrors) {
  const deviation = Math.hypot(standardDeviationOf(current), standardDeviationOf(baseline))
  const standardError = deviation / Math.sqrt(current.length)
  return meanOf(current) - meanOf(baseline) > standardErrors * standardError
}

function meanOf(values) {
  return values.reduce((sum, value) => sum + value, 0) / values.length
}

function standardDeviationOf(values) {
  const mean = meanOf(values)
  const squares = values.reduce((sum, value) => sum + (value - mean) ** 2, 0)
  return Math.sqrt(squares / Math.max(1, values.length - 1))
}

function summaryOf(values) {
  if (values.length === 0) return 'not supported'
  return `${meanOf(values).toFixed(1)} ± ${standardDeviationOf(values).toFixed(1)}`
}

function printRow(name, seeds, current, baseline, verdict) {
  const cells = [name.padEnd(18), seeds.padStart(5), current.padStart(18), baseline.padStart(18)]
  console.log(`${cells.join('')}  ${verdict}`.trimEnd())
}
