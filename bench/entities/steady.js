// The part of the entities benchmark in which every process writes, at a steady rate or after an idle period.
import { formatNumber, median, percentile, sleep, table } from '../report.js'
import { warmUp } from '../warm-up.js'
import { buildsOf, counters, formatRatio, formatRuns, valuesOf } from './runs.js'
import { withServers } from './servers.js'
import { withServices } from './service.js'

const PROCESSES = 3
const KEYS = 10_000

/** The rates and the number of callers are the totals of all processes. */
const WORKLOADS = {
  lowRate: { perSecond: 300, ms: 2_000 },
  highRate: { perSecond: 3_000, ms: 2_000 },
}
const BURST = { callers: 63, ms: 1_500 }
/** Within this time, V8 shrinks the heap of an idle process, and discards optimised code. */
const IDLE_MS = 30_000

const sum = (values) => values.reduce((a, b) => a + b, 0)

/** Returns the CPU time of the application processes and of their server. */
async function cpuMsOf(service) {
  return sum(await service.callAll('cpuMs')) + (await service.members[0].call('serverCpuMs'))
}

async function callAtRate(service, perSecond, ms) {
  const args = { perSecond: perSecond / PROCESSES, keys: KEYS, ms }
  const results = await service.callAll('keepRate', args)
  const [error] = results.flatMap(({ errors }) => errors)
  if (error !== undefined) throw new Error(`a call failed with ${error}`)
  const latencies = results.flatMap((result) => result.latencies)
  return {
    calls: latencies.length,
    medianMs: median(latencies),
    p99Ms: percentile(latencies, 0.99),
  }
}

async function callInLoops(service, callers, ms) {
  const args = { callers: callers / PROCESSES, keys: KEYS, ms }
  const results = await service.callAll('increment', args)
  const calls = sum(valuesOf(results, 'calls'))
  return { calls, perSecond: (1_000 * calls) / Math.max(...valuesOf(results, 'ms')) }
}

export async function runWorkload(service, { perSecond, callers, ms }, timeScale) {
  const before = await cpuMsOf(service)
  const result = await (callers === undefined
    ? callAtRate(service, perSecond, ms * timeScale)
    : callInLoops(service, callers, ms * timeScale))
  return { ...result, cpuMicros: (1_000 * ((await cpuMsOf(service)) - before)) / result.calls }
}

/** Throws if a write has been lost or repeated. */
export async function checkCounters({ name, service, calls }) {
  const total = await service.members[0].call('sumCounters', { keys: KEYS })
  if (total !== calls) throw new Error(`${name}: the counters total ${total} after ${calls} calls`)
}

async function alternate(services, settings) {
  const { runs, timeScale } = settings
  const workloads = Object.keys(WORKLOADS)
  const systems = Object.entries(services).map(([name, service]) => {
    const results = Object.fromEntries(workloads.map((workload) => [workload, []]))
    return { name, service, results: { ...results, afterIdle: [] }, calls: 0, idleSince: 0 }
  })
  const measure = async (system, workload, scale = timeScale) => {
    const result = await runWorkload(system.service, workload, scale)
    system.calls += result.calls
    system.idleSince = performance.now()
    return result
  }
  const measureAfterIdle = async (system) => {
    await sleep(Math.max(0, system.idleSince + IDLE_MS * timeScale - performance.now()))
    system.results.afterIdle.push(await measure(system, BURST))
  }
  for (let run = 0; run < runs; run++) {
    for (const system of systems) {
      if (run > 0) await measureAfterIdle(system)
      await warmUp(system, (callers, ms) => measure(system, { callers, ms }, 1), timeScale)
      // The low rate comes last, because V8 can treat it as an idle period.
      for (const name of workloads.toReversed())
        system.results[name].push(await measure(system, WORKLOADS[name]))
    }
  }
  for (const system of systems) await measureAfterIdle(system)
  for (const system of systems) await checkCounters(system)
  return Object.fromEntries(systems.map(({ name, results }) => [name, results]))
}

/**
 * Compares the memory store, with and without `keys`, with Redis behind a lock, with and without TLS.
 * A failed call or a lost write is an error.
 */
export function measureSteady(settings) {
  return withServers(['redlock', 'redlock-tls'], async ([redlock, redlockTls]) => {
    const options = {
      ...(redlock && { redlock, redlockTls }),
      plain: counters(1, { build: settings.build }),
    }
    for (const [name, build] of Object.entries(buildsOf(settings))) {
      options[name] = { ...counters(1, build), isEncrypted: true }
    }
    const results = await withServices(options, PROCESSES, (all) => alternate(all, settings))
    return { ...(settings.compare && { release: settings.release }), ...results }
  })
}

export function describeSteady({ current, plain, redlock, redlockTls, earlier, release }) {
  const others = [
    ['Entities without', '÷ without', plain],
    ['Redis with redlock over TLS', '÷ TLS', redlockTls],
    ['Redis with redlock, unencrypted', '÷ redlock', redlock],
    [`Release ${release}`, `÷ ${release}`, earlier],
  ].filter(([, , results]) => results !== undefined)
  const workloads = { ...WORKLOADS, afterIdle: BURST }
  const rows = Object.entries(workloads).flatMap(([workload, { perSecond, callers }]) => {
    const load = callers ? `${callers} callers` : `${formatNumber(perSecond)} writes/s`
    const row = (label, field, digits) => {
      const values = valuesOf(current[workload], field)
      const comparisons = others.flatMap(([, , results]) => {
        const baselines = valuesOf(results[workload], field)
        return [formatRuns(baselines, digits), formatRatio(values, baselines)]
      })
      return [`${load}: ${label}`, formatRuns(values, digits), ...comparisons]
    }
    if (workload === 'afterIdle') {
      const idle = `after ${IDLE_MS / 1_000} s idle`
      return [
        row(`writes per second ${idle}`, 'perSecond'),
        row(`CPU time per write ${idle} (µs)`, 'cpuMicros'),
      ]
    }
    const cpuRow = row('CPU time per write (µs)', 'cpuMicros')
    return [row('median latency (ms)', 'medianMs', 2), row('p99 latency (ms)', 'p99Ms', 1), cpuRow]
  })
  return table(`Writes from three processes, over ${current.highRate.length} runs`, [
    ['Measurement', 'Entities with `keys`', ...others.flatMap((other) => other.slice(0, 2))],
    ...rows,
  ])
}
