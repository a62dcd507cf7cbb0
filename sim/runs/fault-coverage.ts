import type { Fault } from '../plans/plan.js'
import { appliedFaults, hadEffect } from '../simulate/faults/fault-descriptions.js'
import type { FaultSpan } from '../simulate/faults/fault-recorder.js'
import { cutOff } from '../simulate/world/plan-gaps.js'
import type { Gap } from '../simulate/world/usage-warnings.js'
import type { Outcome } from './outcome.js'

/** The faults that a run has tested. A run that has timed out, or an older result file, has no such fields. */
export interface FaultCoverage {
  /** The number of faults that have begun, by kind, including those that the test has injected. */
  readonly faults?: Readonly<Record<string, number>>
  /** The number of planned faults that were not due yet when the run passed. */
  readonly missedFaults?: number
  /** Whether the run has passed although none of its planned faults has begun. */
  readonly isUntested?: boolean
  /** Describes the first process that has failed before any fault. */
  readonly earlyFailure?: string
  /** The ways in which the run has done less than its test has asked for. */
  readonly gaps?: readonly Gap[]
}

type CoveredRun = FaultCoverage & Pick<Outcome, 'seed' | 'virtualMs'>

export function coverageOf(outcome: Outcome, faultSpans: readonly FaultSpan[]): FaultCoverage {
  const { plan, virtualMs, verdict, log } = outcome
  const faults: Record<string, number> = {}
  for (const { fault } of appliedFaults(faultSpans, outcome).filter(hadEffect))
    faults[fault.kind] = (faults[fault.kind] ?? 0) + 1
  // A failure ends its run, so the remaining faults are no sign of a weak test.
  const planned = verdict === 'pass' ? plan.faults : []
  const missedFaults = planned.filter(
    ({ atMs }) => virtualMs < atMs && atMs <= plan.durationMs,
  ).length
  const gaps = plan.module === undefined ? scenarioGaps(planned, plan.durationMs) : outcome.gaps
  return {
    faults,
    ...(gaps && { gaps }),
    ...(missedFaults > 0 && { missedFaults }),
    ...(planned.length > 0 && faultSpans.length === 0 && { isUntested: true }),
    ...(log?.earlyFailure && { earlyFailure: log.earlyFailure }),
  }
}

/** A scenario file rejects a late fault, but the builder and `--set durationMs` do not. */
function scenarioGaps(faults: readonly Fault[], durationMs: number): Gap[] | undefined {
  const late = faults.find(({ atMs }) => atMs > durationMs)
  return late && [cutOff(`the fault "${late.kind}" is planned for ${late.atMs} ms`, durationMs)]
}

/** Adds up the faults of several runs, starting with the most frequent kind. */
export function totalFaults(runs: readonly FaultCoverage[]): Record<string, number> {
  const totals = new Map<string, number>()
  for (const { faults = {} } of runs)
    for (const [kind, count] of Object.entries(faults))
      totals.set(kind, (totals.get(kind) ?? 0) + count)
  return Object.fromEntries([...totals].toSorted((a, b) => b[1] - a[1]))
}

/** Returns a line that counts the faults of a sweep, or no line if no run has counted any. */
export function describeCoverage(runs: readonly FaultCoverage[]): string[] {
  const counted = runs.filter(({ faults }) => faults !== undefined).length
  if (counted === 0) return []
  const kinds = Object.entries(totalFaults(runs))
  const total = kinds.reduce((sum, [, count]) => sum + count, 0)
  const scope = counted < runs.length ? ` (counted in ${counted} of ${runs.length} runs)` : ''
  const list = kinds.map(([kind, count]) => `${count} ${kind}`).join(', ')
  return [`${total} ${total === 1 ? 'fault' : 'faults'} began${scope}${list && `: ${list}`}`]
}

/** Returns one warning for each reason why the runs may have tested less than their author expects. */
export function coverageWarnings(runs: readonly CoveredRun[]): string[] {
  const warnings: string[] = []
  const short = runs.filter(({ missedFaults }) => missedFaults !== undefined)
  const failing = runs.filter(({ earlyFailure }) => earlyFailure !== undefined)
  if (short.length > 0) {
    const [{ seed, virtualMs }] = short
    const which = short.every(({ isUntested }) => isUntested) ? 'first' : 'last'
    warnings.push(
      `${share(short, runs)} ended before the ${which} planned fault (seed ${seed} at ${virtualMs / 1_000} s); ` +
        'send requests until world.now reaches durationMs, and then await world.healed()',
    )
  } else if (runs.length > 0 && runs.every(({ isUntested }) => isUntested)) {
    warnings.push(
      'no planned fault began; check that the faults are due before the fault phase ends, and that their triggers match a write',
    )
  }
  if (failing.length > 0) {
    const [{ seed, earlyFailure }] = failing
    warnings.push(
      `in ${share(failing, runs)}, a process failed before any fault (seed ${seed}: ${earlyFailure}); ` +
        "check in the log of 'gyre sim run' that the service starts",
    )
  }
  for (const code of new Set(runs.flatMap(({ gaps = [] }) => gaps.map((gap) => gap.code)))) {
    const gapOf = ({ gaps }: CoveredRun): Gap | undefined => gaps?.find((gap) => gap.code === code)
    const alike = runs.filter(gapOf)
    const [first] = alike
    warnings.push(`${code} in ${share(alike, runs)} (seed ${first.seed}): ${gapOf(first)?.message}`)
  }
  return warnings
}

function share({ length }: readonly CoveredRun[], runs: readonly CoveredRun[]): string {
  return runs.length === 1 ? 'the run' : `${length} of ${runs.length} runs`
}

/** Returns the warnings about a single run. */
export function runWarnings(outcome: Outcome, faultSpans: readonly FaultSpan[]): string[] {
  return coverageWarnings([{ ...outcome, ...coverageOf(outcome, faultSpans) }])
}
