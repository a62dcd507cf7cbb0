import type { Violation } from '../checks/index.js'
import type { LimitTimer } from '../checks/limit-timer.js'
import { FIGURES, formatFigure, isWithinLimit, NEVER_MS } from '../plans/figures.js'
import type { InjectedFault } from '../simulate/faults/injected-faults.js'
import type { RunLog } from '../simulate/run-log.js'
import type { Plan } from '../plans/plan.js'
import type { RunMeasurements } from './run-measurements.js'
import { encodeToken } from './token.js'

/**
 * The overall result of a run. `gate` means that all safety and liveness checks passed, but a
 * metric with a limit exceeded that limit or was not measured. `incomplete` means that a simulation has
 * done less than its test has requested.
 */
export type Verdict = 'pass' | 'safety' | 'liveness' | 'gate' | 'incomplete'

/** The result of one simulated run. */
export interface Outcome {
  readonly plan: Plan
  readonly seed: number
  readonly verdict: Verdict
  readonly violations: readonly Violation[]
  /** The names of the situations that occurred during the run. */
  readonly met: readonly string[]
  /** A hash of the complete trace. Identical runs have the same hash. */
  readonly hash: string
  /**
   * A hash of the membership changes only. Two runs have the same hash if their membership views
   * changed in the same way at the same times.
   */
  readonly story: string
  readonly virtualMs: number
  /**
   * Duration of the warm-up phase (the prelude), if there was one. It is included in `virtualMs`.
   */
  readonly preludeMs?: number
  readonly events: number
  /** The metrics of the run, keyed by names such as `detectionMs` or `falseDeaths`. */
  readonly figures: Readonly<Record<string, number>>
  /** The upper limits that the scenario sets on the metrics, keyed by metric name. */
  readonly expect: Readonly<Record<string, number>>
  /** @internal The detailed measurements and time series, which reports use. */
  readonly measures: RunMeasurements
  /** @internal The faults that the code of a simulation has injected in addition to its plan. */
  readonly injected?: readonly InjectedFault[]
  /** @internal A scenario has no log. */
  readonly log?: RunLog | undefined
}

/** Formats the number of faults in a run, such as `1 fault`, or `1 of 4 faults` if only one has begun. */
export function formatFaultCount(
  { plan, injected = [] }: Outcome,
  begun: readonly unknown[] = plan.faults,
): string {
  const count = plan.faults.length + injected.length
  const share = begun.length < plan.faults.length ? `${begun.length + injected.length} of ` : ''
  return `${share}${count} ${count === 1 ? 'fault' : 'faults'}`
}

/** Formats one metric of a run with its unit, such as `3.4 s`. */
export function formatMeasured({ figures, measures }: Outcome, name: string): string {
  const said = formatFigure(name, figures[name])
  return name === 'healMs' && measures.isOpen ? `not recovered after ${said}` : said
}

/** Returns a violation for each limit whose metric is too high or was not measured. */
export function gateViolations(
  figures: Outcome['figures'],
  expect: Readonly<Record<string, number>>,
  endMs: number,
  limits?: LimitTimer,
): Violation[] {
  const beyond = Object.entries(expect).filter(
    ([name, most]) => !isWithinLimit(figures[name], most),
  )
  return beyond.map(([name, most]) => {
    const what = `${name}: expected at most ${formatFigure(name, most)}, ${describeMiss(name, figures[name])}`
    const atMs = Math.min(endMs, limits?.whenBroken(name) ?? endMs)
    return { check: 'gate', atMs, observer: -1, subject: -1, what }
  })
}

function describeMiss(name: string, value: number | undefined): string {
  if (value === NEVER_MS) return 'but the awaited event never happened'
  if (value !== undefined) return `got ${formatFigure(name, value)}`
  if (!(name in FIGURES))
    return `but no figure has this name; use one of ${Object.keys(FIGURES).join(', ')}`
  const { needs = 'a run that finishes' } = FIGURES[name]
  return `but the figure was not measured, because it needs ${needs}; change the scenario or remove the limit`
}

/** Returns the replay token that reproduces a run. */
export function tokenOf({ plan, seed, violations, hash, expect }: Outcome): string {
  const check = violations[0]?.check ?? ''
  const held = Object.keys(expect).length === 0 ? {} : { expect }
  return encodeToken({ plan, seed, check, hash, ...held })
}

/** Converts an outcome to the JSON format described by docs/result.schema.json. */
export function outcomeJson(outcome: Outcome): Record<string, unknown> {
  const { measures: _, expect: __, log: ___, ...plain } = outcome
  const failed = outcome.violations.length > 0
  return { ...plain, ...(failed && { token: tokenOf(outcome) }) }
}
