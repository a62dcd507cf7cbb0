// Helpers for the parts that repeat their measurements in interleaved runs, and report the spread.
import { baselineFolder } from '../baseline.js'
import { formatNumber, median, percentile } from '../report.js'

/** Returns the builds to measure by name, as options for a `Service`. The current build is last. */
export function buildsOf({ compare, release, build }) {
  return { ...(compare && { earlier: { build: baselineFolder(release) } }), current: { build } }
}

/** Returns the options for a `Service` that keeps counters of `types` entity types in memory. */
export function counters(types, build) {
  return { system: 'memory', workload: 'counter', types, ...build }
}

/** Returns the builds that a result contains, each with a suffix for the title of its table. */
export function measuredBuilds({ current, earlier, release }) {
  return [[current, ''], ...(earlier ? [[earlier, `, release ${release}`]] : [])]
}

/** Reverses the order in every other run, so that no system always follows the same one. */
export const inTurn = (list, run) => (run % 2 === 0 ? list : list.toReversed())

export const valuesOf = (runs, field) => runs.map((run) => run[field])

function withRange(middle, values, digits) {
  const [min, max] = [Math.min(...values), Math.max(...values)]
  return `${formatNumber(middle, digits)} (${formatNumber(min, digits)}–${formatNumber(max, digits)})`
}

/** Formats the median of the runs, followed by their range. */
export const formatRuns = (values, digits = 0) => withRange(median(values), values, digits)

/** Formats the ratio of two medians, followed by the range of the ratios within each run. */
export function formatRatio(values, baselines) {
  const ratios = values.map((value, run) => value / baselines[run])
  return withRange(median(values) / median(baselines), ratios, 2)
}

/** Formats the median of the rounds, followed by their quartiles. */
export function formatQuartiles(values, digits = 0) {
  const quartiles = [0.25, 0.75].map((fraction) => percentile(values, fraction))
  return withRange(median(values), quartiles, digits)
}

/** Formats the median and the quartiles of the ratios within each round. A system has no ratio to itself. */
export function formatRatioQuartiles(values, baselines) {
  if (values === baselines) return '–'
  const ratios = values.map((value, round) => value / baselines[round])
  return formatQuartiles(ratios, 2)
}
