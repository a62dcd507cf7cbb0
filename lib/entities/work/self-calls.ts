import { GyreError } from '../../base/error.js'
import { OwnerRetryPolicy } from '../../base/owner-retry-policy.js'
import { FLAG, entityName, isRetry } from '../calls/call.js'
import type { CallSequence, Ticket } from '../calls/call-sequence.js'
import { errorOf } from '../calls/failure.js'
import { rerunDelayMs } from '../calls/retry-delays.js'
import { RECEIPT_EXPIRED } from '../records/receipts.js'
import type { Turn } from '../turns/turn.js'
import type { TaskRun } from './task-run.js'
import type { WorkHost, WorkTurn } from './work-host.js'
import { isRefusal } from './worker.js'

/** The most unfinished calls of one run. */
const MAX_CALLS = 100_000

interface SelfCallsDeps {
  readonly host: WorkHost
  readonly key: string
  readonly run: TaskRun
  readonly sequence: CallSequence
  /** Lets a turn start only while the record has the claim of this run. */
  readonly turn: WorkTurn
  readonly sleep: (ms: number) => Promise<void>
  /** Reports why a call has been waiting for longer than `timeoutMs`, and then that the wait is over. */
  readonly report: (reason: string | undefined) => void
}

/**
 * Makes the calls of one run to its own entity. A call is retried for as long as the run lasts, so that
 * trouble with the store delays a task instead of failing it. Only the method itself has a deadline.
 */
export class SelfCalls {
  private readonly deps: SelfCallsDeps
  private readonly open = new Set<Promise<unknown>>()

  constructor(deps: SelfCallsDeps) {
    this.deps = deps
  }

  async call(method: string, values: unknown[]): Promise<unknown> {
    const { host, key, sequence } = this.deps
    const args = host.definition.codec.encodeArguments(values, method)
    if (this.open.size >= MAX_CALLS) {
      const problem = `${this.nameOf(method)} was not sent, because the task has ${MAX_CALLS} unfinished calls`
      throw new GyreError('BUSY', `${problem}; await some of them first`)
    }
    const ticket = sequence.take(key)
    const result = this.repeat(method, args, ticket)
    this.open.add(result)
    try {
      return host.definition.codec.decode(await result)
    } finally {
      ticket.finish()
      this.open.delete(result)
    }
  }

  /** Waits for the open calls, and then for Node.js to report the rejections that nothing handles. */
  async finish(): Promise<void> {
    const results = await Promise.allSettled(this.open)
    if (results.some(({ status }) => status === 'rejected')) await this.deps.sleep(1)
  }

  private async repeat(method: string, args: string[], ticket: Ticket): Promise<string> {
    const { host, key, run, sleep, report } = this.deps
    const { timeoutMs } = host.definition
    const overdueAt = host.now() + timeoutMs
    const retries = new OwnerRetryPolicy()
    let [startedAt, flags, failures, isReported] = [host.wallMs(), 0, 0, false]
    for (;;) {
      run.signal.throwIfAborted()
      const { caller, seq, floor, rootFloor } = ticket
      const identity = { caller, seq, floor, rootFloor, startedAt, finished: ticket.summarise() }
      const sentAt = host.now()
      let started: Turn | undefined
      const turn = { ...this.deps.turn, started: (one: Turn) => void (started = one) }
      const outcome = await host.request(
        key,
        { kind: 'self', turn },
        { ...identity, method, args, flags },
      )
      if (isReported && !isRetry(outcome)) report(undefined)
      if (typeof outcome === 'string') return outcome
      // Nobody can tell whether the call has taken effect, so the task starts again as after a crash.
      if (outcome === RECEIPT_EXPIRED) run.abort(errorOf(outcome) as GyreError)
      run.signal.throwIfAborted()
      if (!isRetry(outcome)) throw errorOf(outcome)
      // During an outage, a method can time out in a nested call or while it reads a log.
      const isOutage = host.wakes.hasFailedSince(sentAt)
      if (started?.hasTimedOut && !isOutage) {
        const problem = `${this.nameOf(method)} timed out (timeoutMs is ${timeoutMs})`
        throw new GyreError(
          'DEADLINE',
          `${problem}, and may or may not have taken effect: ${outcome.retry}`,
        )
      }
      const isOverdue = host.now() >= overdueAt
      isReported ||= isOverdue && !isOutage
      if (isReported) report(outcome.retry)
      if (outcome.mayHaveRun) flags = FLAG.repeated | FLAG.inDoubt
      startedAt = outcome.startedAt ?? startedAt
      await sleep(
        isRefusal(outcome) && !isOverdue ? retries.nextDelayMs(false) : rerunDelayMs(++failures),
      )
    }
  }

  private nameOf(method: string): string {
    return `${entityName(this.deps.host.definition.name, this.deps.key)}.${method}()`
  }
}
