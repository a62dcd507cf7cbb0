import { GyreError, assert } from '../../base/error.js'
import { type Outcome, entityName, isRetry } from '../calls/call.js'
import type { CallSequence, Ticket } from '../calls/call-sequence.js'
import type { Failure } from '../calls/failure.js'
import { backgroundDelayMs, crashDelayMs } from '../calls/retry-delays.js'
import type { EntityHost } from '../host/entity-host.js'
import type { TaskCall } from '../turns/task-hooks.js'
import type { Receiver } from '../client/stub-factory.js'
import type { EntityRecord } from '../records/entity-record.js'
import { type StoredTask, tasksNamed, withTasks } from '../records/stored-tasks.js'
import type { TaskLimiter } from './task-limiter.js'

/** How long a member leaves a task to another member that also believes that it owns the key. */
const CONTESTED_MS = 15_000
/** The number of failed edits that are retried immediately, because the cause is often a stale cache. */
const QUICK_RETRIES = 1
/** How often a long delay is compared with the wall clock, which can be stepped. */
const MAX_NAP_MS = 30_000

/** The services that the workers of one type share. */
export interface WorkerHost {
  readonly host: EntityHost
  readonly limiter: TaskLimiter
  /** Numbers the turns that the workers request. */
  readonly sequence: CallSequence
  readonly createStub: Receiver['createStub']
  claimFor(key: string, isCallback: boolean): string | undefined
  /** Sets a timer, and returns a function that cancels it. */
  after(ms: number, callback: () => void): () => void
}

/** The work that a worker is created for. */
export interface Assignment {
  readonly key: string
  readonly name: string
  readonly task: StoredTask
  /** The id under which the worker claims the task. The task may already have this claim. */
  readonly run: string
}

/**
 * Runs either the function or the callback of one task. Before any of the user's code runs, the worker
 * commits a claim, which it withdraws in a handoff. A worker that finds another claim therefore knows
 * that the previous owner has crashed.
 *
 * A worker lasts until `TaskRunner` dismisses it, after which all of its waits throw.
 */
export abstract class TaskWorker {
  readonly key: string
  readonly name: string
  /** The task as the store has last confirmed it. */
  task: StoredTask
  protected readonly shared: WorkerHost
  protected readonly host: EntityHost
  protected readonly run: string
  private readonly inheritedRun: string | undefined
  private readonly dismissal = new AbortController()
  /** The functions that end the current sleeps early. */
  private readonly sleeps = new Set<() => void>()
  private hasReported = false

  constructor(shared: WorkerHost, { key, name, task, run }: Assignment) {
    this.shared = shared
    this.host = shared.host
    this.key = key
    this.name = name
    this.task = task
    this.run = run
    this.inheritedRun = task.run
  }

  /** `isContested` means that another member has just taken the task from this member. */
  start(isContested: boolean): void {
    void this.prepare(isContested)
      .then(() => this.work())
      .catch((error: unknown) => assert(this.dismissed.aborted, 'only a dismissal to throw', error))
  }

  /** Returns whether a task is in the stage for which this worker was created. */
  isFor({ id, outcome }: StoredTask): boolean {
    return id === this.task.id && (outcome === undefined) === (this.task.outcome === undefined)
  }

  /** Returns whether this worker may continue with a task, because nobody else has claimed it. */
  accepts(task: StoredTask): boolean {
    const isFree = !this.hasClaim && (task.run === undefined || task.run === this.inheritedRun)
    return this.isFor(task) && (task.run === this.run || isFree)
  }

  /** Adopts a confirmed version of the task, in which a repair may have ended a delay. */
  update(task: StoredTask): void {
    const isRescheduled = task.retryAt !== undefined || this.task.retryAt !== undefined
    this.task = task
    if (isRescheduled) for (const wake of this.sleeps) wake()
  }

  dismiss(reason: GyreError): void {
    this.dismissal.abort(reason)
    for (const wake of this.sleeps) wake()
    this.recovered()
  }

  protected abstract work(): Promise<void>

  protected get dismissed(): AbortSignal {
    return this.dismissal.signal
  }

  protected get hasClaim(): boolean {
    return this.task.run === this.run
  }

  /** Names the task in errors. */
  protected get title(): string {
    return `the task "${this.name}" of ${entityName(this.host.definition.name, this.key)}`
  }

  /** Returns this worker's task in the working copy, unless the worker may no longer act on it. */
  private findIn({ tasks }: EntityRecord): StoredTask | undefined {
    return tasksNamed(tasks, this.name).find((task) => this.accepts(task))
  }

  /** Refuses a turn if the task has ended. The commit that confirms this dismisses the worker. */
  protected refuseIfStale(record: EntityRecord): Outcome | undefined {
    return this.findIn(record) === undefined ? { retry: 'the task has ended' } : undefined
  }

  /** Changes this worker's task in the working copy. `change` may return the task unchanged. */
  protected changeIn(record: EntityRecord, change: (task: StoredTask) => StoredTask): void {
    const task = this.findIn(record)
    const changed = task && change(task)
    if (changed === task) return
    const list = tasksNamed(record.tasks, this.name).map((one) => (one === task ? changed : one))
    record.tasks = withTasks(record.tasks, this.name, list as StoredTask[])
  }

  /**
   * Commits a change between two turns, however long that takes. The change must be idempotent.
   * `rejected` is called if the store will never accept the record.
   */
  protected async edit(
    change: (task: StoredTask) => StoredTask,
    rejected?: (failure: Failure) => void,
  ): Promise<void> {
    for (let failures = 1; ; failures++) {
      this.dismissed.throwIfAborted()
      const outcome = await this.host.editTasks(this.key, (record) => this.changeIn(record, change))
      if (outcome === '') return this.dismissed.throwIfAborted()
      if (!isRetry(outcome)) rejected?.(outcome as Failure)
      if (failures > QUICK_RETRIES) await this.sleep(backgroundDelayMs(failures - QUICK_RETRIES))
    }
  }

  /** Makes one attempt to run a turn on this member. The request never follows a key that moves. */
  protected requestTurn(
    ticket: Ticket,
    call: Pick<TaskCall, 'method' | 'args' | 'flags' | 'leftMs' | 'task'>,
  ): Promise<Outcome> {
    const { caller, seq, floor, rootFloor } = ticket
    const identity = { caller, seq, step: '', floor, rootFloor, finished: ticket.summarise() }
    return this.host.serveTask({ ...call, ...identity, key: this.key, chain: [], startedAt: 0 })
  }

  protected async claim(change: (task: StoredTask) => Partial<StoredTask>): Promise<void> {
    const { run } = this
    if (this.hasClaim) return this.dismissed.throwIfAborted()
    await this.edit((task) => (task.run === run ? task : { ...task, ...change(task), run }))
  }

  protected async waitUntilDue(): Promise<void> {
    const leftMs = (): number => (this.task.retryAt ?? 0) - this.host.wallMs()
    while (leftMs() > 0) await this.nap(Math.min(leftMs(), MAX_NAP_MS))
  }

  protected async sleep(ms: number): Promise<void> {
    const endsAt = this.host.now() + ms
    do await this.nap(endsAt - this.host.now())
    while (this.host.now() < endsAt)
  }

  /** Reports that the task is stuck. `delayMs` is the time until its next attempt. */
  protected report(problem: string, delayMs: number, cause?: unknown): void {
    const message = `${problem}; it will be retried in ${Math.ceil(delayMs / 1_000)} s`
    this.hasReported = true
    this.host.failures.add(this.key, 'task', message, delayMs)
    this.host.reporter.retrying('task', new GyreError('HANDLER_FAILED', message, { cause }))
  }

  protected recovered(): void {
    if (this.hasReported) this.host.failures.clear(this.key, 'task')
    this.hasReported = false
  }

  /** Two owners that took a task from each other immediately would both count crashes. */
  private async prepare(isContested: boolean): Promise<void> {
    if (isContested) return this.sleep(CONTESTED_MS)
    if (this.task.run !== undefined && !this.hasClaim) await this.edit(this.countCrash)
    const { crashes = 0, retryAt = 0 } = this.task
    const delayMs = retryAt - this.host.wallMs()
    if (crashes < 2 || delayMs <= 0) return
    const problem = `was running when its owner stopped, and may have caused that (crashes: ${crashes})`
    this.report(`${this.title} ${problem}`, delayMs)
  }

  private readonly countCrash = (task: StoredTask): StoredTask => {
    if (task.run === undefined) return task
    const crashes = (task.crashes ?? 0) + 1
    const retryAt = crashes > 1 ? this.host.wallMs() + crashDelayMs(crashes - 1) : task.retryAt
    return { ...task, run: undefined, crashes, retryAt }
  }

  /** Sleeps for at most `ms`. */
  private async nap(ms: number): Promise<void> {
    this.dismissed.throwIfAborted()
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        cancel()
        this.sleeps.delete(wake)
        resolve()
      }
      const cancel = this.shared.after(ms, wake)
      this.sleeps.add(wake)
    })
    this.dismissed.throwIfAborted()
  }
}
