// The part of the entities benchmark that compares the pause of a deploy with that of a failure.
import { formatNumber, median, sleep, table } from '../report.js'
import {
  buildsOf,
  counters,
  formatRatio,
  formatRuns,
  inTurn,
  measuredBuilds,
  valuesOf,
} from './runs.js'
import { withServices } from './service.js'

/** The load of each process. */
const LOAD = { everyMs: 5, keys: 1_000 }
const WARM_UP_MS = 3_000
const AFTER_REMOVAL_MS = 1_800
const AFTER_JOIN_MS = 2_500

const LABELS = {
  leave: 'A member leaves',
  join: 'A member joins',
  kill: 'A member is killed',
  silence: 'A host is lost',
}

/** The ways to remove a member. Each returns the slowest call of the remaining members. */
const REMOVALS = {
  async leave(service, member, wait) {
    await service.leave(member)
    await wait()
    return service.takeSlowestMs()
  },
  async kill(service, member, wait) {
    await service.kill(member)
    await wait()
    return service.takeSlowestMs()
  },
  silence(service, member, wait) {
    return service.whileSilent(member, async () => {
      // The first period lasts until the failover, because it waits for the calls in flight.
      const periodMs = () => wait().then(() => service.takeSlowestMs())
      return Math.max(await periodMs(), await periodMs())
    })
  },
}

/** Removes and replaces the oldest member in each of the ways. Returns the slowest calls. */
async function runOnce(service, timeScale) {
  const slowestMs = {}
  const joins = []
  await service.callAll('startArrivals', LOAD)
  await sleep(WARM_UP_MS * timeScale)
  for (const [name, remove] of Object.entries(REMOVALS)) {
    const [oldest] = service.members
    await service.takeSlowestMs()
    slowestMs[name] = await remove(service, oldest, () => sleep(AFTER_REMOVAL_MS * timeScale))
    await (await service.restart(oldest)).call('startArrivals', LOAD)
    await sleep(AFTER_JOIN_MS * timeScale)
    joins.push(await service.takeSlowestMs())
  }
  await service.stopArrivals()
  return { ...slowestMs, join: median(joins) }
}

export function measureDeploys({ runs, timeScale, ...settings }) {
  const options = {}
  for (const [name, build] of Object.entries(buildsOf(settings))) {
    options[name] = counters(1, build)
  }
  return withServices(options, 3, async (services) => {
    const results = {}
    for (let run = 0; run < runs; run++) {
      for (const [name, service] of inTurn(Object.entries(services), run)) {
        results[name] ??= { runs: [] }
        results[name].runs.push(await runOnce(service, timeScale))
        Object.assign(results[name], service.countArrivals())
      }
    }
    return { ...(settings.compare && { release: settings.release }), ...results }
  })
}

export function describeDeploys(result) {
  return measuredBuilds(result).flatMap(([{ runs, calls, failed }, suffix]) => {
    const rows = Object.entries(LABELS).map(([event, label]) => {
      const values = valuesOf(runs, event)
      return [label, formatRuns(values), formatRatio(values, valuesOf(runs, 'kill'))]
    })
    return table(`Slowest call with callers in every process, over ${runs.length} runs${suffix}`, [
      ['Event', 'Slowest call (ms)', '÷ kill'],
      ...rows,
      ['Failed calls', `${formatNumber(failed)} of ${formatNumber(calls)}`, '–'],
    ])
  })
}
