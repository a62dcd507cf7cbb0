// Chooses the rows of the performance table in README.md. Each row has one comparison, and the table
// includes measurements in which gyre does worse than the alternatives.
import { listSystems } from '../agents.js'
import { valuesOf } from '../entities/runs.js'
import { formatNumber, median } from '../report.js'
import { versionOf } from '../results.js'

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
    [`${peer?.label}, unencrypted`, peer],
    ({ killMedianMs }) => `${formatNumber(killMedianMs)} ms`,
  )
}

function requestRow(run) {
  return row(
    'Requests per second between two processes, 128 in flight',
    run.forward.gyre,
    [`Moleculer ${versionOf('moleculer', run)}, unencrypted`, run.forward.moleculer],
    ({ perSecond }) => formatNumber(perSecond),
  )
}

const formatMicros = (values) => `${formatNumber(median(values))} µs`

/** Returns the row of a peer that is as safe as the memory store, and the row of the peer's defaults. */
function safetyRows(label, peer, costsOf) {
  const [own, equal, plain] = ['memory', 'equal', 'plain'].map((name) =>
    formatMicros(costsOf(name)),
  )
  return [
    [label, own, `${peer}, TLS, replica and \`WAIT\`: ${equal}`],
    ['The same, beside one unencrypted copy', own, `${peer}, defaults: ${plain}`],
  ]
}

function writeRows(run) {
  return safetyRows(
    'CPU time per entity write in the memory store, 3 callers',
    `redlock ${versionOf('redlock', run)}`,
    (name) => valuesOf(run.safety.writes[name].fewCallers, 'cpuMicros'),
  )
}

function jobRows({ safety: { jobs } }) {
  return safetyRows(
    'CPU time per job of a queue in the memory store, 100 keys',
    `BullMQ ${jobs.version}`,
    (name) => jobs.systems[name].cpuMicros,
  )
}

/** Each group of rows, with the results that a run must contain for that group. */
const ROWS = [
  [(run) => [detectionRow(run)], (run) => run.agents],
  [(run) => [requestRow(run)], (run) => run.forward],
  [writeRows, (run) => run.safety?.writes],
  [jobRows, (run) => run.safety?.jobs],
]

export function readmeRows(runs) {
  const sources = ROWS.map(([, resultsOf]) => runs.findLast(resultsOf))
  const setUps = new Set(sources.map(setUpOf))
  if (setUps.size > 1) {
    throw new Error(
      `the README's rows mix ${[...setUps].join(' and ')}; measure all rows on one machine`,
    )
  }
  const versions = [...new Set(sources.map(({ environment }) => environment.gyre))].sort(
    new Intl.Collator('en', { numeric: true }).compare,
  )
  return [
    [...setUps, `gyre ${versions.join(', ')} with \`keys\``, 'Comparison in the same run'],
    ...ROWS.flatMap(([render], at) => render(sources[at])),
  ]
}
