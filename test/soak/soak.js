// Runs the selected checks within a budget, and records their progress, so that a later run can
// continue. A check consists of steps, and only a step that has passed counts as progress.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { simCommandOf } from '../../build/checked.js'

const MAX_SHARDS = 20
const MIN_SEEDS_PER_SHARD = 10
const KILL_DELAY_MS = 10_000
// A check fails if it has to skip a test, for example because a database is missing.
const env = { ...process.env, TEST_ROUNDS: 'all', TAP_FAIL_SKIP: '1', TAP_TIMEOUT: '3600' }

/**
 * Returns the arguments of each step. A sweep runs in shards, and its last step merges their results,
 * which checks the conditions that apply to the whole sweep.
 */
function stepsOf(check, args, folder, build) {
  if (Array.isArray(check)) return [[...check, ...args]]
  const sim = simCommandOf(build)
  if (check.command !== undefined) return [[...sim, ...check.command, ...args]]
  const { name, seeds, flags } = check
  const sweep = [...sim, 'sweep', name, '--seeds', `1..${seeds}`, ...flags]
  // The arguments may select other seeds, or a shard.
  if (args.length > 0) return [[...sweep, ...args]]
  const count = Math.min(MAX_SHARDS, Math.ceil(seeds / MIN_SEEDS_PER_SHARD))
  const files = Array.from({ length: count }, (_, index) => join(folder, `${index + 1}.json`))
  const shards = files.map((file, index) => {
    return sweep.concat('--shard', `${index + 1}/${count}`, '--result', file)
  })
  return [...shards, [...sim, 'merge', ...files]]
}

/** Returns "passed", "FAILED", or "stopped" if the step exceeds its time. */
async function runStep(args, limitMs) {
  // In a process group of its own, a step can be stopped together with the servers that it has started.
  const detached = limitMs < Infinity && process.platform !== 'win32'
  const child = spawn(process.execPath, args, { stdio: 'inherit', env, detached })
  const signal = (name) => process.kill(detached ? -child.pid : child.pid, name)
  const interrupt = (name) => {
    signal(name)
    process.kill(process.pid, name)
  }
  let isStopped = false
  let timer
  const stop = () => {
    isStopped = true
    signal('SIGTERM')
    timer = setTimeout(signal, KILL_DELAY_MS, 'SIGKILL')
  }
  if (limitMs < Infinity) timer = setTimeout(stop, limitMs)
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  const [status] = await once(child, 'exit')
  process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
  clearTimeout(timer)
  if (isStopped) return 'stopped'
  return status === 0 ? 'passed' : 'FAILED'
}

/** Returns the recorded progress of a check, or starts a new record. */
function openProgress(folder, steps, isResumed) {
  const file = join(folder, 'progress.json')
  const saved = isResumed && existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : undefined
  const isSameCheck = JSON.stringify(saved?.steps) === JSON.stringify(steps)
  if (!isSameCheck) rmSync(folder, { recursive: true, force: true })
  mkdirSync(folder, { recursive: true })
  // `stepMs` is the least time that a step is expected to need.
  const progress = isSameCheck ? saved : { steps, passed: 0, stepMs: 0 }
  return { progress, save: () => writeFileSync(file, JSON.stringify(progress)) }
}

/** Runs the steps that fit into a check's share of the budget. Returns false if a step fails. */
async function runSteps({ progress, save }, shareMs) {
  const endsAt = performance.now() + shareMs
  while (progress.passed < progress.steps.length) {
    const startedAt = performance.now()
    if (endsAt - startedAt <= progress.stepMs) break
    const outcome = await runStep(progress.steps[progress.passed], endsAt - startedAt)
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
    const steps = stepsOf(checks[name], args, join(folder, name), build)
    return Object.assign(openProgress(join(folder, name), steps, isResumed), { name })
  })
  const isComplete = ({ progress }) => progress.passed === progress.steps.length
  const pending = all.filter((check) => !isComplete(check))
  const summary = { 'passed earlier': all.filter(isComplete).map(({ name }) => name) }
  for (const [index, check] of pending.entries()) {
    const startedAt = performance.now()
    const hasFailed = !(await runSteps(check, (endsAt - startedAt) / (pending.length - index)))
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
