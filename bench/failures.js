// Measures detection and recovery in simulated failure scenarios: a partition that heals, a crashed
// host, and many simultaneous crashes.
import { planOf, run, shippedScenarios } from 'gyre/sim'
import { median, percentile, table } from './report.js'

/** The names of the simulator scenarios that each benchmark runs. */
const SCENARIOS = {
  heal: ['heal-lone', 'heal-split', 'flapping'],
  gone: ['gone', 'crash', 'kill'],
  mass: ['mass-death', 'rack'],
}

const METRIC_LABELS = {
  detectionMs: 'Detection (ms)',
  healMs: 'Recovery (ms)',
  healthyDeaths: 'Healthy members declared faulty',
  moves: 'Slot moves',
}
const METRICS = Object.keys(METRIC_LABELS)

export function benchFailures(name, { runs = 30 } = {}) {
  return SCENARIOS[name].map((scenario) => {
    const found = shippedScenarios().find((one) => one.name === scenario)
    const outcomes = Array.from({ length: runs }, (_, i) => run(planOf(found, i + 1), i + 1))
    const violations = outcomes.reduce((sum, one) => sum + one.violations.length, 0)
    const row = { scenario, runs, violations }
    for (const metric of METRICS) {
      const samples = outcomes.flatMap((one) => one.figures[metric] ?? [])
      if (samples.length > 0) row[metric] = [median(samples), percentile(samples, 0.99)]
    }
    return row
  })
}

export function describeFailures(name, rows) {
  const cell = (pair) => (pair === undefined ? '–' : pair.map((one) => Math.round(one)).join(' / '))
  return table(`Scenarios of "${name}": median / p99 of ${rows[0].runs} runs`, [
    ['Scenario', ...Object.values(METRIC_LABELS), 'Violations'],
    ...rows.map((row) => [
      row.scenario,
      ...METRICS.map((key) => cell(row[key])),
      String(row.violations),
    ]),
  ])
}
