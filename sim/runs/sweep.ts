import type { Violation } from '../checks/index.js'
import type { Plan } from '../plans/plan.js'
import type { Budget } from '../scenarios/scenario.js'
import type { BudgetResult } from './budget.js'
import { simulationOf } from './module-run.js'
import { perform } from './perform.js'
import { tokenOf, type Verdict } from './outcome.js'

/** What a sweep keeps of one run. */
export interface RunSummary {
  readonly seed: number
  readonly verdict: Verdict
  readonly hash: string
  readonly virtualMs: number
  readonly events: number
  readonly met: readonly string[]
  readonly figures: Readonly<Record<string, number>>
  readonly first?: Violation
  readonly token?: string
}

/** All that is known of a sweep, or of one shard of it: what `--json` prints, and `merge` reads. */
export interface SweepReport {
  readonly scenario: string
  /** The seeds of the whole sweep, as `1..100`. */
  readonly seeds: string
  /** Which part of them this is, as `3/16`. */
  readonly shard: string
  readonly cpuSeconds: number
  readonly interrupted: boolean
  /** Situations that a sweep must meet, and all that were met. */
  readonly sometimes: readonly string[]
  readonly met: readonly string[]
  /** Upper bounds of figures, of each run and over all runs. Files of the first build have no `expect`. */
  readonly expect?: Readonly<Record<string, number>>
  readonly budget: Budget
  readonly runs: readonly RunSummary[]
}

/** What came of a sweep beside its runs. A single shard has too few of them for its budget and situations. */
export interface SweepEvaluation {
  /** Situations that it should have met. */
  readonly unmet: readonly string[]
  readonly spent: readonly BudgetResult[]
  /** How many runs were asked for. */
  readonly wanted: number
}

/** A run of a sweep that has failed. */
export type FailedRun = RunSummary & Required<Pick<RunSummary, 'first' | 'token'>>

/** The failed runs of a sweep, by the check that failed first. */
export function failedRunsByCheck({
  runs,
}: Pick<SweepReport, 'runs'>): ReadonlyMap<string, readonly FailedRun[]> {
  const checks = new Map<string, FailedRun[]>()
  for (const run of runs.filter((one): one is FailedRun => one.first !== undefined)) {
    const { check } = run.first
    checks.set(check, [...(checks.get(check) ?? []), run])
  }
  return checks
}

/** One run of a sweep: plain data, so that it can come from another thread. */
export async function sweepOne(
  plan: Plan,
  seed: number,
  expect: Readonly<Record<string, number>>,
): Promise<RunSummary> {
  const outcome = await perform(plan, seed, { expect })
  const { verdict, hash, virtualMs, events, met, figures, violations } = outcome
  const [first] = violations
  return {
    seed,
    verdict,
    hash,
    virtualMs,
    events,
    met,
    figures,
    ...(first && { first, token: tokenOf(outcome) }),
  }
}

/** One run, as it is given to a worker thread. */
export interface SweepJob {
  readonly plan: Plan
  readonly seed: number
  readonly expect: Readonly<Record<string, number>>
}

/**
 * As `sweepOne`. Calls `begins` once a user's simulation is loaded: that is no part of its runs, and can take
 * longer than one.
 */
export async function sweepAfterLoading(
  { plan, seed, expect }: SweepJob,
  begins: () => void,
): Promise<RunSummary> {
  if (plan.module !== undefined) await simulationOf(plan.module)
  begins()
  return sweepOne(plan, seed, expect)
}
