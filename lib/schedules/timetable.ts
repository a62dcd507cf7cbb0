import { type Timing, latestTime, nextTime } from './timing.js'

/**
 * The due times of one schedule that have not been taken yet. Each instant belongs to exactly one
 * timing, and `cursor` only advances, so no sequence of deploys can skip or repeat a time.
 *
 *     taken ── cursor ── earlier[0] ── until ── earlier[1] ── until ── timing ──►
 */
export interface Timetable {
  /** Every due time up to this time has been taken. */
  cursor: number
  /** The replaced timings that still have due times, oldest first. */
  earlier: { readonly timing: Timing; readonly until: number }[]
  timing: Timing
}

export function nextDueTime({ cursor, earlier, timing }: Timetable): number {
  return nextTime(earlier[0]?.timing ?? timing, cursor)
}

/** Lets another timing decide the times after `now`. The overdue times stay due. */
export function changeTiming(table: Timetable, timing: Timing, now: number): void {
  const until = Math.max(now, table.earlier.at(-1)?.until ?? table.cursor)
  table.earlier.push({ timing: table.timing, until })
  table.timing = timing
  dropExhausted(table)
}

/** Removes the time that must run next from the table. Returns undefined if no time is due. */
export function takeDueTime(table: Timetable, now: number): number | undefined {
  let taken: number | undefined
  for (let first = nextDueTime(table); first <= now; first = nextDueTime(table)) {
    const { timing, until } = table.earlier[0] ?? { timing: table.timing, until: now }
    const skips = table.timing.missed === 'latest'
    taken = table.cursor = skips ? latestTime(timing, first, Math.min(until, now)) : first
    dropExhausted(table)
    if (!skips) break
  }
  return taken
}

function dropExhausted(table: Timetable): void {
  const { earlier } = table
  while (earlier.length > 0 && nextDueTime(table) > earlier[0].until) {
    table.cursor = earlier[0].until
    earlier.shift()
  }
}
