// Shows how the main results have changed over time, with one column for each run in bench/results.
//
//     npm run bench:history
//
// Where possible, a metric is a ratio to another package in the same run, so that it does not depend on
// the speed of the machine on that day.
import { printTables, table } from './report.js'
import { readRuns } from './results.js'

/** For each metric, a function that reads it from a run, and the number of decimal places to print. */
const METRICS = {
  'Crash detected by every survivor, median (ms)': [({ agents }) => agents.killMedianMs, 0],
  'Healthy members declared faulty': [({ agents }) => agents.falseFaulty, 0],
  'Idle CPU (% of a core)': [({ agents }) => agents.idleCpuPercent, 2],
  // The oldest run has only `idleBytesPerSecond`, which excludes packet headers and TCP traffic.
  'Idle traffic (bytes/s)': [
    ({ agents }) => agents.idleIpBytesPerSecond ?? agents.idleBytesPerSecond,
    0,
  ],
  'Lookups per second: gyre / consistent-hash': [
    ({ ring }) => ring.lookups.middle / ring.consistentHash.middle,
    1,
  ],
  'Adding a member to a ring of 65,536 slots (ms)': [({ ring }) => ring.joinMs, 1],
  'Requests per CPU second: gyre / Moleculer': [
    ({ forward }) => forward.gyre.perCpuSecond / forward.moleculer.perCpuSecond,
    2,
  ],
  'Added HTTP latency: gyre / http-proxy-3': [({ http }) => http[0].hopMs / http[0].proxyHopMs, 2],
  'Simulated seconds per CPU second, 1,000 members': [
    ({ simulator }) => simulator.find(({ nodes }) => nodes === 1_000).rate,
    0,
  ],
}

const runs = readRuns()
const rows = Object.entries(METRICS).map(([label, [read, digits]]) => {
  const cell = (run) => {
    try {
      return read(run).toFixed(digits)
    } catch {
      // The run does not include the benchmark that this metric belongs to.
      return '–'
    }
  }
  return [label].concat(runs.map(cell))
})
const head = ['Metric', ...runs.map(({ environment }) => environment.date)]
printTables(table('Benchmark history', [head, ...rows]))
