// Compares calls to entities with the SQL that an application would otherwise send.
import { formatRuns, inTurn } from '../entities/runs.js'
import { table } from '../report.js'
import { COST_HEADINGS, costRow, ratiosOf } from './costs.js'
import { gyreFleets, MEMBERS, withFleets } from './fleet.js'

/** `peers` are the operations of plain SQL that are measured beside the operation of gyre. */
const WRITE = { operation: 'write', peers: ['update', 'transaction'] }
const READ = { operation: 'read', peers: ['select'] }
const LOADS = {
  fewWriters: { ...WRITE, callers: 3 },
  manyWriters: { ...WRITE, callers: 63 },
  fewReaders: { ...READ, callers: 3 },
  manyReaders: { ...READ, callers: 63 },
}
const LABELS = {
  current: 'gyre',
  earlier: 'gyre, earlier release',
  update: 'one `UPDATE`',
  updatePrepared: 'one `UPDATE`, prepared',
  transaction: 'transaction with `FOR UPDATE`',
  transactionPrepared: 'transaction, prepared',
  select: 'one `SELECT`',
  selectPrepared: 'one `SELECT`, prepared',
}
/**
 * The calls per process with which a build of gyre and plain SQL warm up. V8 optimises a function only
 * after many calls, and discards the code of a process that is idle, so the systems take turns here too.
 */
const WARM_UP_ROUNDS = 4
const WARM_UP = [
  { callers: 63, gyre: 4_500, sql: 1_200 },
  { callers: 3, gyre: 500, sql: 250 },
]

function run({ fleet, operation }, callers, end) {
  return fleet.total('call', { operation, callers: callers / MEMBERS, ...end })
}

async function warmUp(builds, peers, scale) {
  for (let round = 0; round < WARM_UP_ROUNDS; round++) {
    for (const { callers, gyre, sql } of WARM_UP) {
      for (const one of builds) await run(one, callers, { limit: scale * gyre })
      // The operations of plain SQL share their processes, and therefore also their warm-up.
      for (const one of peers) await run(one, callers, { limit: (scale * sql) / peers.length })
    }
  }
  for (const { fleet } of [...builds, peers[0]]) await fleet.members[0].call('vacuum')
}

/** `loads` and `only` select loads and operations of plain SQL. */
export function measureCalls(server, settings) {
  const { rounds, scale, loads = Object.keys(LOADS).join(), only } = settings
  const systems = { ...gyreFleets('counters', settings), sql: { system: 'sql' } }
  return withFleets(server, systems, async (fleets) => {
    const { sql, ...gyre } = fleets
    const results = {}
    let warmOperation
    for (const load of loads.split(',')) {
      const { operation, callers, peers: names } = LOADS[load]
      const builds = Object.entries(gyre).map(([name, fleet]) => ({ name, fleet, operation }))
      const peers = [...names, ...names.map((name) => `${name}Prepared`)]
        .filter((name) => only?.split(',').includes(name) ?? true)
        .map((name) => ({ name, fleet: sql, operation: name }))
      if (warmOperation !== operation)
        await warmUp(builds, peers, warmOperation ? scale / 2 : scale)
      warmOperation = operation
      results[load] = {}
      // These rounds are much shorter than those of jobs, so there are more of them.
      for (let round = 0; round < 2 * rounds - 1; round++) {
        for (const one of inTurn([...builds, ...peers], round)) {
          const cost = await one.fleet.measure(() => run(one, callers, { ms: 250 * scale }))
          ;(results[load][one.name] ??= []).push(cost)
        }
      }
    }
    for (const [name, fleet] of Object.entries(fleets)) {
      const sent = await fleet.total('writes')
      const stored = await fleet.members[0].call('countStored')
      if (sent !== stored) throw new Error(`"${name}" has stored ${stored} of ${sent} writes`)
    }
    return results
  })
}

export function describeCalls(results, server) {
  const rows = Object.entries(results).flatMap(([load, systems]) => {
    const { operation, callers } = LOADS[load]
    const label = `${callers} ${operation === 'read' ? 'readers' : 'writers'}`
    return Object.entries(systems).map(([name, runs]) =>
      costRow(`${label}: ${LABELS[name]}`, runs, [
        name === 'current' ? '–' : formatRuns(ratiosOf(systems.current, runs), 2),
      ]),
    )
  })
  return table(`Calls to entities on ${server}, beside plain SQL`, [
    ['Load', ...COST_HEADINGS, "gyre's CPU ÷ this"],
    ...rows,
  ])
}
