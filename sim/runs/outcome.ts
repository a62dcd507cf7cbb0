import type { Violation } from '../checks/index.js'
import { formatFigure } from '../plans/figures.js'
import type { Plan } from '../plans/plan.js'
import type { Measures } from './measures.js'
import { encodeToken } from './token.js'

/** How a run came out; `gate`: safe and live, but a figure is beyond what its scenario expects. */
export type Verdict = 'pass' | 'safety' | 'liveness' | 'gate'

/** What one run has shown. */
export interface Outcome {
  readonly plan: Plan
  readonly seed: number
  readonly verdict: Verdict
  readonly violations: readonly Violation[]
  /** The situations that it has met; names of `SITUATIONS`. */
  readonly met: readonly string[]
  /** Equal for equal runs. */
  readonly hash: string
  /** Equal for runs in which the same views changed in the same way at the same times. */
  readonly story: string
  readonly virtualMs: number
  /** The part of `virtualMs` that the prelude took, if there was one. */
  readonly preludeMs?: number
  readonly events: number
  /** The measured figures, by name, as `detectionMs` or `falseDeaths`. */
  readonly figures: Readonly<Record<string, number>>
  /** The upper bound of each figure that has one. */
  readonly expect: Readonly<Record<string, number>>
  /** Measurements along the way, for reports. */
  readonly measures: Measures
}

/** A figure of a run for people: `3.4 s`. */
export function formatMeasured({ figures, measures }: Outcome, name: string): string {
  const said = formatFigure(name, figures[name])
  return name === 'healMs' && measures.isOpen ? `never, in ${said}` : said
}

/** A violation for each figure above its upper bound. */
export function gateViolations(
  figures: Outcome['figures'],
  expect: Readonly<Record<string, number>>,
  atMs: number,
): Violation[] {
  const beyond = Object.entries(expect).filter(([name, most]) => figures[name] > most)
  return beyond.map(([name, most]) => {
    const [bound, got] = [most, figures[name]].map((value) => formatFigure(name, value))
    const what = `${name}: expected at most ${bound}, got ${got}`
    return { check: 'gate', atMs, observer: -1, subject: -1, what }
  })
}

/** The token that repeats a run. */
export function tokenOf({ plan, seed, violations, hash, expect }: Outcome): string {
  const check = violations[0]?.check ?? ''
  const held = Object.keys(expect).length === 0 ? {} : { expect }
  return encodeToken({ plan, seed, check, hash, ...held })
}

/** What a run has shown, for programs: docs/result.schema.json. */
export function outcomeJson(outcome: Outcome): Record<string, unknown> {
  const { measures: _, expect: __, ...plain } = outcome
  const failed = outcome.violations.length > 0
  return { ...plain, ...(failed && { token: tokenOf(outcome) }) }
}
