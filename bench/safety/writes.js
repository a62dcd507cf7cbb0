import {
  counters,
  formatQuartiles,
  formatRatioQuartiles,
  inTurn,
  valuesOf,
} from '../entities/runs.js'
import { withServices } from '../entities/service.js'
import { table } from '../report.js'
import { turnsOf, warmUp } from '../warm-up.js'
import { labelsOf } from './labels.js'

const [PROCESSES, KEYS] = [3, 10_000]
const LOADS = { fewCallers: 3, manyCallers: 63 }
const ROUND_MS = 300
/** The memory stores, each with its options of Node.js. */
const STORES = { memory: [], smallYoung: ['--max-semi-space-size=1'] }
const LABELS = {
  memory: 'gyre with `keys`',
  ...labelsOf('redlock'),
  smallYoung: 'gyre with `keys`, semi-space of 1 MiB',
}

const sum = (values) => values.reduce((a, b) => a + b)

/** Returns the CPU time per write and the writes per second, for each system, load and round. */
export function measureWrites(peers, { rounds, scale }) {
  const [options, results, calls] = [{}, {}, {}]
  for (const name of Object.keys(LABELS)) {
    const { connection, replicas } = peers[name] ?? {}
    options[name] = connection
      ? { system: 'redlock-custom', address: { connection, replicas } }
      : counters(1, { flags: STORES[name], isEncrypted: true })
    results[name] = { fewCallers: [], manyCallers: [] }
    calls[name] = 0
  }
  async function measure(name, service, callers, ms) {
    const cpuMs = async () => {
      const serverSeconds = (await peers[name]?.serverCpuSeconds()) ?? 0
      return sum(await service.callAll('cpuMs')) + 1_000 * serverSeconds
    }
    const before = await cpuMs()
    const load = { callers: callers / PROCESSES, keys: KEYS, ms }
    const loops = await service.callAll('increment', load)
    const count = sum(valuesOf(loops, 'calls'))
    calls[name] += count
    return {
      calls: count,
      cpuMicros: Math.round((1_000 * ((await cpuMs()) - before)) / count),
      perSecond: Math.round((1_000 * count) / Math.max(...valuesOf(loops, 'ms'))),
    }
  }
  async function takeTurn(name, service, length) {
    const run = (callers, ms) => measure(name, service, callers, ms)
    await warmUp(service, run, scale)
    for (let round = 0; round < length; round++) {
      for (const [load, callers] of Object.entries(LOADS))
        results[name][load].push(await run(callers, scale * ROUND_MS))
    }
  }
  return withServices(options, PROCESSES, async (services) => {
    for (const name of Object.keys(STORES)) await services[name].stabilise()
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
  const columnsOf = ([load, callers]) => {
    const own = valuesOf(results.memory[load], 'cpuMicros')
    const cellsOf = (name) => {
      const costs = name === 'memory' ? own : valuesOf(results[name][load], 'cpuMicros')
      const rates = valuesOf(results[name][load], 'perSecond')
      return [formatQuartiles(costs), formatRatioQuartiles(own, costs), formatQuartiles(rates)]
    }
    return { head: [`${callers} callers: CPU (µs)`, 'First row ÷ this row', 'Writes/s'], cellsOf }
  }
  const groups = Object.entries(LOADS).map(columnsOf)
  const rowOf = ([name, label]) => [label, ...groups.flatMap(({ cellsOf }) => cellsOf(name))]
  return table('Writes from three processes, as medians with quartiles', [
    ['System', ...groups.flatMap(({ head }) => head)],
    ...Object.entries(LABELS).map(rowOf),
  ])
}
