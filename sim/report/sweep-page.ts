import { formatFigure, FIGURES } from '../plans/figures.js'
import { formatBudgetResult, type BudgetResult } from '../runs/budget.js'
import { formatLocation, ruleOf } from '../runs/failures.js'
import { describeCoverage, describeMissedKind } from '../runs/fault-coverage.js'
import {
  failedRunsByCheck,
  type FailedRun,
  type SweepEvaluation,
  type SweepReport,
} from '../runs/sweep.js'
import { replayInstructions } from '../runs/token-file.js'
import { describeWarnings } from '../runs/warning-counts.js'
import { suite, type TestCase } from './exports.js'
import { escapeXml } from './escape-xml.js'
import { commandOf, pageOf } from './page.js'
import { plainText } from '../simulate/plain-text.js'

/**
 * Maximum number of failed runs listed for each check. Only the first `MAX_EXPANDED_RUNS` are
 * visible initially.
 */
const MAX_FAILED_RUNS = 50
const MAX_EXPANDED_RUNS = 3
/** Number of bars in a histogram. */
const BARS = 60
const [WIDTH, HEIGHT] = [600, 48]

/**
 * Renders the HTML report of a sweep. The report shows the failed runs, the required situations
 * that never occurred, and the distribution of each metric.
 */
export function sweepPage(report: SweepReport, evaluation: SweepEvaluation): string {
  const { scenario, seeds, runs } = report
  const { wanted, spent, unmet, missedFaults } = evaluation
  const checks = failedRunsByCheck(report)
  const above = spent.filter(({ ok }) => !ok)
  const alarms = [
    ...[...checks].map(([check, failed]) => failedRuns(check, failed)),
    ...above.map((one) => `<p>${escapeXml(formatBudgetResult(one))}</p>`),
    ...unmet.map(
      (situation) => `<p>A required situation never occurred: ${escapeXml(situation)}.</p>`,
    ),
    ...missedFaults.map((kind) => `<p>Inconclusive: ${escapeXml(describeMissedKind(kind))}.</p>`),
  ]
  const isWell = alarms.length === 0 && runs.length === wanted
  const alarm = `<section id="failed" class="alarm"><h2>What failed</h2>${alarms.join('\n')}</section>`
  // Metrics that have a limit are listed first.
  const isBound = (name: string): boolean => {
    return name in (report.expect ?? {}) || spent.some(({ figure }) => figure === name)
  }
  const names = Object.keys(FIGURES)
  const sorted = [...names.filter(isBound), ...names.filter((name) => !isBound(name))]
  const figures = sorted.flatMap((name) => figureDistribution(name, report, spent))
  return pageOf({
    title: `${scenario}, seeds ${seeds}: ${isWell ? 'pass' : 'failed'}`,
    look: isWell ? 'pass' : 'failed',
    body: [
      `<p class="lead">${escapeXml(describeSweep(report, evaluation))}</p>`,
      ...[...describeCoverage(runs), ...describeWarnings(runs)].map(
        (line) => `<p>${escapeXml(line)}.</p>`,
      ),
      alarms.length > 0 ? alarm : '',
      `<section id="figures"><h2>Distribution of the measurements</h2>${figures.join('\n')}</section>`,
      situations(report),
    ].join('\n'),
  })
}

/** Summarises the result of a sweep in a few sentences. */
function describeSweep(report: SweepReport, { wanted }: SweepEvaluation): string {
  const { runs, shard, interrupted } = report
  const failed = [...failedRunsByCheck(report).values()].flat().length
  const came = failed === 0 ? 'none failed' : `${failed} failed`
  const part = shard.endsWith('/1')
    ? ''
    : ` This is shard ${shard}. Use gyre sim merge to evaluate all shards together.`
  const rest = interrupted
    ? ` The sweep was interrupted, so ${wanted - runs.length} runs are missing.`
    : ''
  return `${runs.length.toLocaleString('en')} runs, ${came}.${rest}${part}`
}

/** Renders the runs whose first failure was the given check, each with its replay command. */
function failedRuns(check: string, runs: readonly FailedRun[]): string {
  const items = runs.slice(0, MAX_FAILED_RUNS).map(({ seed, first, token }) => {
    const says = `seed ${seed}, ${formatLocation(first)}: ${plainText(first.what)}`
    return `<details><summary>${escapeXml(says)}</summary>${commandOf(replayInstructions(token))}</details>`
  })
  const more = runs.length - MAX_FAILED_RUNS
  const rest = more > 0 ? `<p>and ${more} more. Use --csv to list every seed.</p>` : ''
  const hidden = items.slice(MAX_EXPANDED_RUNS).join('') + rest
  const others = `<details><summary>${runs.length - MAX_EXPANDED_RUNS} more</summary>${hidden}</details>`
  const count = runs.length === 1 ? '1 run' : `${runs.length} runs`
  const head = `<p><b>${escapeXml(check)}</b> in ${count}: ${escapeXml(ruleOf(check))}</p>`
  return `${head}${items.slice(0, MAX_EXPANDED_RUNS).join('')}${runs.length > MAX_EXPANDED_RUNS ? others : ''}`
}

/**
 * Renders the histogram and the limits of one metric. Returns an empty list if no run measured the
 * metric.
 */
function figureDistribution(
  name: string,
  { runs, expect = {} }: SweepReport,
  spent: readonly BudgetResult[],
): string[] {
  const having = runs.filter(({ figures }) => figures[name] >= 0)
  const never = runs.filter(({ figures }) => figures[name] < 0).length
  if (having.length === 0) return []
  const sorted = having.toSorted((a, b) => a.figures[name] - b.figures[name])
  const values = sorted.map(({ figures }) => figures[name])
  const [least, most] = [values[0], values[values.length - 1]]
  const bound = expect[name]
  const bounds = [
    ...(bound === undefined ? [] : [{ part: 'each', at: bound, ok: most <= bound }]),
    ...spent
      .filter(({ figure }) => figure === name)
      .map(({ part, most: at, ok }) => ({ part, at, ok })),
  ]
  const said = (value: number): string => formatFigure(name, value)
  const facts = [
    ...(never > 0 ? [`not reached in ${never} of ${never + having.length} runs`] : []),
    ...(least === most
      ? [`always ${said(most)}`]
      : [
          `median ${said(values[(values.length - 1) >> 1])}`,
          `maximum ${said(most)} (seed ${sorted[sorted.length - 1].seed})`,
        ]),
  ]
  const gates = bounds.map(({ part, at, ok }) => {
    const whose = part === 'each' ? 'per-run' : part
    const [look, verdict] = ok ? ['good', 'met'] : ['bad', 'exceeded']
    return `<span class="${look}">${whose} limit ${said(at)}: ${verdict}</span>`
  })
  const { label, says } = FIGURES[name]
  const head = `<b>${escapeXml(label)}</b> <span class="hint">${escapeXml(`${name}: ${says}`)}</span>`
  const isPlain = least === most && bounds.length === 0
  const picture = isPlain ? '' : histogram(label, values, bounds)
  const text = [escapeXml(facts.join(', ')), ...gates].join('; ')
  return [`<div class="figure"><div>${head}</div><div>${picture}<p>${text}</p></div></div>`]
}

interface Bound {
  readonly part: string
  readonly at: number
  readonly ok: boolean
}

/**
 * Renders an SVG histogram that starts at 0, with a vertical line for each limit. `values` must be
 * in ascending order.
 */
function histogram(label: string, values: readonly number[], bounds: readonly Bound[]): string {
  const end = Math.max(values[values.length - 1], ...bounds.map(({ at }) => at)) || 1
  const counts = Array<number>(BARS).fill(0)
  for (const value of values) {
    counts[Math.max(0, Math.min(BARS - 1, Math.floor((BARS * value) / end)))]++
  }
  const tallest = Math.max(...counts)
  const bars = counts.flatMap((count, i) => {
    const height = count === 0 ? 0 : Math.max(2, ((HEIGHT - 2) * count) / tallest)
    const place = `x="${(i * WIDTH) / BARS}" y="${(HEIGHT - height).toFixed(1)}"`
    const size = `width="${WIDTH / BARS - 1}" height="${height.toFixed(1)}"`
    return count === 0 ? [] : [`<rect ${place} ${size}><title>${count} runs</title></rect>`]
  })
  const lines = bounds.map(({ part, at, ok }) => {
    const x = Math.min(WIDTH - 1, (WIDTH * at) / end).toFixed(1)
    const title = `<title>limit (${part})</title>`
    const look = ok ? 'gate' : 'gate above'
    return `<line class="${look}" x1="${x}" x2="${x}" y1="0" y2="${HEIGHT}">${title}</line>`
  })
  const box = `viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none"`
  const drawn = [...bars, ...lines].join('')
  return `<svg class="spread" ${box} role="img" aria-label="${escapeXml(label)}">${drawn}</svg>`
}

function situations({ met }: SweepReport): string {
  if (met.length === 0) return ''
  return `<section id="met"><h2>Situations covered</h2><p>${escapeXml(met.join(', '))}.</p></section>`
}

/**
 * Renders a sweep as JUnit XML, with one test case per seed and one per condition on the whole
 * sweep.
 */
export function sweepJunit(report: SweepReport, evaluation: SweepEvaluation): string {
  const { scenario, runs } = report
  const { spent, unmet, missedFaults, wanted } = evaluation
  const seeds = runs.map(({ seed, first, token }): TestCase => {
    const name = `${scenario} seed ${seed}`
    if (first === undefined || token === undefined) return { name }
    const details = `${formatLocation(first)}: ${first.what}\nto reproduce: ${replayInstructions(token)}`
    return { name, failure: { rule: `${first.check}: ${ruleOf(first.check)}`, details } }
  })
  const budget = spent.map((one): TestCase => {
    const name = `${scenario} budget of ${one.figure} ${one.part}`
    return one.ok ? { name } : { name, failure: { rule: formatBudgetResult(one), details: '' } }
  })
  const missing = unmet.map((situation): TestCase => {
    const details = 'this situation did not occur in any run; use more seeds or stronger faults'
    return {
      name: `${scenario} covers: ${situation}`,
      failure: { rule: 'a required situation never occurred', details },
    }
  })
  const missed = missedFaults.map((kind): TestCase => {
    const failure = { rule: 'a requested fault never happened', details: describeMissedKind(kind) }
    return { name: `${scenario} injects: ${kind}`, failure }
  })
  const rest = wanted - runs.length
  const unfinished = { rule: `interrupted: ${rest} of ${wanted} runs are missing`, details: '' }
  const end = rest > 0 ? [{ name: `${scenario} completes all runs`, failure: unfinished }] : []
  const virtualMs = runs.reduce((sum, one) => sum + one.virtualMs, 0)
  return suite('gyre sim', [...seeds, ...budget, ...missing, ...missed, ...end], virtualMs)
}

/**
 * Renders a sweep as CSV. Each row contains the seed, the verdict, the first failed check and the
 * metrics of one run.
 */
export function sweepCsv({ runs }: SweepReport): string {
  const names = Object.keys(FIGURES).filter((name) => runs.some(({ figures }) => name in figures))
  const rows = runs.map(({ seed, verdict, first, figures }) => {
    return [seed, verdict, first?.check ?? '', ...names.map((name) => figures[name] ?? '')].join(
      ',',
    )
  })
  return [['seed', 'verdict', 'check', ...names].join(','), ...rows, ''].join('\n')
}
