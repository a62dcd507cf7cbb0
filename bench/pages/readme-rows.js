// Chooses the rows of the performance table in README.md. Each row has one comparison, and the table
// includes measurements in which gyre does worse than the alternatives.
import { listSystems } from '../agents.js'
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

function requestRow(run) {
  return row(
    'Requests per second between two processes, 128 in flight',
    run.forward.gyre,
    [`Moleculer ${versionOf('moleculer', run)}`, run.forward.moleculer],
    ({ perSecond }) => formatNumber(perSecond),
  )
}

function writeRow(run) {
  const { current, redlock } = run.entities.steady
  return row(
    'Entity writes per second in the memory store, 3 callers, loopback',
    current,
    [`Redis with redlock ${versionOf('redlock', run)}`, redlock],
    ({ fewCallers }) => formatMedian(fewCallers, 'perSecond'),
  )
}

/** Each row, with the results that a run must contain for that row. */
const ROWS = [
  [detectionRow, (run) => run.agents],
  [requestRow, (run) => run.forward],
  [writeRow, (run) => run.entities?.steady],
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
    [
      ...setUps,
      `gyre ${versions.join(', ')} with \`keys\``,
      'Comparison in the same run, unencrypted',
    ],
    ...ROWS.map(([render], at) => render(sources[at])),
  ]
}
