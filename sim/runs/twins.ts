import type { Violation } from '../checks/index.js'
import type { Fault, Plan } from '../plans/plan.js'
import type { Outcome } from './outcome.js'
import { run } from './run.js'

/** What the checks that compare whole runs have found. */
export interface Twins {
  readonly violations: readonly Violation[]
  /** How many more runs it took. */
  readonly runs: number
}

/**
 * Repeats a run in other ways that must give the same result:
 * - S21: with the other scheduler, and with the other layout of tables.
 * - S23: without the steps of wall clocks.
 * - S24: with other ids of the same length.
 *
 * In the last two members neither watch each other nor probe in pairs: clocks and ids decide who does when.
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
    compare('S21', hash === outcome.hash, `${name} ${value}: ${hash}, not ${outcome.hash}`)
  }
  const apart: Plan = {
    ...plan,
    protocol: { ...plan.protocol, watches: 0, probeOrder: 'round-robin' },
  }
  const { story } = run(apart, seed)
  if (plan.faults.some(({ kind }) => kind === 'step') && !startsProcesses(plan)) {
    const still = run({ ...apart, faults: plan.faults.map(withoutStep) }, seed)
    compare('S23', still.story === story, 'setting a wall clock has changed who holds what')
  }
  const renamed = run(apart, seed, { idOf: (index) => `peer-${index}` })
  compare('S24', renamed.story === story, 'other ids have changed who holds what')
  return { violations, runs: runs + 1 }
}

const COMPARING: ReadonlySet<string> = new Set(['S21', 'S23', 'S24'])

/** Whether a check compares several runs, so that it cannot fail in one alone. */
export function comparesRuns(check: string): boolean {
  return COMPARING.has(check)
}

/** The outcome of a run, with what the comparison with its twins has found. */
export function withTwins(outcome: Outcome): Outcome {
  const { violations } = compareTwins(outcome)
  const verdict = violations.length > 0 ? 'safety' : outcome.verdict
  return { ...outcome, verdict, violations: [...outcome.violations, ...violations] }
}

/**
 * Whether a process starts during the run: its incarnation comes from its wall clock, so steps matter.
 */
function startsProcesses(plan: Plan): boolean {
  return plan.faults.some(({ kind }) => ['restart', 'takeover', 'join'].includes(kind))
}

/**
 * Replaces a step of a clock by one of 0 s. If it were left out, the other faults would change their
 * places, and with them their random draws.
 */
function withoutStep(fault: Fault): Fault {
  return fault.kind === 'step' ? { ...fault, with: { ...fault.with, seconds: 0 } } : fault
}
