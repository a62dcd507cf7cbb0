import { PROBLEMS_REPEAT_MS, PROBLEMS_TOPIC } from '../base/status/problems-topic.js'
import { SCHEDULES_TYPE } from '../base/status/schedule-state.js'
import type { AdapterProblem, AdapterStatus, Cluster, ClusterRing } from '../index.js'
import type { EntityClient } from './client/entity-client.js'
import type { EntityHost } from './host/entity-host.js'
import { lacksKeys } from './operations/type-overview.js'
import type { EntityFailure } from './reports/failure-log.js'
import { REPORTS, describeBlame, describeFailures, scheduleOf } from './reports/failure-problems.js'
import { RunnerBlame } from './reports/runner-blame.js'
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

/** The entities that keep failing in one way. */
interface Failing {
  readonly kind: keyof typeof REPORTS
  readonly failures: readonly EntityFailure[]
}

/** The `env` of the type of the schedules. */
interface Schedules {
  /** Returns whether the status already reports that a schedule is failing or is behind. */
  hasProblem(name: string): boolean
}

interface EntityStatusDeps {
  readonly cluster: Pick<Cluster, 'broadcast'>
  readonly ring: ClusterRing
  readonly host: EntityHost
  readonly client: EntityClient
  readonly monitor: StoreMonitor
  readonly tokenCheck: TokenCheck | undefined
  readonly admission: HostAdmission
  readonly sharing: Pick<TaskSharing, 'hosts'>
  readonly rules: Pick<RuleEnforcer, 'status' | 'problems'> | undefined
}

/**
 * Reports the measurements of one entity type on one member, and the work that keeps failing. The
 * problems are also broadcast, so that the status of every member includes them.
 */
export class EntityStatus {
  private readonly deps: EntityStatusDeps
  private readonly blame: RunnerBlame
  /** When the database was last unreachable, in milliseconds since the Unix epoch. */
  private outageAt = -Infinity
  /** A summary of the problems in the latest broadcast, and the time of that broadcast. */
  private announced = { codes: '', at: 0 }

  constructor(deps: EntityStatusDeps) {
    this.deps = deps
    this.blame = new RunnerBlame(deps.ring.peers, deps.host.statistics.outcomes)
  }

  /** Must be called about once per second. */
  tick(): void {
    const { host, monitor } = this.deps
    host.statistics.tick(host.now())
    if (this.deps.sharing.hosts.takers.length > 0) this.blame.tick()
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
    this.blame.close()
    this.announce([])
  }

  report(): AdapterStatus {
    const { ring, host, client, monitor, tokenCheck, admission } = this.deps
    const failing = this.failing()
    const { rules, gauges: ofRules } = this.deps.rules?.status() ?? {}
    const commitMs = host.commitMs.view
    const { usedBytes, limitBytes } = host.memory
    const counts = failing.map(({ kind, failures }) => [REPORTS[kind].gauge, failures.length])
    const gauges = {
      active: host.size,
      runningTurns: host.scheduler.turns,
      ...host.work.gauges(),
      ...ofRules,
      ...(host.definition.queue && lacksKeys(ring, host) && { queuedJobsIncomplete: 1 }),
      ...Object.fromEntries(counts),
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
    return (Object.keys(REPORTS) as Failing['kind'][]).map((kind) => {
      const failures = host.failures.ofKind(kind).filter((one) => this.isPersistent(one, now))
      return { kind, failures }
    })
  }

  private problemsOf(failing: readonly Failing[]): AdapterProblem[] {
    const { ring, host } = this.deps
    const problems = failing
      .map(({ kind, failures }) => ({ kind, failures: failures.filter(this.needsProblem) }))
      .flatMap((one) => (one.failures.length > 0 ? this.problemOf(one) : []))
    const task = this.blame.name
    if (task === undefined) return problems
    // A runner that fails among healthy runners interrupts no owner's successes, so it reports itself.
    const { code } = REPORTS.run
    const blamed = { members: [ring.peers.self.id], namesMembers: true }
    const general = problems.find((one) => one.code === code)
    if (general !== undefined) Object.assign(general, blamed)
    else problems.push({ code, ...describeBlame(host.definition, task), ...blamed, urgent: false })
    return problems
  }

  /** The scheduler reports the runs that keep failing, and a schedule must not be reported twice. */
  private readonly needsProblem = (failure: EntityFailure): boolean => {
    const { name, env } = this.deps.host.definition
    if (name !== SCHEDULES_TYPE) return true
    if (failure.kind !== 'kept' && failure.kind !== 'task') return failure.kind !== 'run'
    return !(env as Schedules).hasProblem(scheduleOf(failure))
  }

  private problemOf({ kind, failures }: Failing): AdapterProblem {
    const { host, monitor } = this.deps
    const { code, alert } = REPORTS[kind]
    const urgent =
      kind === 'run'
        ? host.work.tasks.streaks.isUrgent(host.now())
        : kind !== 'migration' && kind !== 'kept'
    const since = Math.min(...failures.map((one) => one.since))
    const sinceMs = Math.round(Math.max(0, host.wallMs() - since))
    const texts = describeFailures(host.definition, kind, failures, urgent)
    if (kind === 'version')
      Object.assign(texts, { message: `${texts.message}, and ${host.newerStates.reason}` })
    return {
      code,
      alert,
      ...texts,
      sinceMs,
      ...(kind === 'commit' && monitor.readOnlyCause()),
      urgent,
    }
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
