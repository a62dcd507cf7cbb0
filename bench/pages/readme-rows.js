// Chooses the rows of the performance table in README.md. Each row compares one cost with that of a
// peer in the same run, and the table includes the costs in which gyre does worse.
import { listSystems } from '../agents.js'
import { valuesOf } from '../entities/runs.js'
import { withCleanUp } from '../postgres/jobs.js'
import { formatNumber, median } from '../report.js'
import { versionOf } from '../results.js'
import { withDeletion } from '../safety/jobs.js'

/** Compares values of which each system has one. */
const compare = (own, other) => ({ own, other, ratio: own / other })

/** Compares values that were measured in turns, with the ratio that the benchmarks page shows. */
const compareRounds = (own, other) => ({
  own: median(own),
  other: median(other),
  ratio: median(own.map((value, round) => value / other[round])),
})

function killRow(agents) {
  const [gyre, peer] = listSystems(agents)
  const label = `Time until ${gyre.nodes} members detect a killed process`
  return { label, unit: 'ms', peer: peer.label, ...compare(gyre.killMedianMs, peer.killMedianMs) }
}

function lostHostRow({ nodes, gyre, memberlist }) {
  return {
    label: `Time until ${nodes} members detect a lost host`,
    unit: 'ms',
    peer: `memberlist ${memberlist.version}`,
    ...compare(median(gyre.timesMs), median(memberlist.timesMs)),
  }
}

function requestRow({ gyre, moleculer }, run) {
  return {
    label: 'Latency of a single request',
    unit: 'ms',
    digits: 3,
    peer: `Moleculer ${versionOf('moleculer', run)}`,
    ...compare(gyre.p50Ms, moleculer.p50Ms),
  }
}

function writeRow(writes, run) {
  const costsOf = (name) => valuesOf(writes[name].fewCallers, 'cpuMicros')
  return {
    label: 'CPU time per entity write in the memory store',
    unit: 'µs',
    peer: `redlock ${versionOf('redlock', run)} on Redis`,
    ...compareRounds(costsOf('memory'), costsOf('plain')),
  }
}

function postgresJobRow({ figures }, run) {
  return {
    label: 'CPU time per job on PostgreSQL',
    unit: 'µs',
    peer: `pg-boss ${versionOf('pg-boss', run)}`,
    ...compareRounds(withCleanUp(figures.queue), withCleanUp(figures['pg-boss'])),
  }
}

function redisJobRow({ version, systems }) {
  return {
    label: 'CPU time per job on Redis',
    unit: 'µs',
    peer: `BullMQ ${version}`,
    ...compareRounds(withDeletion(systems.redis), withDeletion(systems.plain)),
  }
}

/** Each row, with the results that a run must contain for that row. */
const ROWS = [
  [killRow, (run) => run.agents],
  [lostHostRow, (run) => run['lost-host']],
  [requestRow, (run) => run.forward],
  [writeRow, (run) => run.safety?.writes],
  [postgresJobRow, (run) => run.postgres?.jobs],
  [redisJobRow, (run) => run.safety?.jobs],
]

const setUpOf = ({ environment: { gyre, node, cores, cpu } }) =>
  `gyre ${gyre} with Node.js ${node} on ${cores} cores (${cpu})`

/** Returns the table, whose first row is the header, and whose last column holds the ratios. */
export function readmeRows(runs) {
  const sources = ROWS.map(([, resultsOf]) => runs.findLast(resultsOf))
  const setUps = new Set(sources.map(setUpOf))
  if (setUps.size > 1) {
    const mixed = [...setUps].join(' and ')
    throw new Error(`the README's rows mix ${mixed}; measure one release on one machine`)
  }
  const rows = ROWS.map(([rowOf, resultsOf], at) => {
    const { label, unit, digits, peer, own, other, ratio } = rowOf(
      resultsOf(sources[at]),
      sources[at],
    )
    const format = (value) => `${formatNumber(value, digits)} ${unit}`
    return [label, format(own), `${peer}: ${format(other)}`, formatNumber(ratio, 2)]
  })
  return [
    ['Median, lower is better', `gyre ${sources[0].environment.gyre}`, 'Peer', 'gyre ÷ peer'],
    ...rows,
  ]
}
