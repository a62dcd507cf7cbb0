import { counters, formatRatio, formatRuns, inTurn, valuesOf } from '../entities/runs.js'
import { withServices } from '../entities/service.js'
import { table } from '../report.js'
import { labelsOf } from './labels.js'

const [PROCESSES, KEYS] = [3, 10_000]
const LOADS = { fewCallers: 3, manyCallers: 63 }
const WARM_UP_ROUNDS = 6
/** The duration of a round. V8 needs many calls before it has optimised the code. */
const [ROUND_MS, WARM_UP_MS] = [300, 600]

const sum = (values) => values.reduce((a, b) => a + b)

/** Returns the CPU time per write in microseconds, for each system, load and round. */
export function measureWrites(stores, peers, { rounds, scale }) {
  const [setUps, options, results, calls] = [{ ...stores, ...peers }, {}, {}, {}]
  for (const [name, { flags, connection, replicas }] of Object.entries(setUps)) {
    const redlock = { system: 'redlock-custom', address: { connection, replicas } }
    options[name] = name in peers ? redlock : counters(1, { flags })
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
    return Math.round((1_000 * ((await cpuMs()) - before)) / count)
  }
  return withServices(options, PROCESSES, async (services) => {
    for (const name of Object.keys(stores)) await services[name].stabilise()
    for (let round = -WARM_UP_ROUNDS; round < rounds; round++) {
      const ms = scale * (round < 0 ? WARM_UP_MS : ROUND_MS)
      for (const [name, service] of inTurn(Object.entries(services), round)) {
        for (const [load, callers] of Object.entries(LOADS)) {
          results[name][load].push(await measure(name, service, callers, ms))
        }
      }
    }
    for (const [name, { members }] of Object.entries(services)) {
      const total = await members[0].call('sumCounters', { keys: KEYS })
      if (total !== calls[name]) throw new Error(`"${name}" kept ${total} of ${calls[name]} writes`)
    }
    for (const costs of Object.values(results).flatMap(Object.values))
      costs.splice(0, WARM_UP_ROUNDS)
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
