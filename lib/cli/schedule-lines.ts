import type { AdapterStatus } from '../cluster/index.js'
import { formatDuration } from '../terminal/index.js'

type Gauges = Readonly<Record<string, number | undefined>>

/** Formats one line for each schedule. Every host reports all schedules, and the entity type those that it owns. */
export function scheduleLines(reports: readonly AdapterStatus[]): string[] {
  const byName = new Map<string, Gauges>()
  for (const source of ['schedules', 'entities']) {
    const all = reports.flatMap(({ adapter, labelled = [] }) =>
      adapter === source ? labelled : [],
    )
    for (const { labels, gauges = {} } of all)
      if ('schedule' in labels) byName.set(labels.schedule, gauges)
  }
  return [...byName].map(([name, gauges]) => `schedule ${name}: ${describe(gauges)}`)
}

function describe(gauges: Gauges): string {
  const { lastRunSeconds, lastRunCompleted, currentRunSeconds, nextRunSeconds } = gauges
  if (nextRunSeconds === undefined) return 'waiting for its owner to read the store'
  const outcome = lastRunCompleted ? '' : ' (not completed)'
  const late = gauges.behindSeconds ? ` (${formatDuration(1_000 * gauges.behindSeconds)} late)` : ''
  return [
    lastRunSeconds === undefined ? 'no last run' : `last run ${timeOf(lastRunSeconds)}${outcome}`,
    ...(currentRunSeconds === undefined ? [] : [`running ${timeOf(currentRunSeconds)}`]),
    `next run ${timeOf(nextRunSeconds)}${late}`,
  ].join(', ')
}

function timeOf(seconds: number): string {
  return new Date(1_000 * seconds).toJSON()?.replace('.000', '')
}
