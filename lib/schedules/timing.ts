import { Cron, CronPattern } from 'croner'
import { LRU } from 'tiny-lru'
import { badOption, errorMessage } from '../base/error.js'
import { formatValue } from '../base/option-validation.js'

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
/**
 * AWS and Quartz require `?` in a field for days, and croner reads it as `*` in any field. The meaning is the
 * same only if no year shifts the fields, and no day of the week is a number.
 */
const PORTABLE_QUESTION_MARK = /^([^\s?]+\s+){2,3}\S+\s+[^\s?]+\s+([^\s\d]|[#/]\d)+$/

/** One run needs the same two times about ten times, and croner calls `Intl` repeatedly for each time. */
const nextTimes = new LRU<number>(20_000)
/** Creating a formatter takes longer than the rest of a declaration. */
const validZones = new LRU<true>(1_000)

export function isSameTiming(one: Timing, other: Timing): boolean {
  return (
    one.expression === other.expression &&
    one.timezone === other.timezone &&
    one.missed === other.missed
  )
}

/** Returns the first due time after `after`, or Infinity if there is none. */
export function nextTime(timing: Timing, after: number): number {
  // Due times are whole seconds.
  const key = `${Math.floor(after / 1_000)} ${timing.timezone} ${timing.expression}`
  const time = nextTimes.get(key) ?? parse(timing)(after)
  nextTimes.set(key, time)
  return time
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
  if (expression.includes('?') && !PORTABLE_QUESTION_MARK.test(expression.trim())) {
    const problem = `${formatValue(expression)} could run at the wrong times, because its ? marks another dialect of cron, such as that of AWS or Quartz`
    const advice =
      'remove any year (the sixth field in AWS, the seventh in Quartz), replace ? with *, and write the days of the week as names (1 is SUN in AWS and Quartz, but MON in Spring and Kubernetes)'
    throw badOption(`${context}: ${problem}; ${advice}`)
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

function isTimeZone(timeZone: unknown): boolean {
  if (typeof timeZone !== 'string') return false
  try {
    if (!validZones.has(timeZone)) Intl.DateTimeFormat('en', { timeZone })
    validZones.set(timeZone, true)
    return true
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
