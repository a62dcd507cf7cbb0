/**
 * Schedules: jobs that run once in the cluster for each time of a cron expression.
 *
 * @module
 */
export { type NextTimeOptions, nextTime } from './next-time.js'
export { type ScheduleContext, type ScheduleOptions, schedule } from './schedule.js'
