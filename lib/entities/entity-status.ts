import { shellQuote } from '../base/printable.js'
import { PROBLEMS_REPEAT_MS, PROBLEMS_TOPIC } from '../base/status/problems-topic.js'
import type { AdapterProblem, AdapterStatus, Cluster, ClusterRing } from '../index.js'
import { NEWER_STATE_ADVICE, UNKNOWN_NAME_ADVICE } from './calls/deploy-advice.js'
import type { EntityClient } from './client/entity-client.js'
import type { EntityHost } from './host/entity-host.js'
import type { EntityFailure, FailureKind } from './reports/failure-log.js'
import type { HostAdmission } from './stores/admission/host-admission.js'
import type { StoreMonitor } from './stores/store-monitor.js'
import type { TokenCheck } from './stores/token-check.js'
import type { RuleEnforcer } from './tasks/rule-enforcer.js'
import type { TaskSharing } from './tasks/task-sharing.js'

/** Work is a problem once it has failed this often, and has not succeeded for `REPEATED_MS`. */
const REPEATED_FAILURES = 3
const REPEATED_MS = 5_000
/** Work that has failed less often is a problem once it has not succeeded for this long. */
const UNRESOLVED_MS = 30_000
/**
 * How long a failed commit is reported. The commit of a failed call is not retried, so a success
 * may never clear the report. The time exceeds the longest backoff of alarms and messages.
 */
const MAX_COMMIT_AGE_MS = 90_000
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

const BLOCKED = {
  effect: 'the later jobs of those keys wait until each job succeeds or is set aside',
  help: 'fix the cause, or set a job aside with gyre entities cancel TYPE KEY tasks',
}

/** Replaces them for a queue, whose jobs have no last retry, and whose tasks cannot be removed. */
const OF_QUEUE: Readonly<Record<string, Pick<Report, 'effect' | 'help'> | undefined>> = {
  run: BLOCKED,
  task: {
    ...BLOCKED,
    help: `check whether a job has crashed its member; ${BLOCKED.help}`,
  },
  kept: {
    effect: 'jobs of the queue were set aside, and their work has not been done',
    help: 'fix the cause, then replay the jobs with gyre tasks retry, or discard them through the stub',
  },
}

/** How one kind of failure is reported. Anyone can read the texts, so they contain no key or error. */
interface Report extends Omit<AdapterProblem, 'message' | 'urgent'> {
  /** The gauge that counts the affected entities. */
  readonly gauge: string
  readonly describe: (entities: string) => string
}

/** The most severe kind comes first. A method that throws at its caller is not a problem. */
const REPORTS: Readonly<Record<Exclude<FailureKind, 'call'>, Report>> = {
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
    help: 'pause the tasks until the cause is fixed, then retry those that have failed',
  },
  kept: {
    gauge: 'entitiesWithFailedTasks',
    code: 'TASKS_FAILED',
    describe: (entities) => `some ${entities} have failed tasks that no callback has handled`,
    effect: 'the tasks are kept, but their work has not been done',
    help: 'fix the cause, then run gyre tasks retry, or cancel the tasks of each entity',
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

/** The number of entities that keep failing in one way, and the age of the oldest failure. */
interface Failing {
  readonly report: Report
  readonly count: number
  readonly sinceMs: number
  /** The members on which all failed attempts of some entity have run. */
  readonly runners: readonly string[]
  /** The texts that replace those of the report. */
  readonly obstacle: Pick<Report, 'effect' | 'help'> | undefined
}

interface EntityStatusDeps {
  readonly cluster: Pick<Cluster, 'broadcast'>
  readonly ring: ClusterRing
  readonly host: EntityHost
  readonly client: EntityClient
  readonly monitor: StoreMonitor
  readonly tokenCheck: TokenCheck | undefined
  readonly admission: HostAdmission
  readonly sharing: Pick<TaskSharing, 'throttledNames'>
  readonly rules: Pick<RuleEnforcer, 'status' | 'problems'> | undefined
}

/**
 * Reports the measurements of one entity type on one member, and the work that keeps failing. The
 * problems are also broadcast, so that the status of every member includes them.
 */
export class EntityStatus {
  private readonly deps: EntityStatusDeps
  /** When the database was last unreachable, in milliseconds since the Unix epoch. */
  private outageAt = -Infinity
  /** A summary of the problems in the latest broadcast, and the time of that broadcast. */
  private announced = { codes: '', at: 0 }

  constructor(deps: EntityStatusDeps) {
    this.deps = deps
  }

  /** Must be called about once per second. */
  tick(): void {
    const { host, monitor } = this.deps
    host.statistics.tick(host.now())
    if (monitor.problems().length > 0) this.outageAt = host.wallMs()
    const failures = this.problemsOf(host.failures.isUsed ? this.failing() : [])
    this.announce([
      ...(host.losses?.problems() ?? []),
      ...failures,
      ...(this.deps.rules?.problems() ?? []),
      ...host.overload.problems(host.now()),
    ])
  }

  close(): void {
    this.announce([])
  }

  report(): AdapterStatus {
    const { ring, host, client, monitor, tokenCheck, admission } = this.deps
    const failing = this.failing()
    const { rules, gauges: ofRules } = this.deps.rules?.status() ?? {}
    const commitMs = host.commitMs.view
    const { usedBytes, limitBytes } = host.memory
    const counts = Object.fromEntries(failing.map(({ report, count }) => [report.gauge, count]))
    const gauges = {
      active: host.size,
      runningTurns: host.scheduler.turns,
      ...host.work.gauges(),
      ...ofRules,
      ...counts,
      memoryBytes: usedBytes,
      ...(limitBytes < Infinity && { memoryLimitBytes: limitBytes }),
    }
    const commits = { commits: commitMs.count, conflicts: host.conflicts }
    return {
      adapter: 'entities',
      name: ring.name,
      gauges,
      counters: {
        ...client.counters,
        ...commits,
        ...host.counters,
        ...host.losses?.counters,
        callsRefused: host.overload.refusals,
      },
      histograms: {
        callMs: host.statistics.callMs.view,
        waitMs: host.overload.waitMs.view,
        commitMs,
        alarmLateMs: host.alarmLateMs.view,
      },
      labelled: [...host.statistics.methods.report(), ...host.statistics.tasks.report()],
      rules,
      problems: [
        ...admission.problems(),
        ...monitor.problems(),
        ...(host.losses?.problems() ?? []),
        ...(tokenCheck?.problems() ?? []),
        ...this.problemsOf(failing),
        ...(this.deps.rules?.problems() ?? []),
        ...host.overload.problems(host.now()),
      ],
    }
  }

  private failing(): Failing[] {
    const { host } = this.deps
    const now = host.wallMs()
    return Object.entries(REPORTS).map(([kind, report]) => {
      const all = host.failures
        .ofKind(kind as FailureKind)
        .filter((one) => this.isPersistent(one, now))
      const sinceMs = Math.round(Math.max(0, ...all.map(({ since }) => now - since)))
      const isHeld = all.some((one) => one.isHeld)
      const usual = host.definition.queue && OF_QUEUE[kind]
      const obstacle = isHeld ? HELD : all.some((one) => one.isRemembered) ? REMEMBERED : usual
      return { report, count: all.length, sinceMs, runners: runnersOf(all), obstacle }
    })
  }

  private problemsOf(failing: readonly Failing[]): AdapterProblem[] {
    const problems = failing.filter(({ count }) => count > 0).map((one) => this.problemOf(one))
    const hasFailedRuns = problems.some(({ code }) => code === REPORTS.run.code)
    return hasFailedRuns ? problems : [...problems, ...this.throttling()]
  }

  private problemOf({ report, sinceMs, runners, obstacle }: Failing): AdapterProblem {
    const { ring, host, monitor } = this.deps
    const { code, alert, describe } = report
    const { effect, help } = obstacle ?? report
    const message = describe(`entities of type "${ring.name}"`)
    const problem = { code, alert, message, effect, help: `${help}; ${this.findKeys}`, sinceMs }
    if (report === REPORTS.version) problem.message += `, and ${host.newerStates.reason}`
    if (report === REPORTS.commit) return { ...problem, ...monitor.readOnlyCause(), urgent: true }
    if (report === REPORTS.migration || report === REPORTS.kept)
      return { ...problem, urgent: false }
    if (report !== REPORTS.run) return { ...problem, urgent: true }
    if (!host.definition.queue) problem.help = `${help}; ${this.findFailedTasks}`
    const urgent = host.work.tasks.streaks.isUrgent(host.now())
    const named = { ...problem, members: runners, namesMembers: true, urgent }
    return urgent || obstacle ? named : { ...named, effect: FEW_FAILURES_EFFECT }
  }

  private get findKeys(): string {
    return `to find the keys, run gyre entities list ${shellQuote(this.deps.ring.name)} --failing`
  }

  /** Unlike the failure log, the store contains all failed tasks, provided that they are kept. */
  private get findFailedTasks(): string {
    const type = shellQuote(this.deps.ring.name)
    const commands = `gyre tasks pause ${type}, gyre tasks list ${type} --status failed and gyre tasks retry ${type}`
    return `use ${commands}; if a task has a callback but no keepFailedMs, only gyre entities list ${type} --failing finds the recent failures`
  }

  /** A runner that fails among healthy runners interrupts no owner's successes, so it reports itself. */
  private throttling(): AdapterProblem[] {
    const { ring, sharing } = this.deps
    const [task] = sharing.throttledNames
    if (task === undefined) return []
    const { id } = ring.peers.self
    const problem = {
      code: REPORTS.run.code,
      message: `the tasks "${task}" of entities of type "${ring.name}" keep failing`,
      effect: 'that member takes fewer of these tasks until an attempt succeeds',
      help: `check that member's disk, secrets and network; ${this.findKeys}`,
    }
    return [{ ...problem, members: [id], namesMembers: true, urgent: false }]
  }

  /** Broadcasts the problems whenever they change, and regularly while there are any. */
  private announce(problems: readonly AdapterProblem[]): void {
    const { cluster, ring, host } = this.deps
    const codes = problems
      .map(({ code, urgent, members = [] }) => [code, urgent, ...members])
      .join()
    const isDue = codes !== '' && host.now() - this.announced.at >= PROBLEMS_REPEAT_MS
    if (codes === this.announced.codes && !isDue) return
    const report = { adapter: 'entities', name: ring.name, problems, at: host.wallMs() }
    try {
      void cluster.broadcast(PROBLEMS_TOPIC, Buffer.from(JSON.stringify(report)))
      this.announced = { codes, at: host.now() }
    } catch {
      // The member has shut down, or its queue of broadcasts is full and the next tick retries.
    }
  }

  /** A success removes a failure from the log, so the age of a failure is the time without one. */
  private isPersistent(
    { key, kind, count, since, at, isCrash, isHeld }: EntityFailure,
    now: number,
  ): boolean {
    if (!this.deps.ring.owns(key)) return false
    if (kind === 'record' || kind === 'dropped' || kind === 'kept' || isCrash || isHeld) return true
    if (kind === 'run') {
      // A task without retries fails only once, so the failures of other entities count too.
      const { host } = this.deps
      return Math.max(count, host.work.tasks.streaks.longest(host.now())) >= REPEATED_FAILURES
    }
    // An outage of the database is a problem of its own.
    if (kind === 'commit' && at <= Math.max(this.outageAt, now - MAX_COMMIT_AGE_MS)) return false
    return now - since >= (count >= REPEATED_FAILURES ? REPEATED_MS : UNRESOLVED_MS)
  }
}

function runnersOf(failures: readonly EntityFailure[]): string[] {
  const local = failures.filter(({ isWidespread }) => !isWidespread)
  return [...new Set(local.flatMap(({ runner }) => runner ?? []))].sort()
}
