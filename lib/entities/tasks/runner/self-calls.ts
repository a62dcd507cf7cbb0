import { GyreError } from '../../../base/error.js'
import type { PeerClock } from '../../../index.js'
import { FLAG, type Outcome, entityName, isRetry } from '../../calls/call.js'
import type { CallSequence, Ticket } from '../../calls/call-sequence.js'
import { type Failure, errorOf } from '../../calls/failure.js'
import { retryUntil } from '../../calls/retry-loop.js'
import { RECEIPT_EXPIRED } from '../../records/receipts.js'
import type { WorkerContext } from '../../work/worker.js'
import type { SelfCall } from '../protocol/run-messages.js'
import type { FunctionGuard } from './function-guard.js'

/** The most unfinished calls of one run. */
const MAX_CALLS = 100_000
/** The most ordered calls that are in flight together, and the most characters in their arguments. */
const [MAX_BATCH, MAX_BATCH_LENGTH] = [256, 1_000_000]
const ABORTED: Outcome = { retry: 'the run has been aborted' }

/** Passes an attempt to the entity's owner. The promise never rejects. */
export type SendCall = (call: SelfCall) => Promise<Outcome>

interface OpenCall extends Pick<SelfCall, 'method' | 'args' | 'broadcasts' | 'trace'> {
  readonly ticket: Ticket
  readonly overdueAt: number
  /** Receives a `Retry` only if the run has been aborted. */
  readonly resolve: (outcome: Outcome) => void
  flags: number
  startedAt: number
}

interface SelfCallsDeps {
  readonly context: WorkerContext
  readonly clock: PeerClock
  readonly key: string
  readonly run: FunctionGuard
  readonly sequence: CallSequence
  readonly send: SendCall
  /** Whether the calls keep their order even if some of them are retried. */
  readonly isOrdered: boolean
  readonly broadcasts: () => number
}

/**
 * Makes the calls of one run to its own entity. A call is retried for as long as the run lasts, so that
 * a failure of the store or the owner merely delays a task. Only the method has a deadline.
 *
 * Ordered calls travel in batches, as messages do. Only the first call of a batch is retried, and each
 * further call runs only if its predecessor has a receipt.
 */
export class SelfCalls {
  private readonly deps: SelfCallsDeps
  private readonly open = new Set<Promise<unknown>>()
  private readonly queue: OpenCall[] = []

  constructor(deps: SelfCallsDeps) {
    this.deps = deps
  }

  async call(method: string, values: unknown[], trace?: string): Promise<unknown> {
    const { context, key, sequence } = this.deps
    const { codec, name } = context.host.definition
    const args = codec.encodeArguments(values, method)
    if (this.open.size >= MAX_CALLS) {
      const problem = `${entityName(name, key)}.${method}() was not sent, because the task has ${MAX_CALLS} unfinished calls`
      throw new GyreError('BUSY', `${problem}; await some of them first`)
    }
    const ticket = sequence.take(key)
    const result = this.submit(method, args, ticket, trace)
    this.open.add(result)
    try {
      return codec.decode(await result)
    } finally {
      ticket.finish()
      this.open.delete(result)
    }
  }

  /** Waits for the open calls, and then for Node.js to report the rejections that nothing handles. */
  async finish(): Promise<void> {
    const results = await Promise.allSettled(this.open)
    if (results.every(({ status }) => status === 'fulfilled')) return
    await new Promise<void>((resolve) => void this.deps.context.after(1, resolve))
  }

  private async submit(
    method: string,
    args: string[],
    ticket: Ticket,
    trace: string | undefined,
  ): Promise<string> {
    const { context, clock, run, isOrdered, broadcasts } = this.deps
    run.signal.throwIfAborted()
    const outcome = await new Promise<Outcome>((resolve) => {
      const overdueAt = clock.now() + context.host.definition.timeoutMs
      const times = { overdueAt, startedAt: clock.wallMs() }
      const call = {
        method,
        args,
        trace,
        ticket,
        resolve,
        flags: 0,
        broadcasts: broadcasts(),
        ...times,
      }
      if (!isOrdered) void this.repeat(call)
      else if (this.queue.push(call) === 1) void this.sendInOrder()
    })
    if (typeof outcome === 'string') return outcome
    const failure = outcome as Failure
    // It is unknown whether the call has taken effect, so the task starts again as after a crash.
    if (failure.message === RECEIPT_EXPIRED.message) run.abort(() => errorOf(failure) as GyreError)
    run.signal.throwIfAborted()
    throw errorOf(failure)
  }

  private async sendInOrder(): Promise<void> {
    const { queue, deps } = this
    while (queue.length > 0 && !deps.run.isAborted) {
      const batch = this.nextBatch()
      // The flag makes even a call without effects leave a receipt.
      for (const call of batch.slice(0, -1)) call.flags |= FLAG.repeated
      const outcomes = await Promise.all(
        batch.map((call, at) => (at === 0 ? this.repeat(call) : this.attempt(call, batch[at - 1]))),
      )
      queue.splice(0, batch.length, ...batch.filter((_, at) => isRetry(outcomes[at])))
    }
    for (const call of queue.splice(0)) call.resolve(ABORTED)
  }

  private nextBatch(): OpenCall[] {
    let length = 0
    return this.queue.slice(0, MAX_BATCH).filter(({ args }, at) => {
      for (const text of args) length += text.length
      return at === 0 || length <= MAX_BATCH_LENGTH
    })
  }

  private async repeat(call: OpenCall): Promise<Outcome> {
    const { clock, run } = this.deps
    const attempt = (): Promise<Outcome> => this.attempt(call)
    try {
      return await retryUntil({ clock, endsAt: Infinity, signal: run.signal, attempt })
    } catch {
      call.resolve(ABORTED)
      return ABORTED
    }
  }

  private async attempt(call: OpenCall, predecessor?: OpenCall): Promise<Outcome> {
    const { clock, send } = this.deps
    const { method, args, flags, startedAt, broadcasts, ticket, trace } = call
    const { caller, seq, floor, rootFloor } = ticket
    const isOverdue = predecessor === undefined && clock.now() >= call.overdueAt
    const after = predecessor && ([caller, predecessor.ticket.seq] as const)
    const outcome = await send({
      caller,
      seq,
      floor,
      rootFloor,
      startedAt,
      finished: ticket.summarise(),
      method,
      args,
      flags,
      after,
      broadcasts,
      isOverdue,
      trace,
    })
    if (!isRetry(outcome)) {
      call.resolve(outcome)
      return outcome
    }
    if (outcome.mayHaveRun) call.flags = FLAG.repeated | FLAG.inDoubt
    call.startedAt = outcome.startedAt ?? startedAt
    return outcome
  }
}
