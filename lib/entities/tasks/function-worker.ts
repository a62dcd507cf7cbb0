import { GyreError, errorMessage } from '../../base/error.js'
import { OwnerRetryPolicy } from '../../base/owner-retry-policy.js'
import { FLAG, entityName, isRetry } from '../calls/call.js'
import { type Failure, errorOf } from '../calls/failure.js'
import { backgroundDelayMs, rerunDelayMs } from '../calls/retry-delays.js'
import { inCallersContext, outsideTurn } from '../turns/turn-context.js'
import type { EntityRecord } from '../records/entity-record.js'
import { type StoredOutcome, withOutcome } from '../records/stored-tasks.js'
import { type TaskFunction, functionOf } from './task-declarations.js'
import { TaskOutput } from '../sockets/task-output.js'
import { TaskRun } from './task-run.js'
import { TaskWorker } from './task-worker.js'

/** How long a function must run before its earlier crashes are forgotten. */
const STABLE_MS = 60_000

/** Runs one attempt of a task's function, and stores its outcome. */
export class FunctionWorker extends TaskWorker {
  readonly output: TaskOutput = new TaskOutput(this.host.sockets, this.key)
  private execution: TaskRun | undefined

  override dismiss(reason: GyreError): void {
    super.dismiss(reason)
    this.execution?.abort(reason)
  }

  protected async work(): Promise<void> {
    const { limiter } = this.shared
    await this.waitUntilDue()
    const body = await this.findFunction()
    await limiter.take(this.dismissed)
    let outcome: Promise<StoredOutcome>
    try {
      await this.claim(({ attempt }) => ({ attempt: attempt + 1, retryAt: undefined }))
      this.dismissed.throwIfAborted()
      outcome = this.execute(body)
    } finally {
      void Promise.resolve(this.execution?.finished).then(() => limiter.free())
    }
    // Only a dismissal ends the loop.
    this.verifyPeriodically().catch(() => {})
    return this.store(await outcome)
  }

  /** During a rolling deploy, this member's class may not declare the task yet. */
  private async findFunction(): Promise<TaskFunction> {
    let body: TaskFunction | undefined
    for (let failures = 1; body === undefined; failures++) {
      try {
        body = functionOf(this.host, this.key, this.name)
      } catch (error) {
        const delayMs = backgroundDelayMs(failures)
        this.report(`${this.title} cannot start: ${errorMessage(error)}`, delayMs, error)
        await this.sleep(delayMs)
      }
    }
    return body
  }

  private execute(body: TaskFunction): Promise<StoredOutcome> {
    const { host, shared, key, name, title, output } = this
    const { attempt, args } = this.task
    this.recovered()
    host.counters.tasks++
    if (attempt > 1) host.counters.tasksRestarted++
    const run = (this.execution = new TaskRun(host, key, name, title))
    const { signal } = run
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
    const { name, codec, timeoutMs } = host.definition
    const args = codec.encodeArguments(values, method)
    const task = { prepare: (record: EntityRecord) => this.refuseIfStale(record) }
    const endsAt = host.now() + timeoutMs
    const ticket = this.shared.sequence.take(key)
    const retries = new OwnerRetryPolicy()
    let [runs, reason] = [0, '']
    try {
      for (let leftMs = timeoutMs; leftMs > 0; leftMs = endsAt - host.now()) {
        signal.throwIfAborted()
        const flags = runs > 0 ? FLAG.repeated : 0
        const outcome = await this.requestTurn(ticket, { method, args, flags, leftMs, task })
        if (typeof outcome === 'string') return codec.decode(outcome)
        signal.throwIfAborted()
        if (!isRetry(outcome)) throw errorOf(outcome)
        reason = outcome.retry
        const delayMs = outcome.mayHaveRun ? rerunDelayMs(++runs) : retries.nextDelayMs(false)
        await this.sleep(Math.min(delayMs, endsAt - host.now()))
      }
    } finally {
      ticket.finish()
    }
    const problem = `${entityName(name, key)}.${method}() timed out (timeoutMs is ${timeoutMs})`
    throw new GyreError('DEADLINE', `${problem}, and may or may not have taken effect: ${reason}`)
  }

  /** The commits also reveal whether another owner has stopped a task that never calls `self`. */
  private async verifyPeriodically(): Promise<never> {
    for (;;) {
      await this.sleep(STABLE_MS)
      await this.edit((task) => (task.crashes ? { ...task, crashes: undefined } : task))
    }
  }

  private store(first: StoredOutcome): Promise<void> {
    let outcome = first
    const rejected = (error: Failure): void => void (outcome = { status: 'failed', error })
    this.dismissed.throwIfAborted()
    if (first.status === 'failed') this.reportFailure(first.error)
    return this.edit(
      (task) => withOutcome(task, outcome, this.shared.claimFor(this.key, true)),
      rejected,
    )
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
