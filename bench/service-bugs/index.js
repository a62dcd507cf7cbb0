// Measures the share of seeds with which random faults expose the bug that is planted in a small service.
// service-kit.js and order-kit.js explain how to add a service. `--set services=NAME,NAME` selects services,
// and `--set mix=NAME` selects another of the `MIXES`. With `--set corrected=failed`, the corrected service runs
// only the seeds that have failed with the bug.
import { readdirSync } from 'node:fs'
import { basename } from 'node:path'
import { cpuSeconds, formatNumber, table } from '../report.js'
import { failureOf } from './workload.js'

/** The faults were tuned on the services of all other folders. */
const UNTUNED = 'stale-writes-unseen'
const FOLDERS = ['tuning', 'unseen', 'repeated-work', 'stale-writes', UNTUNED]
const MIXES = {
  protocol: {},
  service: { mix: 'service' },
  glitches: { mix: 'service', glitches: true },
}
/** A seed determines the faults, so each service gets its own seeds. */
const SEEDS_PER_SERVICE = 30

const SERVICES = FOLDERS.flatMap((folder) =>
  readdirSync(new URL(folder, import.meta.url))
    .toSorted()
    .map((file) => ({ name: basename(file, '.js'), folder })),
)

export async function benchServiceBugs(settings = {}) {
  const {
    services,
    mix = 'glitches',
    from = 1_001,
    seeds = SEEDS_PER_SERVICE,
    corrected = 'all',
  } = settings
  const rows = []
  for (const [at, { name, folder }] of SERVICES.entries()) {
    if (services !== undefined && !services.split(',').includes(name)) continue
    const service = `${folder}/${name}`
    // This run also compiles the service, which the CPU times therefore omit.
    const cause = await failureOf(service, { hasBug: true })
    if (cause) throw new Error(`${service} fails without any fault`, { cause })
    const isTuned = folder !== UNTUNED
    const row = { name, isTuned, seeds, seconds: 0, found: [], correctedSeeds: 0, alarms: [] }
    for (let run = 0; run < seeds; run++)
      await runSeed(
        service,
        { seed: from + at * SEEDS_PER_SERVICE + run, swarm: MIXES[mix] },
        corrected,
        row,
      )
    rows.push(row)
  }
  return rows
}

/** A seed finds the bug if it fails with the bug and passes without it. */
async function runSeed(service, options, corrected, row) {
  const { seed } = options
  const started = cpuSeconds()
  const error = await failureOf(service, { ...options, hasBug: true })
  row.seconds += cpuSeconds() - started
  if (error === undefined && corrected === 'failed') return
  row.correctedSeeds++
  const alarm = await failureOf(service, options)
  if (alarm) row.alarms.push({ seed, failure: alarm.message.split('\n')[0] })
  else if (error) row.found.push(seed)
}

function lineOf(title, rows) {
  const total = (read) => rows.reduce((sum, row) => sum + read(row), 0)
  const [found, seeds] = [total((row) => row.found.length), total((row) => row.seeds)]
  return [
    title,
    `${found} of ${seeds} (${Math.round((100 * found) / seeds)}%)`,
    formatNumber(total((row) => row.seconds) / seeds, 1),
    `${total((row) => row.alarms.length)} of ${total((row) => row.correctedSeeds)}`,
  ]
}

export function describeServiceBugs(rows) {
  const groups = Map.groupBy(rows, ({ isTuned }) => (isTuned ? 'All tuned' : 'All untuned'))
  return table('Seeds that find a planted bug', [
    ['Service', 'Seeds that find the bug', 'CPU seconds per seed', 'Failures after the correction'],
    ...rows.map((row) => lineOf(row.isTuned ? `${row.name} †` : row.name, [row])),
    ...groups.entries().map(([title, group]) => lineOf(title, group)),
  ])
}
