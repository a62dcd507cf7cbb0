// Measures how quickly each mix of random faults exposes the bug that is planted in a small service.
// service-kit.js explains how to add a service. `--set services=NAME,NAME` selects services.
import { readdirSync } from 'node:fs'
import { basename } from 'node:path'
import { cpuSeconds, formatNumber, table } from '../report.js'
import { failureOf } from './workload.js'

/** The service mix was tuned on the services in the first folder. */
const FOLDERS = ['tuning', 'unseen']
const MIXES = {
  protocol: {},
  service: { mix: 'service' },
  glitches: { mix: 'service', glitches: true },
}

const SERVICES = FOLDERS.flatMap((folder) =>
  readdirSync(new URL(folder, import.meta.url))
    .toSorted()
    .map((file) => ({ name: basename(file, '.js'), folder })),
)

/** The mixes were tuned on seeds below `from`. */
export async function benchServiceBugs({ services, from = 1_001, seeds = 30 } = {}) {
  const rows = []
  for (const [at, { name, folder }] of SERVICES.entries()) {
    if (services !== undefined && !services.split(',').includes(name)) continue
    const service = `${folder}/${name}`
    // This run also compiles the service, which the CPU times therefore omit.
    const cause = await failureOf(service, { hasBug: true })
    if (cause) throw new Error(`${service} fails without any fault`, { cause })
    const results = Object.keys(MIXES).map((mix) => [mix, { seconds: 0, found: [], alarms: [] }])
    // A seed determines the faults, so each service gets its own seeds. The mixes take turns, so that
    // the compiler's warm-up and the machine's load affect all of them alike.
    for (let run = 0; run < seeds; run++) {
      for (const [mix, result] of results)
        await runSeed(service, mix, from + at * seeds + run, result)
    }
    rows.push({ name, isTuned: folder === FOLDERS[0], seeds, ...Object.fromEntries(results) })
  }
  return rows
}

/** A seed finds the bug if it fails with the bug and passes without it. */
async function runSeed(service, mix, seed, result) {
  const options = { seed, swarm: MIXES[mix] }
  const started = cpuSeconds()
  const error = await failureOf(service, { ...options, hasBug: true })
  result.seconds += cpuSeconds() - started
  // With glitches, the corrected service runs every seed.
  if (error === undefined && mix !== 'glitches') return
  const alarm = await failureOf(service, options)
  if (alarm) result.alarms.push({ seed, failure: alarm.message.split('\n')[0] })
  else if (error) result.found.push(seed)
}

const secondsPerFailure = ({ seconds, found }) => seconds / found.length

function cellOf(result) {
  const { length } = result.found
  return length === 0 ? 'none' : `${formatNumber(secondsPerFailure(result), 1)} (${length})`
}

function geometricMean(values) {
  const sum = values.reduce((total, value) => total + Math.log(value), 0)
  return values.length === 0 ? '' : formatNumber(Math.exp(sum / values.length), 2)
}

export function describeServiceBugs(rows) {
  const mixes = Object.keys(MIXES)
  const foundBy = (mix) => rows.filter((row) => row[mix].found.length > 0)
  const ratiosOf = (mix) =>
    foundBy(mix)
      .filter(({ service }) => service.found.length > 0)
      .map((row) => secondsPerFailure(row[mix]) / secondsPerFailure(row.service))
  return table('CPU seconds per failure (failed seeds)', [
    ['Service', 'Default mix', 'Service mix', 'With glitches', 'Corrected, with glitches'],
    ...rows.map((row) =>
      [
        row.isTuned ? `${row.name} †` : row.name,
        mixes.map((mix) => cellOf(row[mix])),
        `${row.glitches.alarms.length} of ${row.seeds} fail`,
      ].flat(),
    ),
    ['Bugs found', ...mixes.map((mix) => `${foundBy(mix).length} of ${rows.length}`), ''],
    ['Relative to the service mix', ...mixes.map((mix) => geometricMean(ratiosOf(mix))), ''],
  ])
}
