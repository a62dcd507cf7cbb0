import { Cron, CronPattern } from 'croner'
import { badOption, errorMessage } from '../../base/error.js'
import { formatValue } from '../../base/option-validation.js'

/** The part of a schedule's declaration that decides when its job runs. */
export interface Timing {
  readonly expression: string
  readonly timezone: string
  readonly missed: 'all' | 'latest'
}

/** A seventh field would name years, so that a valid program could later be refused for having no times. */
const MODE = '5-or-6-parts'
/** Summer time removes the last hour of a day in these zones, and croner then skips the times of that hour. */
const LATE_GAP_ZONES = /Godthab|Nuuk|Scoresbysund/i
/** `Intl` has its own meanings for abbreviations. For example, BST is Bangladesh, and AST is Alaska. */
const ZONE_ABBREVIATION = /^(?!UTC|GMT)[A-Z]{3}$/i

export function isSameTiming(one: Timing, other: Timing): boolean {
  return (
    one.expression === other.expression &&
    one.timezone === other.timezone &&
    one.missed === other.missed
  )
}

/** Returns the first due time after `after`, or Infinity if there is none. */
export function nextTime(timing: Timing, after: number): number {
  return parse(timing)(after)
}

/** Returns the latest due time up to `until`. `first` must be a due time that is not after `until`. */
export function latestTime(timing: Timing, first: number, until: number): number {
  const next = parse(timing)
  // A long outage can span millions of times, so the search halves the interval.
  let [found, end] = [first, until]
  while (next(found) <= end) {
    const middle = Math.floor((found + end) / 2)
    const time = next(middle)
    if (time <= end) found = time
    else end = middle
  }
  return found
}

/** @throws GyreError `BAD_OPTION` */
export function checkTiming(context: string, timing: Timing): void {
  const { expression, timezone } = timing
  const expect = (expected: string, value: unknown, reason?: string): Error => {
    const details = reason === undefined ? '' : ` (${reason})`
    return badOption(`${context}: expected ${expected}, got ${formatValue(value)}${details}`)
  }
  if (typeof expression !== 'string' || expression.includes(':'))
    throw expect("a cron expression such as '0 3 * * *'", expression)
  if (!isTimeZone(timezone)) throw expect("a timezone such as 'Europe/Berlin'", timezone)
  if (ZONE_ABBREVIATION.test(timezone)) {
    const advice = 'an abbreviation can stand for several zones, so write the full name'
    throw expect("a timezone such as 'Europe/Berlin'", timezone, advice)
  }
  const edits = dialectEdits(expression)
  if (edits.length > 0) {
    const problem = `${formatValue(expression)} could run at the wrong times, because its ? marks another dialect of cron, such as that of AWS or Quartz`
    throw badOption(`${context}: ${problem}; ${edits.join(', and ')}`)
  }
  let first: number
  try {
    first = nextTime(timing, Date.now())
  } catch (error) {
    throw expect("a cron expression such as '0 3 * * *'", expression, errorMessage(error))
  }
  if (first === Infinity) throw expect('a cron expression whose date exists', expression)
  const { hour, starDOM, starDOW, useAndLogic } = new CronPattern(expression, undefined, {
    mode: MODE,
  })
  // Unix cron and croner run such a job if either field matches, but node-cron only if both do.
  if (!starDOM && !starDOW && !useAndLogic) {
    const problem = `${formatValue(expression)} is ambiguous, because it restricts both the day of the month and the day of the week`
    const advice =
      "to require both, put + before the day of the week, as in '0 0 1-7 * +MON'; to run on either day, declare two schedules"
    throw badOption(`${context}: ${problem}; ${advice}`)
  }
  if (LATE_GAP_ZONES.test(timezone) && hour[23] && hour.includes(0)) {
    const problem = `the hour after 23:00 is missing once a year in ${timezone}, so a run would be lost`
    throw badOption(`${context}: ${problem}; choose another hour, or use UTC`)
  }
}

/**
 * Returns the edits that an expression of AWS or Quartz needs, or none if it has the same meaning here. Both
 * dialects require `?` in one of the fields for days, which croner reads as `*` in any field.
 *
 *     AWS            minute hour day month weekday year
 *     Quartz  second minute hour day month weekday [year]
 */
function dialectEdits(expression: string): string[] {
  if (!expression.includes('?')) return []
  const fields = expression.trim().split(/\s+/)
  const hasYear =
    fields.length === 7 || (fields.length === 6 && [fields[2], fields[4]].includes('?'))
  const [weekday, month, , ...time] = fields.toReversed().slice(hasYear ? 1 : 0)
  // A number after / or # is a step or a week.
  const hasNumberedDay = /(^|[,+-])\d/.test(weekday)
  if (!hasYear && !hasNumberedDay && ![month, ...time].join().includes('?')) return []
  const names =
    'write the days of the week as names (1 is SUN in AWS and Quartz, but MON in Spring and Kubernetes)'
  return [
    ...(hasYear ? ['remove the last field, which is the year'] : []),
    'replace ? with *',
    ...(hasNumberedDay ? [names] : []),
  ]
}

function isTimeZone(timeZone: unknown): boolean {
  try {
    return typeof timeZone === 'string' && Boolean(new Intl.DateTimeFormat('en', { timeZone }))
  } catch {
    return false
  }
}

function parse({ expression, timezone }: Timing): (after: number) => number {
  // With this rule, a list of fixed times such as `30 2,14 * * *` survives daylight saving time too.
  const cron = new Cron(expression, { timezone, mode: MODE, fixedTimeRule: 'no-wildcard' })
  return (after) => cron.nextRun(new Date(after))?.getTime() ?? Infinity
}

/** Validates a timing that another member has sent. */
export function isTiming(value: unknown): value is Timing {
  const { expression, timezone, missed } = Object(value)
  return [expression, timezone, missed].every((one) => typeof one === 'string')
}
