import { badOption } from '../base/error.js'
import {
  type NamesOf,
  checkOption,
  checkOptionNames,
  formatValue,
} from '../base/option-validation.js'
import { attached } from '../base/package-copies.js'
import type { EntityStore } from '../entities/index.js'
import { checkTaskName } from '../entities/internal.js'
import type { Cluster } from '../index.js'
import { Scheduler } from './scheduler.js'
import { checkTiming } from './timing.js'

/** The argument of a scheduled job. */
export interface ScheduleContext {
  /**
   * The time for which the job runs, in milliseconds since the Unix epoch. Every attempt of a run
   * receives the same value, so use it as the idempotency key.
   */
  readonly dueAt: number
  /** Aborted when this attempt must stop, because its member leaves or the run is cancelled or restarted. */
  readonly signal: AbortSignal
}

/** Options of `schedule()`. */
export interface ScheduleOptions {
  /**
   * Where the progress of the schedules is stored. All schedules of a member must pass the same object.
   * With `memoryStore()`, a restart of all members loses the runs that were missed or interrupted.
   */
  readonly store: EntityStore
  /**
   * The IANA time zone of the expression, such as `Europe/Berlin`. Abbreviations other than `UTC` and
   * `GMT` are rejected. A fixed time that daylight saving skips runs when the gap ends, and one that
   * occurs twice runs the first time.
   * @default 'UTC'
   */
  readonly timezone?: string | undefined
  /**
   * Which times run if several are overdue, for example after an outage or a slow run. With `'latest'`,
   * the earlier times are skipped.
   * @default 'all'
   */
  readonly missed?: 'all' | 'latest' | undefined
}

const OPTION_NAMES: NamesOf<ScheduleOptions> = { store: true, timezone: true, missed: true }

/**
 * Runs a job on one member for each time of a cron expression. The runs finish in order, and missed
 * times are made up. A run that throws or is interrupted starts again with the same `dueAt`, so the job
 * must be idempotent. Call this function on every member that may run the job.
 *
 * `name` identifies the stored progress, and consists of 1 to 64 letters, digits, dots, hyphens and
 * underscores. A new schedule starts with the first time after its first member has become ready.
 *
 * `expression` has five fields, or six if it starts with the second. It can contain names such as `MON`
 * and `@daily`, and `L` for the last day of the month. `0 0 1-7 * +MON` is the first Monday of each month.
 *
 * @example
 * schedule(cluster, 'billing', '0 0 1 * *', ({ dueAt, signal }) => bill(dueAt, signal), { store })
 *
 * @throws GyreError `BAD_OPTION`, or the errors of `Cluster.ring`
 */
export function schedule(
  cluster: Cluster,
  name: string,
  expression: string,
  job: (context: ScheduleContext) => unknown,
  options: ScheduleOptions,
): void {
  if (typeof cluster?.ring !== 'function')
    throw badOption('schedule: expected the result of `await joinCluster()` first')
  checkTaskName('schedule', name)
  const context = `schedule "${name}"`
  if (typeof job !== 'function')
    throw badOption(`${context}: expected a function for the job, got ${formatValue(job)}`)
  checkOptionNames(OPTION_NAMES, options ?? {}, context)
  const { store, timezone = 'UTC', missed = 'all' } = options ?? {}
  if (typeof store?.open !== 'function') {
    const advice =
      'pass sqliteStore(), postgresStore() or redisStore(), or memoryStore() if runs may be lost when all members stop'
    throw badOption(`${context}: the option store is missing or is not an entity store; ${advice}`)
  }
  checkOption(`${context}: missed`, { choices: ['all', 'latest'] }, missed)
  const timing = { expression, timezone, missed }
  checkTiming(context, timing)
  const scheduler = attached(cluster, 'scheduler', () => new Scheduler(cluster, store))
  if (scheduler.store !== store) {
    const advice = 'create the store once, and pass the same object to every schedule'
    throw badOption(`${context}: another schedule of this member uses another store; ${advice}`)
  }
  scheduler.declare(name, timing, job)
}
