// Runs each selected check once at its smallest size, which shows that the check still works.
import { closeSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { findMissing } from '../support/requirements.js'
import { openProgress, runStep, stepsOf } from './steps.js'

/** A check that takes longer is treated as hung. */
const MAX_CHECK_MS = 900_000
const SHOWN_LINES = 30

/** Returns the verdict on a check that has exited with code 0, as tap also does if it has tested nothing. */
function verdictOn(output, { env }) {
  const skipped = /^ *ok \d+ - (.* # SKIP(?! filter).*)/m.exec(output)
  if (skipped !== null) return ['not run', skipped[1]]
  if (env?.TAP_GREP !== undefined && !/^ +ok \d+(?!.* # SKIP)/m.test(output))
    return ['FAILED', 'no test matches the selected titles; update test/soak/checks.js']
  return ['passed']
}

/** Returns the verdict, followed by its reason unless the check has passed. */
async function runCheck({ needs, smallest }, step, log) {
  const missing = findMissing(needs)
  if (missing.length > 0) return ['not run', missing.join('; ')]
  const file = openSync(log, 'w')
  const env = { TEST_ROUNDS: 'smallest' }
  const outcome = await runStep(step, MAX_CHECK_MS, { env, stdio: ['ignore', file, file] })
  closeSync(file)
  const output = readFileSync(log, 'utf8')
  if (outcome === 'passed') return verdictOn(output, smallest)
  const lines = output.match(/^ *not ok .*/gm) ?? output.trimEnd().split('\n')
  const cause = outcome === 'stopped' ? 'the check has timed out, and its' : "the check's"
  return ['FAILED', [`${cause} output is in ${log}`, ...lines.slice(-SHOWN_LINES)].join('\n    ')]
}

/** Returns whether every check has passed. No check starts after the budget has been spent. */
export async function runSmallestSoak(checks, selection, { folder, build, print }) {
  const { names, budgetMs, isResumed } = selection
  const startedAt = performance.now()
  const summary = { 'passed earlier': [], passed: [], 'left out': [], 'not run': [], FAILED: [] }
  // All records are opened first, so that an interrupted run leaves no result of an older run.
  const all = names.map((name) => {
    const steps = stepsOf(checks[name].smallest, [], join(folder, name), build)
    return Object.assign(openProgress(join(folder, name), steps, isResumed), { name })
  })

  async function run({ name, progress, save }) {
    if (progress.passed > 0) return 'passed earlier'
    const from = performance.now()
    if (from - startedAt > budgetMs) return 'left out'
    const log = join(folder, name, 'output.log')
    const [verdict, reason] = await runCheck(checks[name], progress.steps[0], log)
    progress.stepMs = performance.now() - from
    if (verdict === 'passed') progress.passed++
    save()
    const seconds = Math.round(progress.stepMs / 1_000)
    print(`${name}: ${verdict} after ${seconds} s${reason === undefined ? '' : `: ${reason}`}`)
    return verdict
  }

  // The real-time checks mostly wait, so one CPU-bound check runs beside them.
  const queues = [true, false].map(async (isRealTime) => {
    for (const check of all.filter(({ name }) => Boolean(checks[name].isRealTime) === isRealTime))
      summary[await run(check)].push(check.name)
  })
  await Promise.all(queues)
  for (const [verdict, list] of Object.entries(summary))
    if (list.length > 0) print(`== ${verdict}: ${list.join(', ')}`)
  const passed = summary['passed earlier'].length + summary.passed.length
  const minutes = ((performance.now() - startedAt) / 60_000).toFixed(1)
  print(`${passed} of ${names.length} checks have passed. This run took ${minutes} minutes.`)
  if (passed < names.length) print('Add --resume to continue with the other checks.')
  return passed === names.length
}
