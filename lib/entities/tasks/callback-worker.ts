import { errorMessage } from '../../base/error.js'
import { FLAG, type Retry, isRetry } from '../calls/call.js'
import type { Ticket } from '../calls/call-sequence.js'
import { type Failure, errorOf } from '../calls/failure.js'
import { backgroundDelayMs, crashDelayMs } from '../calls/retry-delays.js'
import { type Entity, turnOf } from '../definition/entity.js'
import type { Identity, TaskCall } from '../turns/task-hooks.js'
import type { EntityRecord } from '../records/entity-record.js'
import { declarationOf } from './task-declarations.js'
import { TaskWorker } from './task-worker.js'
import { TurnTasks } from './turn-tasks.js'

/** The delay after a turn that could not start, for example because its entity is busy. */
const REFUSAL_DELAY_MS = 250
/** The number of attempts without an outcome that is reported. A failover causes fewer. */
const MIN_REPORTED_FAILURES = 3

/** Runs the callback of a task that has ended, until a turn has committed the task's removal. */
export class CallbackWorker extends TaskWorker {
  /** The ticket of the nested calls, if this member has numbered them. */
  private ticket: Ticket | undefined
  /** Whether the latest attempt has made a nested call. */
  private hasNested = false

  protected async work(): Promise<void> {
    try {
      for (;;) {
        await this.waitUntilDue()
        await this.claim(() => ({}))
        const { crashes = 0 } = this.task
        const outcome = await this.attempt()
        if (typeof outcome === 'string') return this.finishTicket()
        if (isRetry(outcome) && !outcome.mayHaveRun) await this.sleep(REFUSAL_DELAY_MS)
        else await this.postpone(outcome, crashes)
      }
    } finally {
      // The next owner may repeat the nested calls.
      if (this.ticket !== undefined) this.host.sequence.abandon(this.ticket)
    }
  }

  private async attempt(): Promise<string | Failure | Retry> {
    const { name, host } = this
    this.hasNested = false
    const task: TaskCall['task'] = {
      prepare: (record) => this.refuseIfStale(record),
      identify: (record, hasCrashed) => this.identify(record, hasCrashed),
      // The callback's own result is ignored, so it need not be a storable value.
      async body(this: Entity) {
        const outcome = turnOf(this).part(TurnTasks).takeOutcome(name)
        await declarationOf(this, name).onEnd.call(this, outcome as never)
      },
    }
    const ticket = this.shared.sequence.take(this.key)
    const leftMs = host.definition.timeoutMs
    const call = { method: `${name}.onEnd`, args: [], flags: FLAG.durable, leftMs, task }
    const outcome = await this.requestTurn(ticket, call)
    ticket.finish()
    return outcome
  }

  /** Stores an identity before the first nested call, so that a repeated turn finds the receipts. */
  private identify(record: EntityRecord, hasCrashed: boolean): Identity {
    let identity!: Identity
    if (hasCrashed) this.changeIn(record, (task) => ({ ...task, crashes: 1 }))
    this.hasNested = true
    this.changeIn(record, (task) => {
      if (task.caller === undefined) this.ticket ??= this.host.sequence.take('')
      const { caller, seq } = (task.caller === undefined ? this.ticket : task) as Ticket
      const flags = FLAG.durable | (task.crashes ? FLAG.crashed : 0)
      const rootFloor = this.ticket?.rootFloor ?? 0
      identity = { caller, seq, flags, rootFloor, finished: this.ticket?.summarise() }
      return task.caller === undefined ? { ...task, caller, seq } : task
    })
    return identity
  }

  /**
   * The retry finds the receipts of the nested calls, unless the callback has thrown after such a call.
   * The stored outcome of that call could otherwise make every retry throw.
   */
  private async postpone(outcome: Failure | Retry, earlierCrashes: number): Promise<void> {
    this.dismissed.throwIfAborted()
    const hasThrown = !isRetry(outcome)
    const failures = (this.task.failures ?? 0) + 1
    const crashes = !hasThrown && outcome.hasCrashed ? earlierCrashes + 1 : undefined
    const delayMs = crashes ? crashDelayMs(crashes) : backgroundDelayMs(failures)
    const retryAt = this.host.wallMs() + delayMs
    const cause = hasThrown ? errorOf(outcome) : outcome.retry
    if (hasThrown || crashes || failures >= MIN_REPORTED_FAILURES) {
      this.report(`the callback of ${this.title} failed: ${errorMessage(cause)}`, delayMs, cause)
    }
    const startsAfresh = hasThrown && this.hasNested
    const identity = startsAfresh ? { caller: undefined, seq: undefined } : {}
    await this.edit((task) => ({ ...task, ...identity, failures, crashes, retryAt }))
    if (startsAfresh) this.finishTicket()
  }

  private finishTicket(): void {
    this.ticket?.finish()
    this.ticket = undefined
  }
}
