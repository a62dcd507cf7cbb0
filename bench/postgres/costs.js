// Summarises the rounds that `Fleet.measure` returns.
import { valuesOf } from '../entities/runs.js'
import { formatNumber, median } from '../report.js'

export const COST_HEADINGS = ['Per second', 'CPU (µs)', "Database's share"]

/** Returns a row of a table with the label, the cells of `COST_HEADINGS`, and the `others`. */
export function costRow(label, runs, others) {
  const share = median(runs.map(({ cpuMicros, databaseMicros }) => databaseMicros / cpuMicros))
  const medians = ['perSecond', 'cpuMicros'].map((field) => median(valuesOf(runs, field)))
  return [
    label,
    ...medians.map((value) => formatNumber(value)),
    `${formatNumber(100 * share)} %`,
    ...others,
  ]
}

/** Divides the CPU time of each round by that of another system in the same round. */
export function ratiosOf(runs, others) {
  return runs.map(({ cpuMicros }, round) => cpuMicros / others[round].cpuMicros)
}
