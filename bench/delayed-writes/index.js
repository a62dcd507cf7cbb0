// Compares entity writes with three ways of updating a key in Redis, over links that have a real delay.
// Loopback hides the number of round trips that a write needs.
import { counters, formatRatio, formatRuns, inTurn, valuesOf } from '../entities/runs.js'
import { withServices } from '../entities/service.js'
import { checkCounters, runWorkload } from '../entities/steady.js'
import { formatNumber, median, table } from '../report.js'
import { warmUp } from '../warm-up.js'
import { withDelayedNetwork } from './network.js'

const PROCESSES = 3
const REDIS_PORT = 6379
/** The delays in each direction. The relay and the processes add to the round trip, which is measured. */
const DELAYS_MS = [0.1, 0.85]
const WARM_UP_SCALE = 0.7
const PINGS = 50

const WORKLOADS = {
  lowRate: { perSecond: 300, ms: 1_000 },
  fewCallers: { callers: 3, ms: 800 },
  manyCallers: { callers: 63, ms: 800 },
}
const PEER_LABELS = { redlock: 'redlock', watch: '`WATCH` and `MULTI`', script: 'Lua script' }

async function alternate(services, setDelay, { runs, timeScale }) {
  const systems = Object.entries(services).map(([name, service]) => ({ name, service, calls: 0 }))
  async function measure(system, workload, scale = timeScale) {
    const result = await runWorkload(system.service, workload, scale)
    system.calls += result.calls
    return result
  }
  async function takeTurn(system, results) {
    for (const [name, workload] of Object.entries(WORKLOADS).toReversed()) {
      // The CPU time is omitted, because a process is also charged for the work of the virtual link.
      const { medianMs, p99Ms, perSecond } = await measure(system, workload)
      results[name] = [...(results[name] ?? []), { medianMs, p99Ms, perSecond }]
    }
  }
  for (const system of systems) {
    const run = (callers, ms) => measure(system, { callers, ms }, 1)
    await warmUp(system, run, WARM_UP_SCALE * timeScale)
  }
  const links = []
  for (const delayMs of DELAYS_MS) {
    setDelay(delayMs)
    const link = { roundTripMs: [] }
    for (let run = 0; run < runs; run++) {
      link.roundTripMs.push(median(await services.script.members[0].call('ping', { count: PINGS })))
      for (const system of inTurn(systems, run)) await takeTurn(system, (link[system.name] ??= {}))
    }
    links.push(link)
  }
  setDelay(0)
  for (const system of systems) await checkCounters(system)
  return links
}

/** A failed call or a lost write is an error. */
export function benchDelayedWrites({ runs = 5, timeScale = 1 } = {}) {
  return withDelayedNetwork(PROCESSES + 1, async ({ hosts, start, setDelay }) => {
    const server = hosts.pop()
    const flags = `--bind ${server.address} --port ${REDIS_PORT} --protected-mode no`.split(' ')
    await start(server, ['redis-server', ...flags, '--save', ''], 'Ready to accept')
    const address = { connection: { host: server.address, port: REDIS_PORT } }
    const options = {
      redlock: { system: 'redlock-custom', address, hosts },
      watch: { system: 'watch', address, hosts },
      script: { system: 'script', address, hosts },
      gyre: { ...counters(1), isEncrypted: true, hosts },
    }
    return withServices(options, PROCESSES, async (services) => {
      await services.gyre.stabilise()
      return alternate(services, setDelay, { runs, timeScale })
    })
  })
}

export const formatRoundTrip = ({ roundTripMs }) => `${formatNumber(median(roundTripMs), 1)} ms`

export function describeDelayedWrites(links) {
  const rows = links.flatMap((link) => {
    function row(label, workload, field, digits) {
      const own = valuesOf(link.gyre[workload], field)
      const peers = Object.keys(PEER_LABELS).flatMap((peer) => {
        const values = valuesOf(link[peer][workload], field)
        return [formatRuns(values, digits), formatRatio(own, values)]
      })
      return [label, formatRoundTrip(link), formatRuns(own, digits), ...peers]
    }
    const { lowRate, fewCallers, manyCallers } = WORKLOADS
    return [
      row(`${lowRate.perSecond} writes/s: median latency (ms)`, 'lowRate', 'medianMs', 2),
      row(`${lowRate.perSecond} writes/s: p99 latency (ms)`, 'lowRate', 'p99Ms', 1),
      row(`${fewCallers.callers} callers: writes per second`, 'fewCallers', 'perSecond'),
      row(`${manyCallers.callers} callers: writes per second`, 'manyCallers', 'perSecond'),
    ]
  })
  const peers = Object.values(PEER_LABELS).flatMap((label) => [label, 'Entities ÷ this'])
  return table(`Writes from three hosts, over ${links[0].roundTripMs.length} runs`, [
    ['Measurement', 'Round trip', 'Entities with `keys`', ...peers],
    ...rows,
  ])
}
