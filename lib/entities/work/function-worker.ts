import { GyreError, errorMessage } from '../../base/error.js'
import { OwnerRetryPolicy } from '../../base/owner-retry-policy.js'
import { FLAG, isRetry } from '../calls/call.js'
import type { CallSequence } from '../calls/call-sequence.js'
import { type Failure, errorOf } from '../calls/failure.js'
import { backgroundDelayMs, rerunDelayMs } from '../calls/retry-delays.js'
import type { Receiver } from '../client/stub-factory.js'
import { inCallersContext, outsideTurn } from '../turns/turn-context.js'
import { type StoredOutcome, tasksNamed, withOutcome } from '../records/stored-tasks.js'
import { type TaskFunction, functionOf } from '../tasks/task-declarations.js'
import { TaskOutput } from '../sockets/task-output.js'
import type { Place, Pool } from './pool.js'
import { TaskRun } from './task-run.js'
import { type Assignment, TaskWorker } from './task-worker.js'
import type { Work } from './work-host.js'
import type { WorkerContext } from './worker.js'

/** How long a function must run before its earlier crashes are forgotten. */
const STABLE_MS = 60_000

/** What the functions of one type share. */
export interface FunctionServices {
  readonly pool: Pool
  /** Numbers the calls through `self`. */
  readonly sequence: CallSequence
  readonly createStub: Receiver['createStub']
}

/** Runs the function of a task, and stores its outcome. */
export class FunctionWorker extends TaskWorker {
  output: TaskOutput | undefined
  private readonly shared: FunctionServices
  private execution: TaskRun | undefined

  /** `place` was taken together with the claim of the turn that has started the task. */
  constructor(
    context: WorkerContext,
    assignment: Assignment,
    shared: FunctionServices,
    place?: Place,
  ) {
    super(context, assignment)
    this.shared = shared
    if (place !== undefined) this.places.push(place)
  }

  override dismiss(work?: Work): void {
    super.dismiss()
    this.execution?.abort(this.reasonFor(work))
  }

  protected async attempt(): Promise<void> {
    const body = this.findFunction()
    if (body === undefined) return this.backOff()
    if (this.places.length === 0) await this.occupy(this.shared.pool.request(this.item.startedAt))
    await this.claim(({ attempt }) => ({ attempt: attempt + 1, retryAt: undefined }))
    this.throwIfDismissed()
    const outcome = this.execute(body)
    // Only a dismissal ends the loop.
    this.verifyPeriodically().catch(() => {})
    return this.store(await outcome)
  }

  /** During a rolling deploy, this member's class may not declare the task yet. */
  private findFunction(): TaskFunction | undefined {
    try {
      return functionOf(this.host, this.key, this.name)
    } catch (error) {
      const delayMs = backgroundDelayMs(this.failures + 1)
      return void this.report(
        this.retryError(`cannot start: ${errorMessage(error)}`, delayMs, error),
        delayMs,
      )
    }
  }

  private reasonFor(work: Work | undefined): GyreError {
    const task = tasksNamed(work?.tasks, this.name).find(({ id }) => id === this.item.id)
    const status = task ? task.outcome?.status : work && 'removed'
    if (status) return new GyreError('ABORTED', `${this.title} has ended (${status})`)
    const cause = task ? 'another member runs it' : 'the entity is moving to another member'
    return new GyreError('NOT_OWNER', `${this.title} was aborted, because ${cause}`)
  }

  private execute(body: TaskFunction): Promise<StoredOutcome> {
    const { host, shared, key, name, title } = this
    const { attempt, args } = this.item
    const output = (this.output = new TaskOutput(host.sockets, key))
    const place = this.places.pop() as Place
    this.recovered()
    host.counters.tasks++
    if (attempt > 1) host.counters.tasksRestarted++
    const run = (this.execution = new TaskRun(host, key, name, title))
    const { signal } = run
    void run.finished.then(place.release)
    const self = shared.createStub(key, (_, method, values) => {
      return inCallersContext(outsideTurn(() => this.callSelf(signal, method, values)))
    })
    const broadcast = (data: string | Uint8Array): void => {
      if (run.isActive) output.broadcast(data)
    }
    const { env, codec } = host.definition
    const context = { self, key, env, signal, attempt, broadcast }
    return run.start(() => body(context, ...args.map((text) => codec.decode(text))))
  }

  /** Retries as an ordinary call does. The turn starts only if the record still has this claim. */
  private async callSelf(signal: AbortSignal, method: string, values: unknown[]): Promise<unknown> {
    const { host, key } = this
    const { codec, timeoutMs } = host.definition
    const args = codec.encodeArguments(values, method)
    const turn = { isCurrent: (work: Work) => this.findIn(work) !== undefined }
    const endsAt = host.now() + timeoutMs
    const ticket = this.shared.sequence.take(key)
    const retries = new OwnerRetryPolicy()
    let [runs, reason] = [0, '']
    try {
      for (let leftMs = timeoutMs; leftMs > 0; leftMs = endsAt - host.now()) {
        signal.throwIfAborted()
        const flags = runs > 0 ? FLAG.repeated : 0
        const { caller, seq, floor, rootFloor } = ticket
        const call = { method, args, flags, leftMs, caller, seq, floor, rootFloor }
        const outcome = await host.request(
          key,
          { kind: 'self', turn },
          { ...call, finished: ticket.summarise() },
        )
        if (typeof outcome === 'string') return codec.decode(outcome)
        signal.throwIfAborted()
        if (!isRetry(outcome)) throw errorOf(outcome)
        reason = outcome.retry
        const delayMs = outcome.mayHaveRun ? rerunDelayMs(++runs) : retries.nextDelayMs(false)
        await this.sleep(Math.min(delayMs, endsAt - host.now())).catch(() => {})
      }
    } finally {
      ticket.finish()
    }
    const problem = `${this.entity}.${method}() timed out (timeoutMs is ${timeoutMs})`
    throw new GyreError('DEADLINE', `${problem}, and may or may not have taken effect: ${reason}`)
  }

  /** The commits also reveal whether another owner has stopped a task that never calls `self`. */
  private async verifyPeriodically(): Promise<never> {
    for (;;) {
      await this.sleep(STABLE_MS)
      await this.edit((work) =>
        this.item.crashes ? this.change(work, { crashes: undefined }) : undefined,
      )
    }
  }

  private store(first: StoredOutcome): Promise<void> {
    let outcome = first
    const rejected = (error: Failure): void => void (outcome = { status: 'failed', error })
    this.throwIfDismissed()
    if (first.status === 'failed') this.reportFailure(first.error)
    return this.edit((work) => {
      const isNext = tasksNamed(work.tasks, this.name).length === 1
      return this.replace(work, (task) =>
        withOutcome(task, outcome, isNext ? this.newRun() : undefined),
      )
    }, rejected)
  }

  private reportFailure(failure: Failure): void {
    const { host } = this
    const problem = `${this.title} failed: ${failure.message}`
    host.counters.tasksFailed++
    host.failures.add(this.key, 'call', problem)
    const error = new GyreError('HANDLER_FAILED', problem, { cause: errorOf(failure) })
    host.reporter.retrying('failed task', error)
  }
}
