import type { TimeSeries } from '../runs/time-series.js'
import type { Outcome } from '../runs/outcome.js'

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

/** Returns the charts of a run report, keyed by section id. */
export function chartsOf(outcome: Outcome): Readonly<Record<string, readonly Chart[]>> {
  const { measures, plan } = outcome
  const { falsePositives, health, changes, bytes, datagrams } = measures
  const each = { ofNode: plan.nodes }
  return {
    ...(detected(outcome).length > 0 && { detection: [convergence(outcome), detection(outcome)] }),
    health: [
      overTime('View changes and false deaths', '', {
        'view changes per second': changes,
        'false deaths per second': falsePositives,
      }),
      overTime('Nodes with degraded local health', '', { 'local health above 0': health }),
    ],
    traffic: [
      overTime('Bytes sent per node', ' B/s', { bytes }, each),
      overTime('Datagrams sent per node', '/s', { datagrams }, each),
    ],
  }
}

function overTime(
  title: string,
  unit: string,
  curves: Readonly<Record<string, TimeSeries>>,
  { ofNode = 1 } = {},
): Chart {
  const [first] = Object.values(curves)
  const series = Object.entries(curves).map(([name, { points }]) => {
    return { name, ys: points.map(([, value]) => value / ofNode) }
  })
  return { title, unit, overTime: true, xs: first.points.map(([second]) => second), series }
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
