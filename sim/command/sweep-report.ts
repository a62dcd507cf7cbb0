import { printable } from '../../lib/base/printable.js'
import { spentLine, spentOf } from '../runs/budget.js'
import { placeOf, ruleOf } from '../runs/failures.js'
import { failedOf, type Failed, type Judged, type SweepReport, type Swept } from '../runs/sweep.js'
import { EXIT } from './exit-codes.js'

/** Failed runs that the terminal has, each with its token. */
const FAILED_MAX = 10

/** Judges a sweep. `wanted`: how many runs it was to have. */
export function judge(report: SweepReport, wanted: number): Judged {
  const { interrupted, sometimes, met, budget, runs, shard } = report
  const isWhole = shard.endsWith('/1')
  const unmet = isWhole ? sometimes.filter((situation) => !met.includes(situation)) : []
  const figures = runs.map((run) => run.figures)
  return { unmet, spent: isWhole && !interrupted ? spentOf(budget, figures) : [], wanted }
}

/** The exit code of a sweep. */
export function exitOfSweep({ interrupted, runs }: SweepReport, { unmet, spent }: Judged): number {
  const has = (verdict: Swept['verdict']): boolean => runs.some((one) => one.verdict === verdict)
  if (interrupted) return EXIT.interrupted
  if (has('safety')) return EXIT.safety
  if (has('liveness')) return EXIT.liveness
  if (has('gate') || spent.some(({ ok }) => !ok)) return EXIT.gate
  return unmet.length > 0 ? EXIT.unknown : EXIT.pass
}

/** A sweep for people. */
export function reportLines(report: SweepReport, { unmet, spent, wanted }: Judged): string[] {
  const { runs, cpuSeconds } = report
  const checks = failedOf(report)
  const failed = [...checks.values()].flat()
  const virtual = runs.reduce((total, { virtualMs }) => total + virtualMs, 0) / 1_000
  const rate = `${Math.round(virtual / cpuSeconds)} virtual seconds a CPU second`
  const shown = new Set(failed.slice(0, FAILED_MAX))
  const more = failed.length - shown.size
  return [
    `${runs.length} of ${wanted} runs, ${failed.length} failed, ${cpuSeconds.toFixed(1)} CPU s, ${rate}`,
    ...[...checks].flatMap(([check, alike]) => {
      const count = alike.length === 1 ? '1 run' : `${alike.length} runs`
      const head = `  FAILED ${check} in ${count}: ${ruleOf(check)}`
      return [head].concat(alike.filter((run) => shown.has(run)).flatMap(runLines))
    }),
    ...(more > 0 ? [`  and ${more} more`] : []),
    ...spent.map((one) => `  ${spentLine(one)}`),
    ...unmet.map((situation) => `  never met: ${situation}`),
  ]
}

function runLines({ seed, first, token }: Failed): string[] {
  const [what] = first.what.split('\n', 1)
  return [
    `    seed ${seed}, ${placeOf(first)}: ${printable(what)}`,
    `      again: gyre sim replay ${token}`,
  ]
}
