// Measures what a cold start, a rollout and the loss of a zone cost a whole service, in the simulator. Apart
// from the CPU times, the results do not depend on the machine. `--set parts=large` measures 300 members.
import { CURRENT_BUILD, loadBuild } from '../entities/build.js'
import { formatNumber, table } from '../report.js'
import { measureFleet } from './scenario.js'

/** The numbers of members in each part. "30x3" means 30 members with three rings. */
const PARTS = { medium: '30,30x3,100', large: '300' }
export const FLEET_PARTS = Object.keys(PARTS)

const DEFAULTS = {
  parts: 'medium',
  /** Replaces the sizes of a part. */
  sizes: undefined,
  slots: 1_024,
  seed: 1,
  /** The folder of the build to measure. */
  build: CURRENT_BUILD,
}

const EVENT_LABELS = { coldStart: 'Cold start', rollout: 'Rollout', zoneLoss: 'Loss of a zone' }

/** @param {Partial<typeof DEFAULTS>} overrides */
export async function benchFleet(overrides = {}) {
  const { parts, sizes, build, ...settings } = { ...DEFAULTS, ...overrides }
  const names = parts.split(',')
  const unknown = names.find((part) => !FLEET_PARTS.includes(part))
  if (unknown !== undefined) {
    throw new Error(`expected one of the parts ${FLEET_PARTS}, got "${unknown}"`)
  }
  const { simulate } = await loadBuild(build, ['./sim'])
  const results = {}
  for (const part of names) {
    results[part] = []
    for (const size of String(sizes ?? PARTS[part]).split(',')) {
      const [members, rings = 1] = size.split('x').map(Number)
      // A large fleet takes minutes, so each event is reported as soon as it is over.
      const report = (event, figures) => console.error(JSON.stringify({ size, event, ...figures }))
      const events = await measureFleet(simulate, { members, rings, ...settings }, report)
      results[part].push({ members, rings, ...events })
    }
  }
  return results
}

const seconds = (ms) => formatNumber(ms / 1_000, 1)
const formatSpread = ({ median, busiest }, unit, digits) =>
  `${formatNumber(median / unit, digits)}; ${formatNumber(busiest / unit, digits)}`

const COLUMNS = [
  ['Longest time without an owner (s)', ({ vacantMs }) => seconds(vacantMs)],
  ['Last move (s)', ({ lastMoveMs }) => seconds(lastMoveMs)],
  ['Moves ÷ minimum', ({ moves, minMoves }) => formatNumber(moves / minMoves, 2)],
  ['Failed requests', ({ failed, requests }) => `${failed} of ${formatNumber(requests)}`],
  ['Slowest request (s)', ({ slowestMs }) => seconds(slowestMs)],
  ['Slots that lost state', ({ lostSlots }) => formatNumber(lostSlots)],
  ['MB sent: median; busiest', ({ bytes }) => formatSpread(bytes, 1e6, 2)],
  ['CPU ms: median; busiest', ({ cpuMs }) => formatSpread(cpuMs, 1, 0)],
]

function describeSizes(results) {
  const rows = Object.entries(EVENT_LABELS).flatMap(([event, label]) =>
    results.map(({ members, rings, [event]: figures }) => [
      `${label}, ${members} members${rings > 1 ? `, ${rings} rings` : ''}`,
      ...COLUMNS.map(([, format]) => format(figures)),
    ]),
  )
  const header = ['Event', ...COLUMNS.map(([label]) => label)]
  return table('A whole service in the simulator', [header, ...rows])
}

export const describeFleet = (results) => Object.values(results).flatMap(describeSizes)
