import type { TimeSeries } from '../runs/time-series.js'
import type { Outcome } from '../runs/outcome.js'
import type { RunEventRecorder } from './run-event-recorder.js'

/** With fewer distinct detection times than this, a curve would be little more than a line. */
const MIN_DETECTION_TIMES = 4

/** One series of a chart. A null in `ys` marks a missing value. */
export interface Line {
  readonly name: string
  readonly ys: readonly (number | null)[]
  readonly dashed?: boolean
}

/** The data for one chart, which `page/charts.js` draws in the browser. */
export interface Chart {
  readonly title: string
  readonly unit: string
  /** Whether the x-axis shows virtual time. All charts with a time axis zoom together. */
  readonly overTime: boolean
  /** The x values, in seconds. */
  readonly xs: readonly number[]
  readonly series: readonly Line[]
}

/** Returns the charts of a run report that have something to show, keyed by section id. */
export function chartsOf(
  outcome: Outcome,
  events: RunEventRecorder,
): Readonly<Record<'detection' | 'health' | 'traffic', readonly Chart[]>> {
  const { health, changes, bytes, datagrams, members } = outcome.measures
  const detections = detected(outcome).length > 0 ? [convergence(outcome), detection(outcome)] : []
  return {
    detection: detections.filter(({ xs }) => new Set(xs).size >= MIN_DETECTION_TIMES),
    health: [
      overTime('View changes per second', '', 'view changes', changes),
      falseDeathTotals(outcome, events),
      overTime('Nodes with degraded local health', '', 'local health above 0', health),
    ].filter(hasCurve),
    traffic: [
      overTime('Bytes sent per node per second', ' B/s', 'bytes', bytes, members),
      overTime('Datagrams sent per node per second', '/s', 'datagrams', datagrams, members),
    ].filter(hasCurve),
  }
}

function hasCurve({ xs, series }: Chart): boolean {
  return xs.length > 1 && series.some(({ ys }) => ys.some(Boolean))
}

function overTime(
  title: string,
  unit: string,
  name: string,
  { points }: TimeSeries,
  members?: TimeSeries,
): Chart {
  const ys = points.map(([, value], i) => {
    if (members === undefined) return value
    const [before, now] = [i - 1, i].map((at) => members.points[at]?.[1] ?? 0)
    // The counters of a member disappear when it exits, so the traffic of that second is unknown.
    return now === 0 || now < before ? null : value / now
  })
  return {
    title,
    unit,
    overTime: true,
    xs: points.map(([second]) => second),
    series: [{ name, ys }],
  }
}

/** Plots a running total, which ends at the figure `falseDeaths`. */
function falseDeathTotals(
  { measures, virtualMs }: Outcome,
  { falseDeaths }: RunEventRecorder,
): Chart {
  const sampled = measures.changes.points.map(([second]) => 1_000 * second)
  const times = [...sampled.filter((ms) => ms < virtualMs), virtualMs]
  let total = 0
  const ys = times.map((ms) => {
    while (falseDeaths[total]?.atMs <= ms) total++
    return total
  })
  const title = 'Running members declared faulty (cumulative)'
  const xs = times.map((ms) => ms / 1_000)
  return { title, unit: '', overTime: true, xs, series: [{ name: 'times so far', ys }] }
}

/**
 * Returns the detection latencies in seconds, in ascending order. There is one entry for each pair
 * of a dead process and a survivor.
 */
function detected({ measures }: Outcome): number[] {
  return measures.deaths.flatMap(({ seenMs }) => seenMs.map((ms) => ms / 1_000)).toSorted(byValue)
}

function detection(outcome: Outcome): Chart {
  const xs = detected(outcome)
  const ys = xs.map((_, i) => (100 * (i + 1)) / xs.length)
  const title = 'Failure detection latency (cumulative)'
  return { title, unit: ' %', overTime: false, xs, series: [{ name: 'share of detections', ys }] }
}

/**
 * Plots the number of survivors that have detected the first death against time. The chart also
 * shows the theoretical gossip curve.
 */
function convergence({ measures, plan }: Outcome): Chart {
  const death = measures.deaths.find(({ seenMs }) => seenMs.length > 0) as {
    readonly node: number
    readonly seenMs: readonly number[]
  }
  const xs = death.seenMs.map((ms) => ms / 1_000).toSorted(byValue)
  const [first] = xs
  const n = xs.length
  // In its early rounds, push gossip with fanout f follows logistic growth: i' = f·i·(1 − i/n).
  const fanout = Math.max(1, plan.protocol.fanout ?? 3)
  const intervalS = (plan.protocol.gossipIntervalMs ?? 100) / 1_000
  const theory = xs.map((x) => {
    return n / (1 + (n - 1) * Math.exp((-fanout * (x - first)) / intervalS))
  })
  const series = [
    { name: `members that consider node ${death.node} faulty`, ys: xs.map((_, i) => i + 1) },
    { name: 'theoretical gossip spread', ys: theory, dashed: true },
  ]
  const title = `Failure detection for node ${death.node}`
  return { title, unit: '', overTime: false, xs, series }
}

function byValue(a: number, b: number): number {
  return a - b
}
