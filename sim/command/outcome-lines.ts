import { printable } from '../../lib/base/printable.js'
import { FIGURES } from '../plans/figures.js'
import type { RunEventRecorder } from '../report/run-event-recorder.js'
import { logExcerpt } from '../simulate/run-log.js'
import { summaryOf } from '../report/summary.js'
import { failuresOf, formatFinding } from '../runs/failures.js'
import { formatFaultCount, formatMeasured, tokenOf, type Outcome } from '../runs/outcome.js'
import { prepareReplay } from '../runs/token-file.js'
import { EXIT } from './exit-codes.js'
import { plainText } from '../simulate/plain-text.js'

/** Maximum number of findings printed for each failed check. */
const MAX_FINDINGS_SHOWN = 4

/** Returns the exit code for a run's verdict. */
export function exitCodeOf({ verdict }: Pick<Outcome, 'verdict'>): number {
  return EXIT[verdict]
}

/**
 * Formats the result of a run for the terminal, starting with what failed. If the run's events were
 * recorded, the output includes a prose summary.
 */
export function outcomeLines(outcome: Outcome, recorder?: RunEventRecorder): string[] {
  const { plan, seed, virtualMs, events, hash, violations, met } = outcome
  const { name, nodes, profile } = plan
  const faults = formatFaultCount(outcome, recorder?.faultSpans)
  return [
    `${name}: ${nodes} nodes, profile ${profile}, seed ${seed}, ${faults}, ${virtualMs / 1_000} s`,
    ...failureLines(violations),
    ...(outcome.preludeMs === undefined
      ? []
      : [`  The warm-up phase (prelude) ends at ${outcome.preludeMs / 1_000} s.`]),
    ...(recorder === undefined ? [] : summaryOf(outcome, recorder)).map(
      (sentence) => `  ${printable(sentence)}`,
    ),
    ...logLines(outcome),
    ...figureLines(outcome),
    `  ${events} events, trace ${hash}${met.length > 0 ? `, ${met.length} situations covered` : ''}`,
    ...(violations.length > 0
      ? [`  to reproduce: ${prepareReplay(tokenOf(outcome))}`]
      : ['  pass']),
  ]
}

/** Formats the end of a simulation's log, if the run has failed. */
export function logLines({ log, violations: [first] }: Outcome): string[] {
  if (log === undefined || first === undefined) return []
  return logExcerpt(log, first.observer).map((line) => `  ${line}`)
}

/**
 * A scenario shows every figure under the name that its limits use. A simulation has no such limits, so
 * it shows only the figures that are not 0, in words.
 */
function figureLines(outcome: Outcome): string[] {
  const { figures, plan } = outcome
  const isScenario = plan.module === undefined
  const rows = Object.keys(figures)
    .filter((name) => isScenario || figures[name] !== 0)
    .map((name) => [isScenario ? name : FIGURES[name].label, formatMeasured(outcome, name)])
  const width = Math.max(14, ...rows.map(([label]) => label.length))
  return rows.map(([label, value]) => `  ${label.padEnd(width)} ${value}`)
}

/**
 * Formats each failed check as a description of the violated rule, followed by the individual
 * violations.
 */
export function failureLines(violations: Outcome['violations']): string[] {
  return failuresOf(violations).flatMap(({ check, rule, found }) => {
    const shown = found
      .slice(0, MAX_FINDINGS_SHOWN)
      .flatMap((one) => plainText(formatFinding(one)).split('\n'))
    const more = found.length - MAX_FINDINGS_SHOWN
    const lines = shown.concat(more > 0 ? `and ${more} more` : [])
    return [`  FAILED ${check}: ${rule}`].concat(lines.map((line) => `    ${printable(line)}`))
  })
}
