import { shellQuote } from '../../base/printable.js'
import { SCHEDULES_TYPE, describeSchedules } from '../../base/status/schedule-state.js'
import type { AdapterProblem } from '../../index.js'
import { NEWER_STATE_ADVICE, UNKNOWN_NAME_ADVICE } from '../calls/deploy-advice.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import type { EntityFailure, FailureKind } from './failure-log.js'

// The texts of the problems of failing work. Anyone can read them, so they contain no error, and no key
// other than the name of a schedule. Each command in them must work as it is printed.

type Texts = Pick<AdapterProblem, 'message' | 'effect' | 'help'>
type Subject = Pick<EntityDefinition, 'name' | 'queue'>

const FEW_FAILURES_EFFECT =
  'a task that has no retry left ends as failed, but other tasks may be succeeding'

/** Replaces the texts of a report if some of the alarms or callbacks wait for an operator. */
const HELD = {
  effect: 'some of that work is not retried, because it would repeat a change of another entity',
  help: 'deploy code that does not repeat the change, or cancel the work; a retry makes the change once more',
}

/** Replaces them if the retries of some work cannot succeed. */
const REMEMBERED = {
  effect:
    'a callId remembers the error of some of that work, so each retry receives the error again',
  help: 'cancel that work, check what the nested calls of the failed method have changed, and repeat the rest with a new callId',
}

/** How one kind of failure is reported. `TYPE` in its advice stands for the name of the type. */
interface Report extends Omit<AdapterProblem, 'message' | 'urgent'> {
  /** The gauge that counts the affected entities. */
  readonly gauge: string
  readonly describe: (entities: string) => string
}

/** The most severe kind comes first. A method that throws at its caller is not a problem. */
export const REPORTS: Readonly<Record<Exclude<FailureKind, 'call'>, Report>> = {
  record: {
    gauge: 'damagedRecords',
    code: 'RECORDS_DAMAGED',
    alert: 'GyreRecordsDamaged',
    describe: (entities) => `some ${entities} have a damaged record`,
    effect: 'their calls fail, and their alarms and messages wait',
    help: 'replace their state, or delete them',
  },
  commit: {
    gauge: 'rejectedRecords',
    code: 'COMMITS_REJECTED',
    alert: 'GyreCommitsRejected',
    describe: (entities) => `the store rejects commits of some ${entities}`,
    effect: 'calls that change these entities fail',
    help: "fix the cause that the store's error names",
  },
  version: {
    gauge: 'newerRecords',
    code: 'STATE_TOO_NEW',
    alert: 'GyreStateTooNew',
    describe: (entities) => `the state of some ${entities} is newer than the running code`,
    effect: 'their calls fail, and their alarms and messages wait',
    help: `${NEWER_STATE_ADVICE}, or replace their state`,
  },
  migration: {
    gauge: 'failingMigrations',
    code: 'MIGRATIONS_FAILING',
    describe: (entities) => `"migrate" keeps throwing for some ${entities}`,
    effect: 'their calls fail, and their state is unchanged',
    help: 'deploy a fix under the same version',
  },
  alarm: {
    gauge: 'failingAlarms',
    code: 'ALARMS_FAILING',
    alert: 'GyreAlarmsFailing',
    describe: (entities) => `the alarms of some ${entities} keep failing`,
    effect: 'the alarms are retried, but their work is not being done',
    help: `fix the cause, then retry or cancel the alarms; if the method is missing, ${UNKNOWN_NAME_ADVICE}`,
  },
  message: {
    gauge: 'stuckOutboxes',
    code: 'MESSAGES_STUCK',
    alert: 'GyreMessagesStuck',
    describe: (entities) => `some ${entities} cannot deliver their messages`,
    effect: 'the messages are retried, and later messages to the same receivers wait',
    help: `fix the receiver, then retry or cancel the messages; if its method is unknown, ${UNKNOWN_NAME_ADVICE}`,
  },
  dropped: {
    gauge: 'droppingReceivers',
    code: 'MESSAGES_DROPPED',
    alert: 'GyreMessagesDropped',
    describe: (entities) => `some ${entities} have dropped messages`,
    effect:
      'the messages are not retried, and once a receiver can keep no more, its failing messages hold back their senders',
    help: 'fix the cause, then resend or discard the messages',
  },
  task: {
    gauge: 'stuckTasks',
    code: 'TASKS_STUCK',
    alert: 'GyreTasksStuck',
    describe: (entities) => `the tasks of some ${entities} cannot start or cannot finish`,
    effect: 'the tasks and their callbacks are retried, but their work is not being done',
    help: `fix the cause, then retry or cancel the tasks; a member in a crash loop also delays healthy tasks, so search the logs for "crash loop"; if a task is unknown, ${UNKNOWN_NAME_ADVICE}`,
  },
  run: {
    gauge: 'failingTasks',
    code: 'TASKS_FAILING',
    alert: 'GyreTasksFailing',
    describe: (entities) => `the tasks of some ${entities} keep failing`,
    effect: 'their work is not being done, and each task ends as failed after its last retry',
    help: 'run gyre tasks pause TYPE, fix the cause, and run gyre tasks resume TYPE; then start the tasks that have failed with gyre tasks retry TYPE',
  },
  kept: {
    gauge: 'entitiesWithFailedTasks',
    code: 'TASKS_FAILED',
    describe: (entities) => `some ${entities} have failed tasks that no callback has handled`,
    effect: 'the tasks are kept, but their work has not been done',
    help: 'fix the cause, then run gyre tasks retry TYPE, or cancel the tasks of each entity',
  },
  log: {
    gauge: 'stuckLogs',
    code: 'LOGS_STUCK',
    alert: 'GyreLogsStuck',
    describe: (entities) => `the log pages of some ${entities} cannot be written or deleted`,
    effect: 'the pages are retried, and appends fail once too many entries are waiting',
    help: "fix the cause that the store's error names",
  },
}

/** `isUrgent` is false if only a few of the type's tasks are failing. */
export function describeFailures(
  type: Subject,
  kind: keyof typeof REPORTS,
  failures: readonly EntityFailure[],
  isUrgent: boolean,
): Texts {
  const { describe, effect, help } = REPORTS[kind]
  const name = shellQuote(type.name)
  const isRemembered = failures.some((one) => one.isRemembered)
  const obstacle = failures.some((one) => one.isHeld) ? HELD : isRemembered ? REMEMBERED : undefined
  const own = type.queue ? ofQueue(type.name, kind) : ofSchedules(type.name, kind, failures)
  const message = own?.message ?? describe(`entities of type "${type.name}"`)
  const list = `gyre entities list ${name} --failing`
  const findKeys = `to find the keys, run ${own && type.queue ? `gyre queues show ${name}` : list}`
  if (obstacle) return { message, effect: obstacle.effect, help: `${obstacle.help}; ${findKeys}` }
  if (own) return type.queue ? { ...own, help: `${own.help}; ${findKeys}` } : own
  const steps = help.replaceAll('TYPE', () => name)
  if (kind !== 'run') return { message, effect, help: `${steps}; ${findKeys}` }
  // Unlike the failure log, the store contains all failed tasks, provided that they are kept.
  const kept = `to find them, run gyre tasks list ${name} --status failed`
  const others = `if a task has a callback but no keepFailedMs, only ${list} finds the recent failures`
  return {
    message,
    effect: isUrgent ? effect : FEW_FAILURES_EFFECT,
    help: `${steps}; ${kept}; ${others}`,
  }
}

/** Describes the tasks that fail only on the member that the status appends to the message. */
export function describeBlame(type: Subject, task: string): Texts {
  const work = type.queue ? 'jobs of the queue' : `tasks "${task}" of entities of type`
  return {
    message: `the ${work} "${type.name}" keep failing`,
    effect: 'the work succeeds on other members, but its attempts on that member are wasted',
    help: "check that member's disk, secrets and network; its log contains the errors",
  }
}

/** A queue's jobs have no last retry, and its tasks cannot be removed. */
function ofQueue(name: string, kind: FailureKind): Texts | undefined {
  const jobs = `some jobs of the queue "${name}"`
  const effect = 'the later jobs of their keys wait until each job succeeds or is set aside'
  const help = 'fix the cause, or set the jobs aside'
  if (kind === 'run') return { message: `${jobs} keep failing`, effect, help }
  if (kind === 'task') {
    const message = `${jobs} cannot start or cannot finish`
    return { message, effect, help: `check whether a job has crashed its member; ${help}` }
  }
  if (kind !== 'kept') return undefined
  return {
    message: `${jobs} are set aside`,
    effect: 'their work has not been done',
    help: `fix the cause, then replay the jobs with gyre queues replay ${shellQuote(name)} --yes, or discard them`,
  }
}

/** The key of a schedule, and of each of its failed runs, starts with the schedule's name. */
export function scheduleOf({ key }: EntityFailure): string {
  return key.split('/')[0]
}

function ofSchedules(
  type: string,
  kind: FailureKind,
  failures: readonly EntityFailure[],
): Texts | undefined {
  if (type !== SCHEDULES_TYPE || (kind !== 'kept' && kind !== 'task')) return undefined
  const names = [...new Set(failures.map(scheduleOf))].toSorted()
  const selection = `${type} --name ${shellQuote(names[0])}`
  if (kind === 'task') {
    return {
      message: `the ${describeSchedules(names, 'has', 'have')} a run that cannot start or cannot finish`,
      effect: 'later runs wait',
      help: `to see the error, run gyre entities show ${type} ${shellQuote(names[0])}; fix the cause, or skip the run with gyre tasks cancel ${selection}`,
    }
  }
  return {
    message: `the ${describeSchedules(names, 'has', 'have')} failed runs`,
    effect: 'the runs are kept, but their work has not been done',
    help: `to see the errors, run gyre tasks list ${selection} --status failed; fix the cause, then run gyre tasks retry ${selection}`,
  }
}
