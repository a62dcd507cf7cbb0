import { checkOption, checkOptionNames } from '../base/option-validation.js'
import { checkTiming, nextTime as nextDueTime } from './timing.js'

/** Every valid expression has a later time than the last of these, which is in the year 2900. */
const TIMES = { range: [0, 29_348_006_400_000], whole: false } as const

/** Options of `nextTime()`. */
export interface NextTimeOptions {
  /**
   * The time zone of the expression, such as `'Europe/Berlin'`.
   * @default 'UTC'
   */
  readonly timezone?: string | undefined
  /**
   * A date, or milliseconds since the Unix epoch. Pass the previous result, so that a late alarm skips no time.
   * @default the current time
   */
  readonly after?: number | Date | undefined
}

/**
 * Returns the first time of a cron expression that is later than `after`, in milliseconds since the Unix
 * epoch. Expressions and daylight saving time follow the rules of `schedule`.
 *
 * @example
 * this.setAlarm(nextTime('0 7 * * *', { timezone: this.state.timezone }))
 *
 * @throws GyreError `BAD_OPTION`
 */
export function nextTime(expression: string, options: NextTimeOptions = {}): number {
  checkOptionNames({ timezone: true, after: true }, options, 'nextTime')
  const { timezone = 'UTC', after = Date.now() } = options
  const time = after instanceof Date ? after.getTime() : after
  checkOption('nextTime: after', TIMES, time)
  const timing = { expression, timezone, missed: 'all' } as const
  checkTiming('nextTime', timing)
  return nextDueTime(timing, time)
}
