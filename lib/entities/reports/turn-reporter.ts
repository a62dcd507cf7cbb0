import { GyreError, errorMessage } from '../../base/error.js'
import { ReportThrottle } from '../../base/report-throttle.js'
import { type Call, FLAG, type Retry, entityName, isRetry } from '../calls/call.js'
import { type Failure, errorOf } from '../calls/failure.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import { messageId } from '../records/dropped-messages.js'
import type { FailureKind, FailureLog } from './failure-log.js'

type StrayEffect = 'and was rolled back' | 'and continued' | 'after its turn had ended'

/** The shortest interval between two faults about the same kind of work that is being retried. */
const REPORT_INTERVAL_MS = 30_000
/** The number of consecutive failed commits at which a fault is emitted. A failover causes fewer. */
const MIN_FAILED_COMMITS = 4
/** If a commit fails only after this time, half as many failures suffice. */
const SLOW_FAILURE_MS = 5_000

/** Totals of the background work and of the failures of one type on this member. */
export type HostCounters = Record<
  | 'alarms'
  | 'alarmsFailed'
  | 'alarmsRetried'
  | 'messages'
  | 'messagesRetried'
  | 'messagesDropped'
  | 'commitsFailed'
  | 'strayErrors'
  | 'tasks'
  | 'tasksRestarted'
  | 'tasksFailed',
  number
>

interface TurnReporterDeps {
  readonly definition: EntityDefinition
  readonly failures: FailureLog
  readonly counters: HostCounters
  readonly now: () => number
  readonly fault: (error: GyreError) => void
}

/** Turns the failures of a type's entities into faults, counters and entries of the failure log. */
export class TurnReporter {
  private readonly deps: TurnReporterDeps
  private readonly throttles = new Map<string, ReportThrottle>()
  /** The number of commits that have failed since a write of the same entity has succeeded. */
  private readonly failedCommits = new WeakMap<object, number>()
  /** The entities whose writes the store has rejected permanently or more than once. */
  private readonly rejected = new WeakSet<object>()

  constructor(deps: TurnReporterDeps) {
    this.deps = deps
  }

  /** Emits a fault about work that is retried, unless a similar fault was emitted recently. */
  retrying(topic: string, error: GyreError): void {
    const throttle = this.throttles.getOrInsertComputed(
      topic,
      () => new ReportThrottle(REPORT_INTERVAL_MS),
    )
    if (throttle.admit(this.deps.now())) this.deps.fault(error)
  }

  /** Reports a method that has thrown. A fault is emitted only if no caller receives the error. */
  threw(call: Call, isAlarm: boolean, failure: Failure, hasWatcher: boolean): void {
    const { failures, fault } = this.deps
    const { key, method, flags, from } = call
    failures.add(key, isAlarm ? 'alarm' : 'call', {
      message: `${method}(): ${failure.message}`,
      cause: failure,
    })
    if (hasWatcher || !(flags & FLAG.message)) return
    const isDropped = (flags & FLAG.durable) !== 0
    const sender = from === undefined ? '' : ` (the sender was ${from})`
    const next = isAlarm ? '; it will be retried' : isDropped ? '; its message is dropped' : ''
    const problem = `${this.nameOf(call)} threw an error and was rolled back${next}: ${failure.message}${sender}`
    const error = new GyreError('HANDLER_FAILED', problem, { cause: errorOf(failure) })
    if (isDropped) this.dropped(call, error)
    else fault(error)
  }

  /** Runs the migration of an entity's state, and records whether it throws. */
  migrating<T>(key: string, migrate: () => T): T {
    const { failures } = this.deps
    try {
      const state = migrate()
      failures.clear(key, 'migration')
      return state
    } catch (cause) {
      failures.add(key, 'migration', { message: errorMessage(cause), cause })
      throw cause
    }
  }

  /** Reports a message that is dropped because the store has brought it back. */
  restored(call: Call, reason: string): void {
    const problem = `the message from ${call.from} to ${this.nameOf(call)} is dropped: ${reason}`
    this.dropped(call, new GyreError('CALL_LOST', problem))
  }

  /** Reports that a turn has started a task in place of one that has failed, and has no callback. */
  replacedFailure(call: Call, task: string, error: string): void {
    const problem = `${this.nameOf(call)} has started the task "${task}" again, so its earlier run, which failed with "${error}", can no longer be retried`
    const advice = 'give the task retries or a callback, or use one entity for each job'
    this.deps.fault(new GyreError('HANDLER_FAILED', `${problem}; ${advice}`))
  }

  /** Reports a turn that gyre has given up. */
  abandoned(call: Call, isAlarm: boolean, problem: string): void {
    this.deps.failures.add(call.key, isAlarm ? 'alarm' : 'call', problem)
    this.deps.fault(new GyreError('DEADLINE', problem))
  }

  /** Reports an alarm or a callback that has succeeded without a nested change of an earlier attempt. */
  omitted(call: Call): void {
    this.diverged(call, 'has succeeded without repeating a nested call of its interrupted attempt')
  }

  /** Reports a turn that changes the state on which an interrupted alarm or callback was based. */
  overtook(call: Call, work: string): void {
    const problem = `was interrupted after a nested call, and ${call.method}() has changed the entity before the repetition`
    this.diverged({ key: call.key, method: work }, problem)
  }

  private diverged(call: Pick<Call, 'key' | 'method'>, problem: string): void {
    const advice = 'check the entities that it calls, and change them with this.send()'
    const message = `${this.nameOf(call)} ${problem}, so the change of that nested call may not match the state; ${advice}`
    this.deps.failures.add(call.key, 'call', message)
    this.deps.fault(new GyreError('CALL_LOST', message))
  }

  /** Reports an unhandled rejection or an uncaught exception that did not end the process. */
  stray(call: Call, cause: unknown, effect: StrayEffect): void {
    const advice = 'await every promise that the method starts, or handle its error'
    const problem = `${this.nameOf(call)} left an error unhandled ${effect}: ${errorMessage(cause)}; ${advice}`
    this.deps.counters.strayErrors++
    this.deps.failures.add(call.key, 'call', { message: problem, cause })
    this.deps.fault(new GyreError('HANDLER_FAILED', problem, { cause }))
  }

  /** Reports an effect that code requested after its method had returned. */
  late(call: Call, action: string): void {
    const advice = 'await the work inside the method, or use an alarm'
    const problem = `${action} was called after ${this.nameOf(call)} had returned, and has no effect; ${advice}`
    this.deps.failures.add(call.key, 'call', problem)
    this.deps.fault(new GyreError('BAD_OPTION', problem))
  }

  /** Reports a change of the state that was made after its method had returned, and returns the error. */
  lateChange(call: Pick<Call, 'key' | 'method'>): GyreError {
    const advice =
      'await the work inside the method or use a task, and copy any shared object before you put it into the state'
    const problem = `the state was changed after ${this.nameOf(call)} had returned, and the change is lost; ${advice}`
    const error = new GyreError('BAD_OPTION', problem)
    this.deps.failures.add(call.key, 'call', problem)
    this.retrying(`late ${call.method}`, error)
    return error
  }

  /** Reports background work whose record has repeatedly failed to load or to commit. */
  blocked(key: string, failures: number, outcome: Failure | Retry): void {
    if (failures < MIN_FAILED_COMMITS) return
    const problem = `the background work of ${entityName(this.deps.definition.name, key)} cannot run`
    const reason = isRetry(outcome) ? outcome.retry : outcome.message
    this.retrying('wake', new GyreError('BAD_STORE', `${problem}: ${reason}`))
  }

  /** Reports an entity that cannot run, because of its record or its version. */
  unusable(key: string, kind: FailureKind, reason: string): void {
    const problem = `${entityName(this.deps.definition.name, key)} cannot run: ${reason}`
    this.deps.failures.add(key, kind, reason)
    this.retrying(kind, new GyreError('BAD_STORE', problem))
  }

  commitFailed(
    entity: { readonly key: string },
    reason: string,
    isPermanent: boolean,
    { isWrite, elapsedMs }: { readonly isWrite: boolean; readonly elapsedMs: number },
  ): void {
    const { definition, failures, counters } = this.deps
    const count = (this.failedCommits.get(entity) ?? 0) + 1
    this.failedCommits.set(entity, count)
    if (isWrite && (isPermanent || count > 1)) this.rejected.add(entity)
    counters.commitsFailed++
    failures.add(entity.key, 'commit', reason)
    const minCount = elapsedMs < SLOW_FAILURE_MS ? MIN_FAILED_COMMITS : MIN_FAILED_COMMITS / 2
    if (count < minCount && !isPermanent) return
    const problem = `${entityName(definition.name, entity.key)} cannot be committed: ${reason}`
    this.retrying('commit', new GyreError('BAD_STORE', problem))
  }

  /** Returns whether a commit of the entity has failed since its latest successful write. */
  hasFailedCommits(entity: { readonly key: string }): boolean {
    return this.deps.failures.isUsed && this.failedCommits.has(entity)
  }

  /** Records a successful commit. After rejected writes, only a write shows that the store has recovered. */
  committed(entity: { readonly key: string }, isWrite: boolean): void {
    if (!this.deps.failures.isUsed) return
    if (isWrite && this.failedCommits.delete(entity)) this.rejected.delete(entity)
    if (isWrite || !this.rejected.has(entity)) this.deps.failures.clear(entity.key, 'commit')
  }

  private dropped(call: Call, error: GyreError): void {
    const { from, key, method, args } = call
    const { definition, counters, fault } = this.deps
    counters.messagesDropped++
    const decode = (text: string): unknown => {
      try {
        return definition.codec.decode(text)
      } catch {
        return text
      }
    }
    const id = messageId(definition.name, call)
    const message = { id, from, type: definition.name, key, method, args: args.map(decode) }
    fault(Object.assign(error, { dropped: message }))
  }

  private nameOf({ key, method }: Pick<Call, 'key' | 'method'>): string {
    return `${entityName(this.deps.definition.name, key)}.${method}()`
  }
}
