import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { formatFigure, formatTime, FIGURES, isWithinLimit } from '../plans/figures.js'
import { formatMeasured, formatFaultCount, tokenOf, type Outcome } from '../runs/outcome.js'
import { replayInstructions } from '../runs/token-file.js'
import { causalDiagram } from './causal-diagram.js'
import { chartsOf } from './charts.js'
import { escapeXml } from './escape-xml.js'
import { logTable } from './log-table.js'
import { commandOf, failedChecks, pageOf, scriptOf } from './page.js'
import type { MessageRecorder } from './message-recorder.js'
import { MAX_RINGS, ringsByUrgency } from './ownership-summary.js'
import { ringTimeline } from './ring-timeline.js'
import { hasMembers, summaryOf } from './summary.js'
import { tableOf } from './table.js'
import { seconds } from './timeline-rows.js'
import { faultBars, faultTimeline, stateTimeline } from './timelines.js'

const MAX_DEATHS_SHOWN = 20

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
  const charts = chartsOf(outcome, recorder)
  const placeOf = (id: keyof typeof charts): string => (charts[id].length > 0 ? CHARTS : '')
  const hasCluster = hasMembers(outcome, recorder)
  const timelines = withContent([
    ['faults', 'Injected faults', faultTimeline(outcome, recorder)],
    ...ringSections(outcome, recorder),
    ['states', 'Nodes that were suspected or declared dead', stateTimeline(outcome, recorder)],
  ])
  const output = withContent([
    ['output', 'Log of faults, processes and requests', log?.entries.length ? logTable(log) : ''],
  ])
  const others = withContent([
    ['measured', 'Measurements', hasCluster ? figureTable(outcome) : ''],
    ['tried', 'Run details', runDetails(outcome, recorder, about)],
    ['health', 'Membership', placeOf('health')],
    ['traffic', 'Traffic', placeOf('traffic')],
    ['detection', 'Failure detection', deathTable(outcome) + placeOf('detection')],
    ['causes', 'Messages before the failure', causalDiagram(outcome, recorder)],
    ...(other === undefined
      ? []
      : [['diff', 'Comparison with another run', diff(outcome, other)] as const]),
  ])
  const links = others.map(([id, name]) => `<a href="#${id}">${name}</a>`).join(' ')
  const data = JSON.stringify({ seconds: virtualMs / 1_000, charts }).replaceAll('<', '\\u003c')
  return pageOf({
    title: `${plan.name}, seed ${seed}: ${isWell ? 'pass' : 'failed'}`,
    look: verdict,
    body: [
      isWell ? '' : failureSection(outcome, timelines[0]?.[0]),
      `<p class="lead">${summaryOf(outcome, recorder).map(escapeXml).join('<br>')}</p>`,
      ...timelines.map(sectionOf),
      zoomControls(charts.health.length + charts.traffic.length > 0),
      ...output.map(sectionOf),
      others.length > 1 ? `<nav aria-label="Sections">${links}</nav>` : '',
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

function zoomControls(hasCharts: boolean): string {
  const hint = hasCharts
    ? 'Drag across a chart below to zoom in on that period in all timelines. '
    : ''
  return `<p class="hint">${hint}<button id="whole" type="button" hidden>reset zoom</button></p>`
}

function withContent(sections: readonly Section[]): Section[] {
  return sections.filter(([, , body]) => body !== '')
}

function sectionOf([id, name, body]: Section): string {
  return `<section id="${id}"><h2>${escapeXml(name)}</h2>${body}</section>`
}

function ringSections(outcome: Outcome, recorder: MessageRecorder): Section[] {
  const rings = ringsByUrgency(outcome)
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

function failureSection(outcome: Outcome, timelineId: string | undefined): string {
  const again = commandOf(replayInstructions(tokenOf(outcome)))
  const body = `${failedChecks(outcome.violations, timelineId)}<p>To reproduce this run:</p>${again}`
  return `<section id="failed" class="alarm"><h2>What failed</h2>${body}</section>`
}

function runDetails(
  outcome: Outcome,
  { faultSpans }: MessageRecorder,
  { says, source, expected }: ScenarioInfo,
): string {
  const { plan, violations, met } = outcome
  const size = `${plan.nodes} nodes, profile ${plan.profile}, ${formatFaultCount(outcome, faultSpans)}`
  const facts: [string, string][] = [
    ['scenario', says ?? ''],
    ['expected', expected ?? ''],
    ['source', source ?? ''],
    ['size', `${size}, ${seconds(outcome.virtualMs)}`],
    ['situations covered', met.join(', ')],
    ['trace hash', outcome.hash],
  ]
  const again = `<p>To reproduce this run:</p>${commandOf(replayInstructions(tokenOf(outcome)))}`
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

function deathTable({ measures: { deaths } }: Outcome): string {
  if (deaths.length === 0) return ''
  const rows = deaths.slice(0, MAX_DEATHS_SHOWN).map(({ node, atMs, seenMs }) => {
    const times = [seenMs.at(0), seenMs.at(-1)].map((ms) =>
      ms === undefined ? '' : formatTime(ms),
    )
    return [`node ${node}`, seconds(atMs), seenMs.length].concat(times)
  })
  const more =
    deaths.length > rows.length
      ? `<p>Showing the first ${rows.length} of ${deaths.length} deaths.</p>`
      : ''
  return tableOf(['process', 'died at', 'detections', 'first after', 'last after'], rows) + more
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
