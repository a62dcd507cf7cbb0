// Chooses the rows of the performance table in README.md. Each favourable case has its ordinary case
// beside it, and the table includes measurements in which gyre does worse than the alternatives.
import { listSystems } from './agents.js'
import { valuesOf } from './entities/runs.js'
import { withCleanUp } from './postgres/jobs.js'
import { formatNumber, median } from './report.js'
import { latestPart, versionOf } from './results.js'
import { withDeletion } from './safety/jobs.js'

const medianOf = (runs, field) => median(valuesOf(runs, field))
const mediansOf = (unit, ...lists) =>
  `${lists.map((all) => formatNumber(median(all))).join(' / ')} ${unit}`

/** Formats the results of gyre, and of each peer that was measured. `peers` is keyed by name. */
function row(label, gyre, peers, format) {
  const others = Object.entries(peers)
    .filter(([, results]) => results !== undefined)
    .map(([name, results]) => `${name}: ${format(results)}`)
  return [label, format(gyre), others.join('<br>') || '–']
}

function detectionRow(runs) {
  const [gyre, ...peers] = listSystems(runs.findLast((run) => run.agents).agents)
  return row(
    `All survivors detect \`kill -9\` of 1 of ${gyre.nodes} processes (median)`,
    gyre,
    Object.fromEntries(peers.map((peer) => [peer.label, peer])),
    ({ killMedianMs }) => `${formatNumber(killMedianMs)} ms`,
  )
}

function failoverRow(runs) {
  return row(
    'Slowest entity call after `kill -9` / after a host is lost (median)',
    latestPart(runs, 'entities', 'deploys').current.runs,
    {},
    (trials) => mediansOf('ms', valuesOf(trials, 'kill'), valuesOf(trials, 'silence')),
  )
}

function requestRow(runs) {
  const run = runs.findLast(({ forward }) => forward)
  return row(
    'Requests per second between two processes, 128 in flight',
    run.forward.gyre,
    { [`Moleculer ${versionOf('moleculer', run)}`]: run.forward.moleculer },
    ({ perSecond }) => formatNumber(perSecond),
  )
}

function writeRows(runs) {
  const { current, redlock } = latestPart(runs, 'entities', 'steady')
  const peers = { 'Redis with redlock': redlock }
  return [
    row('Entity writes per second to 10,000 keys, 3 / 63 callers', current, peers, (results) => {
      const loads = [results.fewCallers, results.manyCallers]
      return loads.map((load) => formatNumber(medianOf(load, 'perSecond'))).join(' / ')
    }),
    row('Latency at 3,000 entity writes per second, median / p99', current, peers, (results) => {
      const latency = (field, digits) => formatNumber(medianOf(results.highRate, field), digits)
      return `${latency('medianMs', 2)} / ${latency('p99Ms', 1)} ms`
    }),
  ]
}

/** The peer has its fastest set-up with two copies, as gyre keeps, and its fastest with one. */
function safetyRow(label, peer, systems, costsOf) {
  const fastest = (...names) => {
    const costOf = (name) => median(costsOf(systems[name]).at(-1))
    return systems[names.toSorted((a, b) => costOf(a) - costOf(b))[0]]
  }
  const peers = {
    [`${peer}, two copies`]: fastest('replicated', 'pipelinedReplicated'),
    [`${peer}, one copy`]: fastest('plain', 'pipelined'),
  }
  return row(label, systems.memory, peers, (results) => mediansOf('µs', ...costsOf(results)))
}

function safetyRows(runs) {
  const [writes, jobs] = ['writes', 'jobs'].map((part) => latestPart(runs, 'safety', part))
  return [
    safetyRow('CPU time per entity write, 3 / 63 callers', 'Redlock', writes, (one) => {
      return [one.fewCallers, one.manyCallers]
    }),
    safetyRow('CPU time per job, with its deletion', 'BullMQ', jobs.systems, (one) => {
      return [withDeletion(one)]
    }),
  ]
}

function postgresRows(runs) {
  const [calls, jobs] = ['calls', 'jobs'].map((part) => latestPart(runs, 'postgres', part).figures)
  const sql = {
    'One `UPDATE`': 'update',
    'One prepared `UPDATE`': 'updatePrepared',
    'A prepared transaction': 'transactionPrepared',
  }
  return [
    row('CPU time per write on PostgreSQL, 3 / 63 callers', 'current', sql, (name) => {
      const loads = [calls.fewWriters, calls.manyWriters]
      return mediansOf('µs', ...loads.map((load) => valuesOf(load[name], 'cpuMicros')))
    }),
    row(
      'CPU time per job on PostgreSQL, with its deletion',
      jobs.current,
      { 'pg-boss': jobs['pg-boss'], 'graphile-worker': jobs['graphile-worker'] },
      (one) => mediansOf('µs', withCleanUp(one)),
    ),
  ]
}

function memoryRow(runs) {
  const { gyre, memberlist } = runs.findLast((run) => run.idle).idle
  return row(
    'Memory of an idle `gyre agent`',
    gyre,
    { [`memberlist ${memberlist?.version}`]: memberlist },
    ({ residentMb }) => `${formatNumber(residentMb)} MB`,
  )
}

export function readmeRows(runs) {
  return [
    ['Measurement on one machine', 'gyre', 'Others, in the same run'],
    detectionRow(runs),
    failoverRow(runs),
    requestRow(runs),
    ...writeRows(runs),
    ...safetyRows(runs),
    ...postgresRows(runs),
    memoryRow(runs),
  ]
}
