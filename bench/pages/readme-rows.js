// Chooses the rows of the performance table in README.md. Each row has one comparison, and the table
// includes measurements in which gyre does worse than the alternatives.
import { readFileSync } from 'node:fs'
import { listSystems } from '../agents.js'
import { formatRoundTrip } from '../delayed-writes/index.js'
import { valuesOf } from '../entities/runs.js'
import { formatNumber, median } from '../report.js'
import { versionOf } from '../results.js'

const formatMedian = (runs, field) => formatNumber(median(valuesOf(runs, field)))
const setUpOf = ({ environment: { node, cores, cpu } }) =>
  `Node.js ${node} on ${cores} cores (${cpu})`

/** Formats the results of gyre, and those of its peer if the peer was measured. */
function row(label, gyre, [name, peer], format) {
  return [label, format(gyre), peer === undefined ? '–' : `${name}: ${format(peer)}`]
}

function detectionRow({ agents }) {
  const [gyre, peer] = listSystems(agents)
  return row(
    `All survivors detect \`kill -9\` of 1 of ${gyre.nodes} processes (median, \`keys\`)`,
    gyre,
    [peer?.label, peer],
    ({ killMedianMs }) => `${formatNumber(killMedianMs)} ms`,
  )
}

/** These figures come from the simulated table at the end of the benchmarks page, not from a run. */
function lostHostRow() {
  const page = readFileSync('docs/reference/benchmarks.md', 'utf8').split('\n')
  const medianIn = (label) =>
    page
      .find((line) => line.startsWith(`| ${label}`))
      .split('|')[2]
      .trim()
  return [
    'Simulated: a lost or hung host among 8 is detected (median)',
    `${medianIn('`suspicionMult: 4`')} s`,
    `gyre with memberlist's settings: ${medianIn("memberlist's defaults")} s`,
  ]
}

function requestRow(run) {
  return row(
    'Requests per second between two processes, 128 in flight (`keys`)',
    run.forward.gyre,
    [`Moleculer ${versionOf('moleculer', run)}`, run.forward.moleculer],
    ({ perSecond }) => formatNumber(perSecond),
  )
}

function writeRow(label, run, gyre, redlock) {
  return row(
    label,
    gyre,
    [`Redis with redlock ${versionOf('redlock', run)}`, redlock],
    ({ fewCallers }) => formatMedian(fewCallers, 'perSecond'),
  )
}

function loopbackWriteRow(run) {
  const { current, redlock } = run.entities.steady
  const label = 'Entity writes per second in the memory store, 3 callers, loopback (`keys`)'
  return writeRow(label, run, current, redlock)
}

/** Returns the row for the link with this index in the benchmark `delayed-writes`. */
const delayedWriteRow = (index) => (run) => {
  const link = run['delayed-writes'][index]
  const label = `The same, across a network with a round trip of ${formatRoundTrip(link)}`
  return writeRow(label, run, link.gyre, link.redlock)
}

function postgresWriteRow({ postgres }) {
  const { current, updatePrepared } = postgres.calls.figures.fewWriters
  return row(
    'CPU time per entity write on PostgreSQL, 3 callers',
    current,
    ['One prepared `UPDATE`', updatePrepared],
    (runs) => `${formatMedian(runs, 'cpuMicros')} µs`,
  )
}

function memoryRow({ idle: { embedded, memberlist } }) {
  return row(
    'Resident memory of an idle member, including Node.js (`keys`)',
    embedded,
    [`memberlist ${memberlist?.version}`, memberlist],
    ({ residentMb }) => `${formatNumber(residentMb)} MB`,
  )
}

/** Each row, with the results that a run must contain for that row. */
const ROWS = [
  [detectionRow, (run) => run.agents],
  [lostHostRow, (run) => run.agents],
  [requestRow, (run) => run.forward],
  [loopbackWriteRow, (run) => run.entities?.steady],
  [delayedWriteRow(0), (run) => run['delayed-writes']?.[0]],
  [delayedWriteRow(1), (run) => run['delayed-writes']?.[1]],
  [postgresWriteRow, (run) => run.postgres?.calls],
  [memoryRow, (run) => run.idle],
]

export function readmeRows(runs) {
  const sources = ROWS.map(([, resultsOf]) => runs.findLast(resultsOf))
  const setUps = new Set(sources.map(setUpOf))
  if (setUps.size > 1) {
    throw new Error(
      `the README's rows mix ${[...setUps].join(' and ')}; measure all rows on one machine`,
    )
  }
  const versions = [...new Set(sources.map(({ environment }) => environment.gyre))].sort()
  return [
    [...setUps, `gyre ${versions.join(', ')}`, 'Comparison in the same run, unencrypted'],
    ...ROWS.map(([render], at) => render(sources[at])),
  ]
}
