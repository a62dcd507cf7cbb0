// Compares calls to entities with the SQL that an application would otherwise send.
import { formatRuns, inTurn } from '../entities/runs.js'
import { table } from '../report.js'
import { turnsOf, warmUp } from '../warm-up.js'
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
const MIN_WARM_UP_CALLS = 40_000

async function measure({ fleet, operation }, callers, ms) {
  let calls
  const cost = await fleet.measure(async () => {
    calls = await fleet.total('call', { operation, callers: callers / MEMBERS, ms })
    return calls
  })
  return { ...cost, calls }
}

/** Warms a system up, and adds `length` rounds of each load to `results`. */
async function takeTurn(system, loads, length, scale, results) {
  await warmUp(
    system.fleet,
    (callers, ms) => measure(system, callers, ms),
    scale,
    MIN_WARM_UP_CALLS,
  )
  await system.fleet.members[0].call('vacuum')
  for (let round = 0; round < length; round++) {
    for (const load of loads) {
      const cost = await measure(system, LOADS[load].callers, 250 * scale)
      ;((results[load] ??= {})[system.name] ??= []).push(cost)
    }
  }
}

/** `loads` and `only` select loads and operations of plain SQL. */
export function measureCalls(server, settings) {
  const { rounds, scale, loads = Object.keys(LOADS).join(), only } = settings
  const systems = { ...gyreFleets('counters', settings), sql: { system: 'sql' } }
  return withFleets(server, systems, async (fleets) => {
    const { sql, ...gyre } = fleets
    const results = {}
    for (const { operation, peers: names } of [WRITE, READ]) {
      const selected = loads.split(',').filter((load) => LOADS[load].operation === operation)
      if (selected.length === 0) continue
      const builds = Object.entries(gyre).map(([name, fleet]) => ({ name, fleet, operation }))
      const peers = [...names, ...names.map((name) => `${name}Prepared`)]
        .filter((name) => only?.split(',').includes(name) ?? true)
        .map((name) => ({ name, fleet: sql, operation: name }))
      // These rounds are much shorter than those of jobs, so there are more of them.
      for (const [turn, length] of turnsOf(2 * rounds - 1).entries()) {
        for (const system of inTurn([...builds, ...peers], turn))
          await takeTurn(system, selected, length, scale, results)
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
