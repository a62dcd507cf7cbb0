import { counters, formatRatio, formatRuns, inTurn, valuesOf } from '../entities/runs.js'
import { withServices } from '../entities/service.js'
import { table } from '../report.js'
import { turnsOf, warmUp } from '../warm-up.js'
import { labelsOf } from './labels.js'

const [PROCESSES, KEYS] = [3, 10_000]
const LOADS = { fewCallers: 3, manyCallers: 63 }
const ROUND_MS = 300

const sum = (values) => values.reduce((a, b) => a + b)

/** Returns the CPU time per write in microseconds, for each system, load and round. */
export function measureWrites(stores, peers, { rounds, scale }) {
  const [setUps, options, results, calls] = [{ ...stores, ...peers }, {}, {}, {}]
  for (const [name, { flags, connection, replicas }] of Object.entries(setUps)) {
    const redlock = { system: 'redlock-custom', address: { connection, replicas } }
    // Only the row that shows the cost of a small young generation changes a flag of Node.js.
    options[name] = name in peers ? redlock : counters(1, name === 'smallYoung' ? { flags } : {})
    results[name] = { fewCallers: [], manyCallers: [] }
    calls[name] = 0
  }
  async function measure(name, service, callers, ms) {
    const cpuMs = async () => {
      return sum(await service.callAll('cpuMs')) + 1_000 * (await setUps[name].serverCpuSeconds())
    }
    const before = await cpuMs()
    const load = { callers: callers / PROCESSES, keys: KEYS, ms }
    const count = sum(valuesOf(await service.callAll('increment', load), 'calls'))
    calls[name] += count
    return { calls: count, cpuMicros: Math.round((1_000 * ((await cpuMs()) - before)) / count) }
  }
  async function takeTurn(name, service, length) {
    const run = (callers, ms) => measure(name, service, callers, ms)
    await warmUp(service, run, scale)
    for (let round = 0; round < length; round++) {
      for (const [load, callers] of Object.entries(LOADS))
        results[name][load].push((await run(callers, scale * ROUND_MS)).cpuMicros)
    }
  }
  return withServices(options, PROCESSES, async (services) => {
    for (const name of Object.keys(stores)) await services[name].stabilise()
    for (const [turn, length] of turnsOf(rounds).entries()) {
      for (const [name, service] of inTurn(Object.entries(services), turn))
        await takeTurn(name, service, length)
    }
    for (const [name, { members }] of Object.entries(services)) {
      const total = await members[0].call('sumCounters', { keys: KEYS })
      if (total !== calls[name]) throw new Error(`"${name}" kept ${total} of ${calls[name]} writes`)
    }
    return results
  })
}

export function describeWrites(results) {
  const labels = Object.entries(labelsOf('redlock')).filter(([name]) => name in results)
  const cellsOf = (name) => {
    return Object.keys(LOADS).flatMap((load) => [
      formatRuns(results[name][load]),
      name === 'memory' ? '–' : formatRatio(results[name][load], results.memory[load]),
    ])
  }
  return table('CPU time per write', [
    [
      'System',
      ...Object.values(LOADS).flatMap((count) => [`${count} callers (µs)`, '÷ first row']),
    ],
    ...labels.map(([name, label]) => [label].concat(cellsOf(name))),
  ])
}
