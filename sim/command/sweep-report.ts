import { printable } from '../../lib/base/printable.js'
import type { Violation } from '../checks/index.js'
import { formatBudgetResult, spentOf } from '../runs/budget.js'
import { formatLocation, ruleOf } from '../runs/failures.js'
import { describeCoverage, describeMissedKind, missedKinds } from '../runs/fault-coverage.js'
import {
  failedRunsByCheck,
  type FailedRun,
  type SweepEvaluation,
  type SweepReport,
  type RunSummary,
} from '../runs/sweep.js'
import { prepareReplay } from '../runs/token-file.js'
import { describeWarnings } from '../runs/warning-counts.js'
import { EXIT } from './exit-codes.js'
import { plainText } from '../simulate/plain-text.js'

/** Maximum number of failed runs to print. Each one is shown with its replay command. */
const MAX_FAILED_RUNS_SHOWN = 10

/**
 * Evaluates the conditions that apply to a sweep as a whole. `wanted` is the number of runs that
 * were requested.
 */
export function evaluateSweep(report: SweepReport, wanted: number): SweepEvaluation {
  const { interrupted, sometimes, namedFaults, met, budget, runs, shard } = report
  const isWhole = shard.endsWith('/1')
  const unmet = isWhole ? sometimes.filter((situation) => !met.includes(situation)) : []
  const figures = runs.map((run) => run.figures)
  const isFinished = isWhole && !interrupted
  // A failure ends its run, so the faults that it has prevented are no sign of a weak test.
  const hasPassed = isFinished && runs.every(({ verdict }) => verdict === 'pass')
  const missedFaults = hasPassed && namedFaults ? missedKinds(runs, namedFaults) : []
  return { unmet, missedFaults, spent: isFinished ? spentOf(budget, figures) : [], wanted }
}

/**
 * Returns the exit code for a sweep. If there are several kinds of failure, the most serious one
 * determines the code.
 */
export function sweepExitCode(
  { interrupted, runs }: SweepReport,
  { unmet, missedFaults, spent }: SweepEvaluation,
): number {
  const has = (verdict: RunSummary['verdict']): boolean =>
    runs.some((one) => one.verdict === verdict)
  if (interrupted) return EXIT.interrupted
  if (has('safety')) return EXIT.safety
  if (has('liveness')) return EXIT.liveness
  if (has('gate') || spent.some(({ ok }) => !ok)) return EXIT.gate
  return has('incomplete') || unmet.length + missedFaults.length > 0 ? EXIT.incomplete : EXIT.pass
}

/** Formats the result of a sweep for the terminal. */
export function reportLines(
  report: SweepReport,
  { unmet, missedFaults, spent, wanted }: SweepEvaluation,
): string[] {
  const { runs, cpuSeconds } = report
  const checks = failedRunsByCheck(report)
  const failed = [...checks.values()].flat()
  const virtual = runs.reduce((total, { virtualMs }) => total + virtualMs, 0) / 1_000
  const rate = `${Math.round(virtual / cpuSeconds)} virtual seconds per CPU second`
  const shown = new Set(failed.slice(0, MAX_FAILED_RUNS_SHOWN))
  const more = failed.length - shown.size
  return [
    `${runs.length} of ${wanted} runs, ${failed.length} failed, ${cpuSeconds.toFixed(1)} CPU s, ${rate}`,
    ...[...describeCoverage(runs), ...describeWarnings(runs)].map((line) => `  ${printable(line)}`),
    ...[...checks].flatMap(([check, alike]) => {
      const count = alike.length === 1 ? '1 run' : `${alike.length} runs`
      const head = `  FAILED ${check} in ${count}: ${ruleOf(check)}`
      return [head].concat(alike.filter((run) => shown.has(run)).flatMap(runLines))
    }),
    ...(more > 0 ? [`  and ${more} more`] : []),
    ...spent.map((one) => `  ${formatBudgetResult(one)}`),
    ...unmet.map((situation) => `  required situation never occurred: ${situation}`),
    ...missedFaults.map((kind) => `  FAILED: ${printable(describeMissedKind(kind))}`),
  ]
}

function headline(violation: Violation): string {
  const [what] = plainText(violation.what).split('\n', 1)
  return `${formatLocation(violation)}: ${printable(what)}`
}

function runLines({ seed, first, token, repetition }: FailedRun): string[] {
  return [
    `    seed ${seed}, ${headline(first)}`,
    ...(first.stack?.split('\n', 1) ?? []).map((frame) => `      ${printable(frame)}`),
    ...(repetition === undefined
      ? []
      : [
          `      its repetition failed differently, ${headline(repetition)}`,
          '      look for files or other state that outlive a run, and remove them before a replay',
        ]),
    `      to reproduce: ${prepareReplay(token)}`,
  ]
}
