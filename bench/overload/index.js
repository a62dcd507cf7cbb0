// Measures the goodput and the latency of entities whose hosts receive more calls than they can serve.
// `--set compare=1` also measures the previous release, which `npm test -- released` builds.
import { formatNumber, table } from '../report.js'
import { CAPACITY, withService } from './service.js'

const LOADS = [0.5, 0.9, 2, 3, 5]
const VARIANTS = {
  standard: 'Default',
  limited: 'maxWaitMs: 500',
  earlier: 'Previous release',
}

export async function benchOverload({ seconds = 10, compare = 0, loads = LOADS.join() }) {
  const variants = { standard: {}, limited: { maxWaitMs: 500 } }
  if (compare) {
    const { PREVIOUS_RELEASE, built } = await import('../../test/released/releases.js')
    variants.earlier = { build: built(PREVIOUS_RELEASE) }
  }
  const rows = []
  for (const load of String(loads).split(',').map(Number)) {
    const row = { load }
    for (const [name, settings] of Object.entries(variants)) {
      // Without a limit, the queue of an overload grows until the calls expire.
      const isGrowing = load > 1 && settings.maxWaitMs === undefined
      row[name] = await withService(settings, async (caller) => {
        await caller('offer', load * CAPACITY, (isGrowing ? 3.5 : 0.5) * seconds)
        return caller('offer', load * CAPACITY, seconds)
      })
    }
    rows.push(row)
  }
  return { capacity: CAPACITY, rows }
}

export function describeOverload({ capacity, rows }) {
  const names = Object.keys(VARIANTS).filter((name) => name in rows[0])
  const head = names.flatMap((name) => [
    `${VARIANTS[name]}: calls/s`,
    `${VARIANTS[name]}: p99 (ms)`,
  ])
  const body = rows.map((row) => [
    `${row.load} × (${formatNumber(row.load * capacity)}/s)`,
    ...names.flatMap((name) => [formatNumber(row[name].goodput), formatNumber(row[name].p99Ms)]),
  ])
  return table('Successful calls and their latency, by offered load', [
    ['Offered load', ...head],
    ...body,
  ])
}
