import { GyreError, errorMessage } from '../../base/error.js'
import { FLAG, type Outcome, type Retry, entityName, isRetry } from '../calls/call.js'
import { failureOf } from '../calls/failure.js'
import type { Deadlines } from '../calls/deadlines.js'
import type { EntityDefinition } from '../definition/entity-definition.js'
import { dropped, mapLogs, withRechecks } from '../logs/log-changes.js'
import { isBacklogged } from '../logs/log-turn.js'
import { type Committer, PageKeeper } from '../logs/page-keeper.js'
import type { PageStore } from '../logs/page-store.js'
import { type EntityRecord, emptyRecord, rowOf } from '../records/entity-record.js'
import {
  addReceipt,
  findOutcome,
  hasExpired,
  hasOtherArguments,
  isOutOfOrder,
  limitOutcomes,
  refuseIfTooOld,
  removeExpired,
} from '../records/receipts.js'
import { parseRecord } from '../records/record-parser.js'
import type { EntityRow } from '../stores/entity-store.js'
import { AlarmAttempt, kindOf } from './alarm-attempt.js'
import type { Interruptible } from './handoff-guard.js'
import type { CachedEntity, Job, Lane, LaneHost, Rewrite, Rewritten, Waiter } from './lane-host.js'
import { Outbox } from './outbox.js'
import { SocketOutput, type SocketRegistry } from '../sockets/socket-registry.js'
import { runStoreOperation } from './store-operation.js'
import type { Identity, TaskService } from '../turns/task-hooks.js'
import { Turn, type TurnOwner } from '../turns/turn.js'
import { outcomeOf } from '../turns/turn-outcome.js'
import type { TurnReporter } from '../reports/turn-reporter.js'
import type { TurnTracing } from '../turns/turn-tracing.js'

/** The maximum number of unfinished calls for one key. Callers retry further calls. */
const MAX_JOBS = 1_024
/** How long a message waits behind the earlier messages of its batch, and so delays other calls. */
const MAX_BATCH_WAIT_MS = 500
/** How long the polls skip an entity whose work is waiting for something else. */
const SNOOZE_MS = 30_000

/**
 * Runs the turns of one busy entity, one at a time, and commits their effects.
 *
 *     queue ─► turn ─► waiting ─► committing ─► response
 *
 * The next turn starts while a commit is in flight, so the next commit covers many turns. No outcome
 * leaves the lane before the store has confirmed the record on which the outcome is based.
 */
export class EntityLane implements Lane, TurnOwner, Interruptible {
  readonly definition: EntityDefinition
  readonly deadlines: Deadlines
  readonly sockets: SocketRegistry
  readonly reporter: TurnReporter
  readonly tracing: TurnTracing | undefined
  private readonly host: LaneHost
  private readonly entity: CachedEntity
  private readonly queue: Job[] = []
  /** The working copy, with uncommitted changes. It is discarded if a commit fails. */
  private record: EntityRecord | undefined
  private isDirty = false
  /** The turn that is running, its job, and the record on which the turn is based. */
  private running:
    { readonly turn: Turn; readonly job: Job; readonly record: EntityRecord } | undefined
  private waiting: Waiter[] = []
  private committing: Waiter[] = []
  /** Whether a load or a commit is scheduled or in flight. */
  private isUsingStore = false
  private outbox: Outbox | undefined
  private keeper: PageKeeper | undefined
  /** The attempt of the alarm that is running, or that the wake at the head of the queue will run. */
  private alarm: AlarmAttempt | undefined
  /** Whether a turn has awaited something, so that later calls may have had to wait for it. */
  private hasWaited = false
  /** The import that is being committed. It shares its commit with no turn. */
  private imported: Rewritten | undefined
  private isOver = false

  constructor(host: LaneHost, entity: CachedEntity) {
    this.host = host
    this.entity = entity
    this.definition = host.definition
    this.deadlines = host.deadlines
    this.sockets = host.sockets
    this.reporter = host.reporter
    this.tracing = host.tracing
  }

  get tasks(): TaskService {
    return this.host.tasks
  }

  get pages(): PageStore {
    return this.host.pages
  }

  add(job: Job): void {
    if (job.rewrite !== undefined) return this.addRewrite(job)
    const jobs = this.queue.length + this.waiting.length + this.committing.length
    if (jobs >= MAX_JOBS && !job.isWake) {
      return job.resolve({ retry: `the entity is busy with ${MAX_JOBS} other calls` })
    }
    this.queue.push(job)
    this.resume()
  }

  /** Does whatever can be done next. */
  resume(): void {
    const { queue, host } = this
    while (queue.length > 0 && this.running === undefined && this.startNext(queue[0]));
    if (this.isUsingStore || this.isOver) return
    if (this.waiting.length > 0 || this.isDirty) {
      this.isUsingStore = true
      return host.commitSoon(this)
    }
    if (queue.length > 0 || this.running !== undefined || this.outbox?.deliveries) return
    if (this.keeper?.isBusy) return
    this.isOver = true
    this.outbox?.abandon()
    host.idle(this.entity)
  }

  async beforeNestedCall(hasCrashed: boolean): Promise<Identity> {
    const { job, record } = this.running as NonNullable<EntityLane['running']>
    const { alarm, tasks } = record
    const identity =
      this.alarm?.identify(hasCrashed) ?? job.call.task?.identify?.(record, hasCrashed) ?? job.call
    this.isDirty ||= record === this.record && (record.alarm !== alarm || record.tasks !== tasks)
    const outcome = await new Promise<Outcome>((resolve) => {
      this.release({ outcome: '', resolve }, record)
      // The method may still be on the stack of `resume`. Fake timers can replace `queueMicrotask`.
      void Promise.resolve().then(() => this.resume())
    })
    if (!isRetry(outcome)) return identity
    throw new GyreError('NOT_OWNER', `this turn is discarded and repeated: ${outcome.retry}`)
  }

  turnEnded(turn: Turn): void {
    this.host.handoffs.ended(this.entity.slot, this)
    this.finish(turn)
    this.resume()
  }

  interrupt(reason: string, isReported: boolean = false): void {
    for (const job of this.queue.splice(0)) job.resolve({ retry: reason })
    const turn = this.running?.turn
    if (isReported && turn !== undefined) {
      const problem = `${turn.name} was rolled back and will be repeated, because ${reason}`
      this.host.fault(new GyreError('DEADLINE', problem))
    }
    turn?.interrupt(reason)
  }

  /** Whether every change has been committed, and no operation of the store is in flight. */
  private get isSettled(): boolean {
    return !this.isDirty && !this.isUsingStore && this.waiting.length === 0
  }

  /** Whether the tails of the logs are about to shrink, so that a turn had better wait for that. */
  private get isWritingPages(): boolean {
    return !this.keeper?.failures && (this.keeper?.isBusy === true || !this.isSettled)
  }

  /** Starts the job at the head of the queue. Returns false if the job must wait. */
  private startNext(job: Job): boolean {
    if (job.rewrite !== undefined) return this.rewrite(job, job.rewrite)
    if (this.imported !== undefined) return false
    const record = this.record ?? this.open()
    if (record === undefined || (this.entity.soloTurns && !this.isSettled)) return false
    if (record.logs !== undefined && this.isWritingPages && isBacklogged(record.logs)) return false
    const { host } = this
    const now = host.now()
    const refusal = this.refusalOf(job, record, now)
    if (refusal === undefined && (this.holdsAlarm(job, record) || !host.mayRunTurn(this, now))) {
      return false
    }
    this.queue.shift()
    if (refusal === undefined) this.start(job, record)
    else {
      this.withdrawAlarm()
      job.resolve(refusal)
    }
    return true
  }

  /** Returns the record, or undefined if it is being loaded or cannot be read. */
  private open(): EntityRecord | undefined {
    const { row, key } = this.entity
    if (row === undefined) {
      if (!this.isUsingStore) this.load()
      return undefined
    }
    try {
      this.record = row === null ? emptyRecord() : parseRecord(row.data)
      this.record.logs &&= mapLogs(this.record.logs, (log) => withRechecks(log, this.host.wallMs()))
      this.host.failures.clear(key, 'record')
      if (this.record.version <= this.definition.version) this.host.failures.clear(key, 'version')
    } catch (error) {
      const reason = `the stored record cannot be read: ${errorMessage(error)}`
      this.reporter.unusable(key, 'record', reason)
      this.reset(reason)
    }
    return this.record
  }

  private refusalOf(
    { call, own, endsAt, isWake }: Job,
    record: EntityRecord,
    now: number,
  ): Retry | undefined {
    const { state, version } = record
    const waitedMs = now - (endsAt - call.leftMs)
    if (!own.check()) return { retry: 'the entity is moving to another member' }
    if (state !== '' && version > this.definition.version) {
      const versions = `version ${version}, but its owner runs version ${this.definition.version}`
      const retry = `the entity's state has ${versions}; finish the deployment`
      this.reporter.unusable(call.key, 'version', retry)
      return { retry, isLasting: true }
    }
    if (call.after !== undefined && (waitedMs > MAX_BATCH_WAIT_MS || isOutOfOrder(record, call))) {
      return { retry: 'an earlier message has not been handled' }
    }
    // Under overload, every call would otherwise start just before its deadline, and time out.
    if (isWake || waitedMs < call.leftMs / 2) return undefined
    const isBusy = this.hasWaited || !this.isSettled
    return {
      retry: isBusy ? 'the entity is busy with earlier calls' : 'the entity is slow to load',
    }
  }

  /**
   * Delays an alarm until the store has confirmed its record. An alarm often acts on other systems,
   * and must not do so for a call that is never acknowledged.
   */
  private holdsAlarm({ isWake }: Job, record: EntityRecord): boolean {
    if (!isWake || this.alarm !== undefined) return this.alarm?.isHeld === true
    const { host, entity } = this
    const { alarm } = record
    const wallMs = host.wallMs()
    if (alarm === undefined || alarm.at > wallMs) return false
    if (!host.wakes.admitAlarm(entity.key, kindOf(alarm, wallMs))) return false
    const attempt = (this.alarm = new AlarmAttempt(host, entity, record))
    this.isDirty ||= attempt.isCounted
    attempt.isHeld = !entity.isConfirmed || !this.isSettled
    if (attempt.isHeld)
      this.release({ outcome: '', resolve: () => (attempt.isHeld = false) }, record)
    return attempt.isHeld
  }

  /** Ends an attempt of the alarm that has not run, or that was stopped from outside. */
  private withdrawAlarm(): void {
    const { alarm } = this
    this.alarm = undefined
    if (!alarm?.isCounted) return
    alarm.withdraw()
    this.isDirty ||= alarm.record === this.record
  }

  private start(job: Job, record: EntityRecord): void {
    const { host, alarm } = this
    const { call, isWake } = job
    if (isWake && alarm === undefined) return this.wake(job, record)
    const known = isWake ? undefined : findOutcome(record, call)
    if (known !== undefined) {
      job.outcome = known
      if (hasOtherArguments(record, call)) this.reporter.otherArguments(call)
      // The receipt may stem from a commit that failed, and a custom store may confirm only writes.
      this.isDirty ||= !this.entity.isConfirmed
      return this.release(job, record)
    }
    if (call.task !== undefined && this.preparesTask(job, record)) return this.release(job, record)
    // A deleted row leaves no trace of its receipts, so only the clock limits what has expired.
    const expiredUpTo = this.entity.row === null ? host.wallMs() : record.expiredUpTo
    const tooOld = refuseIfTooOld(call, expiredUpTo)
    if (tooOld !== undefined) return job.resolve(tooOld)
    alarm?.start()
    const endsAt = isWake ? host.now() + this.definition.timeoutMs : job.endsAt
    const turn = new Turn(this, call, endsAt, isWake ? undefined : record.alarm?.at)
    this.running = { turn, job, record }
    const trace = job.trace ?? this.tracing?.untraced
    const hasEnded = trace?.run(() => turn.run(record, job.event)) ?? turn.run(record, job.event)
    if (hasEnded) return this.finish(turn)
    this.hasWaited = true
    host.handoffs.started(this.entity.slot, this)
  }

  /** Lets a task check or edit the record. Returns true if that has determined the job's outcome. */
  private preparesTask(job: Job, record: EntityRecord): boolean {
    const { tasks } = record
    const outcome = job.call.task?.prepare(record)
    this.isDirty ||= record.tasks !== tasks
    job.outcome = outcome ?? ''
    return outcome !== undefined
  }

  /** Deletes what has expired. The commit then resumes the outbox, and sets a timer for the alarm. */
  private wake(job: Job, record: EntityRecord): void {
    const { host, entity } = this
    const { alarm } = record
    const wallMs = host.wallMs()
    const untilAlarmMs = (alarm?.at ?? Infinity) - wallMs
    if (this.removeExpired(record)) this.isDirty = true
    if (alarm?.attempts !== undefined) {
      this.reporter.unfinishedAlarm(entity.key, alarm.attempts, Math.max(0, untilAlarmMs))
    }
    // Every poll would otherwise list the entity and verify its record, although nothing can be done.
    const isWaiting =
      this.outbox?.deliveries ||
      this.keeper?.isBusy ||
      record.tasks ||
      alarm?.attempts !== undefined
    const graceMs = hasExpired(record, wallMs) ? host.receiptGraceMs(entity.slot) : 0
    host.wakes.snooze(entity.key, isWaiting ? SNOOZE_MS : graceMs, untilAlarmMs)
    this.release(job, record)
  }

  private finish(turn: Turn): void {
    const { job, record } = this.running as NonNullable<EntityLane['running']>
    const { alarm, host } = this
    this.running = undefined
    job.outcome = outcomeOf(turn, record, () => host.isLeaving())
    if (turn.hasTimedOut) this.reporter.abandoned(job.call, job.isWake, turn.abandonment as string)
    if (turn.abandonment !== undefined && !turn.hasTimedOut) this.withdrawAlarm()
    if (record === this.record) this.apply(job, turn, record)
    this.alarm = undefined
    if (turn.output && typeof job.outcome === 'string') this.release(turn.output, record)
    // The record already determines when the alarm runs again.
    if (job.isWake) job.outcome = ''
    job.trace?.traceCommit()
    this.release(job, record)
    const ticket = alarm?.ticketWaiter()
    if (ticket !== undefined) this.release(ticket, record)
  }

  /** Writes the effects of a turn and its receipt to the working copy. */
  private apply({ call, outcome, isWake }: Job, turn: Turn, record: EntityRecord): void {
    const hasSucceeded = typeof outcome === 'string'
    const hasChangedParts = hasSucceeded && turn.applyParts(record)
    const isChanged =
      hasSucceeded &&
      (hasChangedParts ||
        turn.isChanged ||
        turn.alarmAt !== record.alarm?.at ||
        turn.messages !== undefined ||
        isWake) &&
      this.change(turn, record, isWake)
    if (!hasSucceeded && !isRetry(outcome)) this.reporter.threw(call, isWake, outcome)
    if (isWake) {
      if (hasSucceeded || this.alarm === undefined) return
      if (isRetry(outcome) && !turn.hasTimedOut) {
        this.host.failures.add(call.key, 'alarm', outcome.retry)
      }
      const keepsIdentity = isRetry(outcome) || turn.isHindered || turn.steps === undefined
      this.alarm.postpone(keepsIdentity, turn.hasCrashedOthers)
      this.isDirty = true
      return
    }
    // A call without effects needs a receipt only to stop another attempt from having effects.
    if (isRetry(outcome) || !(isChanged || turn.steps || call.flags & FLAG.repeated)) return
    addReceipt(record, call, outcome, this.host.wallMs())
    this.isDirty = true
  }

  private change(
    { state, alarmAt, messages }: Turn,
    record: EntityRecord,
    isAlarm: boolean,
  ): boolean {
    const { host, entity } = this
    const isAlarmChanged = isAlarm || alarmAt !== record.alarm?.at
    // Destroying an entity that has no stored state changes nothing.
    if (state === '' && record.state === '' && !isAlarmChanged && !messages) return false
    if (state === '') record.logs &&= mapLogs(record.logs, dropped)
    record.state = state
    if (state === '') record.tasks &&= undefined
    record.version = this.definition.version
    if (isAlarmChanged) {
      record.alarm = alarmAt === undefined ? undefined : { at: alarmAt }
      host.failures.clear(entity.key, 'alarm')
      // The commit of an alarm's own turn can still fail, in which case its backoff must continue.
      if (!isAlarm) host.wakes.forget(entity.key)
    }
    if (messages !== undefined) {
      const outbox = this.openOutbox(record)
      record.outbox = [...record.outbox, ...messages.map((draft) => outbox.number(draft))]
    }
    return (this.isDirty = true)
  }

  /** Resolves the waiter once everything that has been written to `record` is committed. */
  private release(waiter: Waiter, record: EntityRecord): void {
    if (record === this.record) this.waiting.push(waiter)
    else waiter.resolve({ retry: 'an earlier commit of the entity failed', mayHaveRun: true })
  }

  private openOutbox(record: EntityRecord): Outbox {
    return (this.outbox ??= new Outbox(this.host, this.entity, record, this.committerOf(record)))
  }

  private openKeeper(record: EntityRecord): PageKeeper {
    const { host, entity } = this
    return (this.keeper ??= new PageKeeper(host, entity.key, record, this.committerOf(record)))
  }

  /** Lets background work commit the working copy. */
  private committerOf(record: EntityRecord): Committer {
    return {
      commit: (isChanged, resolve) => {
        this.isDirty ||= isChanged
        this.release({ outcome: '', resolve }, record)
      },
      resume: () => this.resume(),
    }
  }

  /** Rewrites go first, in their own order, and must not wait for a turn that may be stuck. */
  private addRewrite(job: Job): void {
    this.queue.splice(this.queue.findLastIndex((one) => one.rewrite !== undefined) + 1, 0, job)
    if (this.running !== undefined)
      return this.running.turn.interrupt('the entity is being repaired or imported')
    this.withdrawAlarm()
    this.resume()
  }

  /** Replaces the record. Returns false while earlier changes are committed, or the row is loaded. */
  private rewrite(job: Job, rewrite: Rewrite): boolean {
    const { entity, host } = this
    if (!this.isSettled) return false
    // The cached row may be stale, for example because an operator has edited the database.
    if (entity.row === undefined || entity.isConfirmed || this.record !== undefined) {
      this.discard()
      this.load()
      return false
    }
    this.queue.shift()
    let result: Rewritten
    try {
      result = rewrite.apply(entity.row ?? undefined)
    } catch (error) {
      result = { outcome: failureOf(error) }
    }
    if (result.record === undefined) {
      this.discard()
      job.resolve(result.outcome)
      return true
    }
    const resolve = (outcome: Outcome): void => {
      if (outcome === '') host.forgetFailures(entity.key)
      job.resolve(outcome)
    }
    this.record = result.record
    this.isDirty = result.isDirty === true
    if (rewrite.kind === 'import') this.imported = result
    this.release({ ...job, outcome: result.outcome, resolve }, this.record)
    return true
  }

  /** Stops the work that a committed import has replaced. */
  private finishImport({ isHeld }: Rewritten, { tasks }: EntityRecord): void {
    const { host, entity } = this
    host.tasks.confirmed(entity.key, isHeld ? undefined : tasks)
    if (isHeld) {
      // A wake or a task of the replaced record would start the imported work too early.
      host.wakes.cancel(entity.key)
      this.interrupt('the entity is being imported')
    }
    for (const waiter of this.committing.splice(0)) waiter.resolve(waiter.outcome)
    this.discard()
    this.storeFinished()
  }

  private removeExpired(record: EntityRecord): boolean {
    const { host } = this
    const wallMs = host.wallMs()
    const isDue = hasExpired(record, wallMs) && host.receiptGraceMs(this.entity.slot) === 0
    if (isDue) removeExpired(record, wallMs)
    return isDue
  }

  private load(): void {
    const { host, entity } = this
    const loaded = (row: EntityRow | undefined): void => {
      entity.row = row ?? null
      entity.isConfirmed = false
      this.storeFinished()
    }
    const failed = (reason: string): void => {
      this.reset(reason)
      this.storeFinished()
    }
    this.isUsingStore = true
    runStoreOperation(host, () => host.table.load(entity.key), loaded, failed)
  }

  /** Stores the working copy. Only `LaneHost.commitSoon` may call this method. */
  commit(): void {
    const { host, entity } = this
    const record = this.record as EntityRecord
    const { outbox, alarm, tasks, logs } = record
    const row = this.isDirty ? this.encode(record) : undefined
    const startedAt = host.now()
    this.isDirty = false
    this.committing = this.waiting
    this.waiting = []
    const committed = (isCommitted: boolean): void => {
      if (!isCommitted) {
        host.conflicts++
        this.reset('another member has changed the entity')
        return this.storeFinished()
      }
      entity.isConfirmed = true
      if (row !== undefined) {
        entity.row = row
        host.commitMs.add(host.now() - startedAt)
      }
      host.statistics.stored(entity.key, entity.row?.data.length ?? 0)
      entity.soloTurns &&= Math.max(0, entity.soloTurns - this.committing.filter(isJob).length)
      this.reporter.committed(entity, row !== undefined)
      if (this.imported !== undefined) return this.finishImport(this.imported, record)
      if (alarm !== undefined && this.alarm === undefined) host.wakes.expect(entity.key, alarm.at)
      host.tasks.confirmed(entity.key, tasks)
      for (const waiter of this.committing.splice(0)) waiter.resolve(waiter.outcome)
      if (outbox.length > 0 || this.outbox !== undefined) this.openOutbox(record).committed(outbox)
      if (logs !== undefined) this.openKeeper(record).committed(logs)
      this.storeFinished()
    }
    const commit = (): Promise<boolean> => host.table.commit(entity.key, entity.row?.etag, row)
    runStoreOperation(host, commit, committed, (reason, isPermanent) => {
      const attempt = { isWrite: row !== undefined, elapsedMs: host.now() - startedAt }
      this.reporter.commitFailed(entity, reason, isPermanent, attempt)
      if (isPermanent) this.reject(reason)
      this.reset(reason)
      this.storeFinished()
    })
  }

  private encode(record: EntityRecord): EntityRow | null {
    const { imported } = this
    // An owner of an earlier release completes an import only if the record still equals the file's.
    if (!imported?.isHeld) this.removeExpired(record)
    limitOutcomes(record)
    const row = rowOf(record, this.host.newEtag())
    return row !== null && imported?.isHeld ? { etag: row.etag, data: row.data } : row
  }

  /** Fails the call whose changes the store will never accept. A shared commit is first split up. */
  private reject(reason: string): void {
    const { entity } = this
    const jobs = this.committing.filter(isJob)
    if (jobs.length > 1) entity.soloTurns = 2 * jobs.length
    const [job] = jobs
    // A message is never dropped, and an alarm has no caller.
    if (jobs.length !== 1 || job.isWake || job.call.flags & FLAG.durable) return
    const name = `${entityName(this.definition.name, entity.key)}.${job.call.method}()`
    job.resolve(failureOf(new GyreError('BAD_STORE', `${name} was rolled back, because ${reason}`)))
    this.committing = this.committing.filter((one) => one !== job && !(one instanceof SocketOutput))
  }

  private storeFinished(): void {
    this.isUsingStore = false
    this.resume()
  }

  /** Discards the working copy and the cached row. */
  private discard(): void {
    this.entity.row = this.record = this.imported = undefined
    this.isDirty = false
    this.outbox?.abandon()
    this.keeper?.abandon()
    this.outbox = this.keeper = undefined
    this.host.wakes.snooze(this.entity.key, 0, 0)
  }

  /** Discards all uncommitted work, and makes all callers try again. */
  private reset(retry: string): void {
    this.discard()
    if (this.running === undefined) this.alarm = undefined
    const unconfirmed = [...this.committing.splice(0), ...this.waiting.splice(0)]
    for (const waiter of unconfirmed) waiter.resolve({ retry, mayHaveRun: true })
    for (const job of this.queue.splice(0)) job.resolve({ retry, isLasting: true })
  }
}

function isJob(waiter: Waiter): waiter is Job {
  return 'call' in waiter
}
