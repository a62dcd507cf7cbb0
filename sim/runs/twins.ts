import type { Violation } from '../checks/index.js'
import type { Fault, Plan } from '../plans/plan.js'
import type { Outcome } from './outcome.js'
import { run } from './run.js'
import { runIsolated } from './job-runner.js'

/** The result of repeating a run with variations that must not affect its outcome. */
export interface Twins {
  readonly violations: readonly Violation[]
  /** Number of additional runs that were executed. */
  readonly runs: number
}

/**
 * Repeats a run with variations that must not change its result (differential testing):
 * - S21 uses a different event scheduler, and a different memory layout for member tables.
 * - S23 removes all wall-clock steps.
 * - S24 uses different member ids of the same length.
 *
 * For S23 and S24, watch connections and paired probing are disabled, because their schedules
 * depend on clocks and ids.
 */
export function compareTwins(outcome: Outcome): Twins {
  const { plan, seed } = outcome
  const violations: Violation[] = []
  let runs = 0
  const compare = (check: string, equal: boolean, what: string): void => {
    runs++
    if (equal) return
    violations.push({ check, atMs: outcome.virtualMs, observer: -1, subject: -1, what })
  }
  for (const options of [{ scheduler: 'heap' }, { layout: 'dense' }] as const) {
    const [[name, value]] = Object.entries(options)
    const { hash } = run(plan, seed, options)
    compare(
      'S21',
      hash === outcome.hash,
      `with ${name} ${value}, the trace hash is ${hash} instead of ${outcome.hash}`,
    )
  }
  const apart: Plan = {
    ...plan,
    protocol: { ...plan.protocol, watches: 0, probeOrder: 'round-robin' },
  }
  const { story } = run(apart, seed)
  if (plan.faults.some(({ kind }) => kind === 'step') && !startsProcesses(plan)) {
    const still = run({ ...apart, faults: plan.faults.map(withoutStep) }, seed)
    compare('S23', still.story === story, 'a wall-clock jump changed the membership history')
  }
  const renamed = run(apart, seed, { idOf: (index) => `peer-${index}` })
  compare(
    'S24',
    renamed.story === story,
    'using different member ids changed the membership history',
  )
  return { violations, runs: runs + 1 }
}

/**
 * Repeats a user's simulation twice with fresh modules. The trace omits the bytes of the user's own
 * sockets, so the output is compared too, but only between the threads, whose stacks are alike.
 */
async function compareRepeats({
  plan,
  seed,
  expect,
  hash,
  virtualMs,
  violations,
}: Outcome): Promise<Violation[]> {
  const job = { plan, seed, expect }
  const runs = [await runIsolated(job), await runIsolated(job)]
  const aspects = {
    trace: [hash, ...runs.map((one) => one.hash)],
    duration: [virtualMs, ...runs.map((one) => one.virtualMs)],
    output: runs.map((one) => one.outputHash),
    result: [violations[0], ...runs.map((one) => one.first)].map((one) => one?.what.split('\n')[0]),
  }
  const differing = Object.entries(aspects).filter(
    ([, values]) => new Set<unknown>(values).size > 1,
  )
  if (differing.length === 0) return []
  const what = `the runs differ in their ${differing.map(([name]) => name).join(', ')}; look for real timers, asynchronous file, zlib or crypto work, and files that outlive a run`
  return [{ check: 'repeat', atMs: virtualMs, observer: -1, subject: -1, what }]
}

const COMPARING: ReadonlySet<string> = new Set(['S21', 'S23', 'S24', 'repeat'])

/** Whether a check compares several runs, and therefore cannot be evaluated from a single run. */
export function comparesRuns(check: string): boolean {
  return COMPARING.has(check)
}

/** Runs the differential tests, and returns the outcome with their violations added. */
export async function withTwins(outcome: Outcome): Promise<Outcome> {
  const isScenario = outcome.plan.module === undefined
  const violations = isScenario ? compareTwins(outcome).violations : await compareRepeats(outcome)
  const verdict = violations.length > 0 ? 'safety' : outcome.verdict
  return { ...outcome, verdict, violations: [...outcome.violations, ...violations] }
}

/**
 * Whether the plan starts a process during the run. A new process derives its incarnation from its
 * wall clock, so clock steps can legitimately change such a run.
 */
function startsProcesses(plan: Plan): boolean {
  return plan.faults.some(({ kind }) => ['restart', 'takeover', 'join'].includes(kind))
}

/**
 * Neutralises a wall-clock adjustment by changing its size to 0 seconds. Removing the fault instead
 * would shift the indexes of the other faults, which would change their random numbers.
 */
function withoutStep(fault: Fault): Fault {
  return fault.kind === 'step' ? { ...fault, with: { ...fault.with, seconds: 0 } } : fault
}
