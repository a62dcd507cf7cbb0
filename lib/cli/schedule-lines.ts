import { type ScheduleGauges, lastOutcome, scheduleState } from '../base/status/schedule-state.js'
import type { AdapterStatus } from '../cluster/index.js'
import { formatDuration } from '../terminal/index.js'

/** Returns the gauges of each schedule. Every host reports all schedules, and the entity type those that it owns. */
export function schedulesIn(reports: readonly AdapterStatus[]): Map<string, ScheduleGauges> {
  const byName = new Map<string, ScheduleGauges>()
  for (const source of ['schedules', 'entities']) {
    const all = reports.flatMap(({ adapter, labelled = [] }) =>
      adapter === source ? labelled : [],
    )
    for (const { labels, gauges = {} } of all)
      if ('schedule' in labels) byName.set(labels.schedule, gauges)
  }
  return byName
}

/** Formats one line for each schedule. */
export function scheduleLines(reports: readonly AdapterStatus[]): string[] {
  return [...schedulesIn(reports)].map(([name, gauges]) => `schedule ${name}: ${describe(gauges)}`)
}

function describe(gauges: ScheduleGauges): string {
  const { lastRunSeconds, lastRunEndSeconds, currentRunSeconds, nextRunSeconds } = gauges
  if (nextRunSeconds === undefined) return 'waiting for its owner to read the store'
  const end = lastRunEndSeconds === undefined ? '' : ` at ${timeOf(lastRunEndSeconds)}`
  const late = gauges.behindSeconds ? ` (${formatDuration(1_000 * gauges.behindSeconds)} late)` : ''
  return [
    scheduleState(gauges),
    lastRunSeconds === undefined
      ? 'no last run'
      : `last run ${timeOf(lastRunSeconds)} (${lastOutcome(gauges)}${end})`,
    ...(currentRunSeconds === undefined ? [] : [`current run ${timeOf(currentRunSeconds)}`]),
    `next run ${timeOf(nextRunSeconds)}${late}`,
  ].join(', ')
}

function timeOf(seconds: number): string {
  return new Date(1_000 * seconds).toJSON()?.replace('.000', '')
}
