// Runs the selected checks within a budget, and records their progress, so that a later run can
// continue. A check consists of steps, and only a step that has passed counts as progress.
import { join } from 'node:path'
import { findMissing } from '../support/requirements.js'
import { openProgress, runStep, stepsOf } from './steps.js'

// A check fails if it has to skip a test, for example because a database is missing.
const OPTIONS = { env: { TEST_ROUNDS: 'all', TAP_FAIL_SKIP: '1' }, stdio: 'inherit' }

/** Runs the steps that fit into a check's share of the budget. Returns false if a step fails. */
async function runSteps({ progress, save }, shareMs) {
  const endsAt = performance.now() + shareMs
  while (progress.passed < progress.steps.length) {
    const startedAt = performance.now()
    if (endsAt - startedAt <= progress.stepMs) break
    const outcome = await runStep(progress.steps[progress.passed], endsAt - startedAt, OPTIONS)
    if (outcome === 'FAILED') return false
    progress.stepMs = performance.now() - startedAt
    if (outcome === 'passed') progress.passed++
    save()
  }
  return true
}

/** Returns whether no check has failed. Time that a check does not use goes to the later checks. */
export async function runSoak(
  checks,
  { names, args, budgetMs, isResumed },
  { folder, build, print },
) {
  const endsAt = performance.now() + budgetMs
  const all = names.map((name) => {
    const steps = stepsOf(checks[name].full, args, join(folder, name), build)
    return Object.assign(openProgress(join(folder, name), steps, isResumed), { name })
  })
  const isComplete = ({ progress }) => progress.passed === progress.steps.length
  const pending = all.filter((check) => !isComplete(check))
  const summary = { 'passed earlier': all.filter(isComplete).map(({ name }) => name) }
  for (const [index, check] of pending.entries()) {
    const startedAt = performance.now()
    const missing = findMissing(checks[check.name].needs)
    for (const message of missing) print(`${check.name}: ${message}`)
    const hasFailed =
      missing.length > 0 ||
      !(await runSteps(check, (endsAt - startedAt) / (pending.length - index)))
    const { passed, steps } = check.progress
    const unfinished = passed > 0 ? 'passed in part' : 'left out'
    const verdict = hasFailed ? 'FAILED' : isComplete(check) ? 'passed' : unfinished
    const part = verdict === 'passed in part' ? ` (${passed} of ${steps.length} steps)` : ''
    const minutes = ((performance.now() - startedAt) / 60_000).toFixed(1)
    print(`${check.name}: ${verdict}${part} after ${minutes} minutes`)
    summary[verdict] = [...(summary[verdict] ?? []), check.name + part]
  }
  for (const verdict of ['passed earlier', 'passed', 'passed in part', 'left out', 'FAILED']) {
    if (summary[verdict]?.length > 0) print(`== ${verdict}: ${summary[verdict].join(', ')}`)
  }
  if (!all.every(isComplete)) print('Add --resume to continue with the steps that have not passed.')
  return summary.FAILED === undefined
}
