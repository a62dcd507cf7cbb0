import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { formatFigure, FIGURES, isWithinLimit } from '../plans/figures.js'
import { formatMeasured, formatFaultCount, tokenOf, type Outcome } from '../runs/outcome.js'
import { causalDiagram } from './causal-diagram.js'
import { chartsOf } from './charts.js'
import { escapeXml } from './escape-xml.js'
import { logTable } from './log-table.js'
import { commandOf, failedChecks, pageOf, scriptOf } from './page.js'
import type { MessageRecorder } from './message-recorder.js'
import { ringTimeline } from './ring-timeline.js'
import { summaryOf } from './summary.js'
import { tableOf } from './table.js'
import { seconds } from './timeline-rows.js'
import { faultBars, faultTimeline, stateTimeline } from './timelines.js'

const MAX_RINGS = 8

/** The fields that the `--diff` flag reads from the result file of another run. */
export interface ComparedRun {
  readonly hash?: string
  readonly seed?: number
  readonly figures?: Readonly<Record<string, number>>
  readonly virtualMs?: number
}

/** The description, source and expected result of the scenario, which the report displays. */
export interface ScenarioInfo {
  readonly says?: string
  readonly source?: string
  readonly expected?: string
}

type Section = readonly [id: string, name: string, body: string]

/**
 * Renders the HTML report of one run: any failures, a prose summary, the timelines, and the
 * measured figures. The report is a single file that works offline.
 */
export function runPage(
  outcome: Outcome,
  recorder: MessageRecorder,
  { about = {}, other }: { readonly about?: ScenarioInfo; readonly other?: ComparedRun },
): string {
  const { plan, seed, violations, verdict, virtualMs, log } = outcome
  const isWell = violations.length === 0
  const charts = chartsOf(outcome)
  const first: readonly Section[] = [
    ['faults', 'Injected faults', faultTimeline(outcome, recorder)],
    ...ringSections(outcome, recorder),
    ...(log ? [['output', 'Faults and output of the processes', logTable(log)] as const] : []),
    [
      'states',
      'Nodes that were suspected or declared dead',
      stateTimeline(outcome, recorder) + ZOOM,
    ],
  ]
  const others: readonly Section[] = [
    ['measured', 'Measurements', figureTable(outcome)],
    ['tried', 'Run details', runDetails(outcome, about)],
    ['health', 'View changes and false positives', CHARTS],
    ['traffic', 'Traffic', CHARTS],
    ['detection', 'Failure detection', charts.detection ? CHARTS : deaths(outcome)],
    ...(isWell
      ? []
      : [['causes', 'Messages before the failure', causalDiagram(outcome, recorder)] as const]),
    ...(other === undefined
      ? []
      : [['diff', 'Comparison with another run', diff(outcome, other)] as const]),
  ]
  const links = others.map(([id, name]) => `<a href="#${id}">${name}</a>`).join(' ')
  const data = JSON.stringify({ seconds: virtualMs / 1_000, charts }).replaceAll('<', '\\u003c')
  return pageOf({
    title: `${plan.name}, seed ${seed}: ${isWell ? 'pass' : 'failed'}`,
    look: verdict,
    body: [
      isWell ? '' : failureSection(outcome),
      `<p class="lead">${escapeXml(summaryOf(outcome, recorder).join(' '))}</p>`,
      ...first.map(sectionOf),
      `<nav aria-label="Sections">${links}</nav>`,
      ...others.map(sectionOf),
    ].join('\n'),
    styles: readUplotFile('uPlot.min.css'),
    scripts: [
      `<script type="application/json" id="data">${data}</script>`,
      `<script>${readUplotFile('uPlot.iife.min.js')}</script>`,
      `<script type="module">${scriptOf('charts.js')}</script>`,
    ],
  })
}

const CHARTS = '<div class="charts"></div>'
const ZOOM = `<p class="hint">Drag across a chart below to zoom in on that period in all timelines.
  <button id="whole" type="button">reset zoom</button></p>`

function sectionOf([id, name, body]: Section): string {
  return `<section id="${id}"><h2>${escapeXml(name)}</h2>${body}</section>`
}

function ringSections(outcome: Outcome, recorder: MessageRecorder): Section[] {
  const { rings } = outcome.measures
  const faults = faultBars(outcome, recorder)
  return rings.slice(0, MAX_RINGS).map((history, i) => {
    const isCut = i === MAX_RINGS - 1 && rings.length > MAX_RINGS
    const more = isCut ? `<p>Showing the first ${MAX_RINGS} of ${rings.length} rings.</p>` : ''
    return [`ring-${i}`, `Who owns ${history.title}`, ringTimeline(history, outcome, faults) + more]
  })
}

/** Reads a file from the uPlot chart library (MIT licence), for inlining in the page. */
function readUplotFile(file: string): string {
  const path = createRequire(import.meta.url).resolve(`uplot/dist/${file}`)
  return readFileSync(path, 'utf8').replaceAll('</script', '<\\/script')
}

function failureSection(outcome: Outcome): string {
  const again = commandOf(`gyre sim replay ${tokenOf(outcome)}`)
  const body = `${failedChecks(outcome.violations)}<p>To reproduce this run:</p>${again}`
  return `<section id="failed" class="alarm"><h2>What failed</h2>${body}</section>`
}

function runDetails(outcome: Outcome, { says, source, expected }: ScenarioInfo): string {
  const { plan, violations, met } = outcome
  const size = `${plan.nodes} nodes, profile ${plan.profile}, ${formatFaultCount(outcome)}`
  const facts: [string, string][] = [
    ['scenario', says ?? ''],
    ['expected', expected ?? ''],
    ['source', source ?? ''],
    ['size', `${size}, ${seconds(outcome.virtualMs)}`],
    ['situations covered', met.join(', ')],
    ['trace hash', outcome.hash],
  ]
  const again = `<p>To reproduce this run:</p>${commandOf(`gyre sim replay ${tokenOf(outcome)}`)}`
  const known = facts.filter(([, value]) => value !== '')
  return `${tableOf(['', ''], known)}${violations.length > 0 ? '' : again}`
}

function figureTable(outcome: Outcome): string {
  const { figures, expect } = outcome
  const rows = Object.entries(figures).map(([name, value]) => {
    const most = expect[name]
    const verdict = isWithinLimit(value, most) ? 'met' : 'exceeded'
    const { label, says } = FIGURES[name]
    const gate = most === undefined ? '' : ` (limit ${formatFigure(name, most)}: ${verdict})`
    return [label, `${formatMeasured(outcome, name)}${gate}`, `${name}: ${says}`]
  })
  return tableOf(['figure', 'measured', 'what it measures'], rows)
}

function deaths({ measures }: Outcome): string {
  const { deaths: all, falseDeaths } = measures
  const real =
    all.length === 0
      ? 'No process died'
      : `Processes that died: ${all.length}; no member declared any of them faulty`
  const wrong =
    falseDeaths === 0 ? '' : `; running members were declared faulty ${falseDeaths} times`
  return `<p>${real}${wrong}.</p>`
}

function diff({ figures, hash, seed, virtualMs }: Outcome, other: ComparedRun): string {
  const names = [...new Set([...Object.keys(figures), ...Object.keys(other.figures ?? {})])]
  const plain = (value: string | number | undefined): string => String(value ?? '')
  const row = <T>(name: string, ours: T, theirs: T, said: (value: T) => string): string[] => {
    return [name, said(ours), said(theirs), ours === theirs ? 'equal' : 'differs']
  }
  const rows = [
    row('trace', hash, other.hash, plain),
    row('seed', seed, other.seed, plain),
    row('virtual time', virtualMs, other.virtualMs, (ms) => (ms === undefined ? '' : seconds(ms))),
    ...names.map((name) => {
      const said = (value?: number): string =>
        value === undefined ? '' : formatFigure(name, value)
      return row(name, figures[name], other.figures?.[name], said)
    }),
  ]
  return tableOf(['figure', 'this run', 'other run', ''], rows)
}
