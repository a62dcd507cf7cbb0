// Chooses the rows of the performance table in README.md. Each favourable case has its ordinary case
// beside it, and the table includes the measurements in which gyre does worse than the alternatives.
// A row is left out if bench/results does not contain its measurement.
import { listSystems } from './agents.js'
import { valuesOf } from './entities/runs.js'
import { formatNumber, median } from './report.js'
import { latestPart, versionOf } from './results.js'
import { formatRange } from './sharding.js'

const trials = (count) => `(${count} ${count === 1 ? 'trial' : 'trials'})`
const seconds = (ms, digits) => `${formatNumber(ms / 1_000, digits)} s`
const medianOf = (runs, field, digits) => formatNumber(median(valuesOf(runs, field)), digits)

function agentRow(runs, label, format) {
  const [gyre, ...peers] = listSystems(runs.findLast((run) => run.agents).agents)
  const others = peers.map((peer) => `${peer.label}: ${format(peer)}`)
  return [label(gyre), format(gyre), others.join('<br>')]
}

function detectionRows(runs) {
  const { hosts } = runs.findLast((run) => run.hosts)
  const lost = hosts.find(({ name }) => name.endsWith('hosts disconnected'))
  return [
    agentRow(
      runs,
      ({ nodes }) => `All survivors detect \`kill -9\` of 1 of ${nodes} processes (median)`,
      ({ killMedianMs, kills }) => `${seconds(killMedianMs, 2)} ${trials(kills)}`,
    ),
    [
      `All survivors detect the loss of ${lost.name.replace(' disconnected', '')} (median)`,
      `${seconds(lost.p50Ms, 1)} ${trials(lost.rounds)}`,
    ],
  ]
}

function failoverRows(runs) {
  const run = runs.findLast(({ sharding }) => sharding?.gyre)
  const { gyre, effect } = run.sharding
  const hostLoss = latestPart(runs, 'sharding', 'hostLoss')
  const format = (times) => `${formatRange(times)} s ${trials(times.length)}`
  const [available, majority] = ['default `available` mode', '`majority` mode (at most one owner)']
  return [
    [`Failover after \`kill -9\`, ${available}`, format(gyre.killMs)],
    hostLoss && [`Failover after a host is lost, ${available}`, format(hostLoss.availableMs)],
    [
      `Failover after \`kill -9\`, ${majority}`,
      format(gyre.majorityKillMs),
      effect &&
        `@effect/cluster ${versionOf('@effect/cluster', run)}: ${format(effect.killMs)}<br>tuned for failover: ${format(effect.quickKillMs)}`,
    ],
    hostLoss && [`Failover after a host is lost, ${majority}`, format(hostLoss.majorityMs)],
  ]
}

function requestRows(runs) {
  const run = runs.findLast(({ forward }) => forward)
  const { gyre, moleculer } = run.forward
  const row = (label, format) => {
    return [label, format(gyre), `Moleculer ${versionOf('moleculer', run)}: ${format(moleculer)}`]
  }
  return [
    row('Requests per second between two processes, 128 in flight', ({ perSecond }) => {
      return formatNumber(perSecond)
    }),
    row('Latency of one request at a time (median)', ({ p50Ms }) => `${formatNumber(p50Ms, 2)} ms`),
  ]
}

/** In all of these rows, each of three processes makes calls. */
function entityRows(runs) {
  const [steady, deploys, pauses, throughput] = ['steady', 'deploys', 'pauses', 'throughput'].map(
    (part) => latestPart(runs, 'entities', part),
  )
  const besideRedlock = (label, entities, redlock, format) => {
    return (
      entities && [label, format(entities), redlock && `Redis with redlock: ${format(redlock)}`]
    )
  }
  const steadyRow = (label, format) =>
    besideRedlock(label, steady?.current, steady?.redlock, format)
  const slowest = (event) => deploys?.current && valuesOf(deploys.current.runs, event)
  const slowestRow = (label, ...lists) => {
    if (lists[0] === undefined) return undefined
    const times = lists.map((list) => formatNumber(median(list))).join(' / ')
    return [`Slowest entity call ${label} (median)`, `${times} ms ${trials(lists[0].length)}`]
  }
  return [
    besideRedlock(
      'Entity writes per second, 64 callers, 1,000 keys / one key',
      throughput.memory,
      throughput.redlock,
      // Workloads 1 and 3 divide their callers among three processes.
      (results) => [1, 3].map((at) => formatNumber(results[at].perSecond)).join(' / '),
    ),
    steadyRow('Entity writes per second, 3 / 63 callers, 10,000 keys', (runs) => {
      return `${medianOf(runs.fewCallers, 'perSecond')} / ${medianOf(runs.manyCallers, 'perSecond')}`
    }),
    steadyRow('Latency at 3,000 entity writes per second, median / p99', ({ highRate }) => {
      return `${medianOf(highRate, 'medianMs', 2)} / ${medianOf(highRate, 'p99Ms', 1)} ms`
    }),
    steadyRow('CPU time per entity write, at 300 / 3,000 per second', ({ lowRate, highRate }) => {
      return `${medianOf(lowRate, 'cpuMicros')} / ${medianOf(highRate, 'cpuMicros')} µs`
    }),
    slowestRow('while a member leaves / joins', slowest('leave'), slowest('join')),
    slowestRow('after `kill -9` of a member', slowest('kill') ?? pauses.few.slowestMs),
    slowestRow('after a host is lost', slowest('silence')),
  ]
}

function costRows(runs) {
  const { gyre, embedded, memberlist } = runs.findLast((run) => run.idle).idle
  const types = latestPart(runs, 'entities', 'types')
  const cost = (percent, mb) => `${formatNumber(percent, 2)} % of a core, ${formatNumber(mb)} MB`
  const idle = ({ idleCpuPercent, residentMb }) => cost(idleCpuPercent, residentMb)
  const typesRow = (label, results) => [
    `Idle cost of an embedded member with ${label}`,
    cost(...['idleCpuPercent', 'idleMb'].map((field) => median(valuesOf(results, field)))),
  ]
  return [
    agentRow(
      runs,
      ({ nodes }) => `Time to form a cluster of ${nodes} processes ${trials(1)}`,
      ({ joinMs }) => seconds(joinMs, 1),
    ),
    [
      'Idle cost of `gyre agent`',
      idle(gyre),
      memberlist && `memberlist ${memberlist.version}: ${idle(memberlist)}`,
    ],
    embedded && ['Idle cost of an embedded member without entities', idle(embedded)],
    types?.current && typesRow('1 entity type', types.current.one),
    types?.current && typesRow(`${types.types} entity types`, types.current.many),
  ]
}

export function readmeRows(runs) {
  const groups = [detectionRows, failoverRows, requestRows, entityRows, costRows]
  const rows = groups.flatMap((rowsOf) => rowsOf(runs)).filter(Boolean)
  return [
    ['Measurement on one machine', 'gyre', 'Others, in the same run'],
    ...rows.map(([label, gyre, others]) => [label, gyre, others || '–']),
  ]
}
