import { AsyncResource } from 'node:async_hooks'
import { invariant } from '../../../base/invariant.js'
import type { Abortable } from '../../../runtime/index.js'
import { abortedError } from '../../messages/message.js'
import type { RingDeps } from './ring-deps.js'

/**
 * Tries to start a piece of work. Returns a promise for the outcome if the work was started or
 * rejected, and undefined if the work must keep waiting.
 */
type Attempt<T> = () => Promise<T> | undefined

/** The interval at which the time in a hold is reported. It is far below every default timeout. */
const REPORT_MS = 500
/** A shorter time is not worth a message to the caller. */
const MIN_REPORT_MS = 100

type SlotWaitQueuesDeps = Pick<RingDeps, 'leaveMs' | 'runtime'>

/**
 * Queues work while its slot is blocked by a handoff. The work for each slot starts in arrival
 * order.
 */
export class SlotWaitQueues {
  private readonly queues = new Map<number, Set<() => void>>()
  private isFlushing = false
  private readonly deps: SlotWaitQueuesDeps

  constructor(deps: SlotWaitQueuesDeps) {
    this.deps = deps
  }

  get isEmpty(): boolean {
    return this.queues.size === 0
  }

  /** Returns how many runs wait for a slot. */
  lengthOf(slot: number): number {
    return this.queues.size === 0 ? 0 : (this.queues.get(slot)?.size ?? 0)
  }

  /**
   * Queues work until a call of `flush` starts or rejects it, or until the caller aborts. `held` receives
   * the time that the work has waited.
   */
  add<T>(
    slot: number,
    attempt: Attempt<T>,
    caller: Abortable | undefined,
    held: (ms: number) => void,
  ): Promise<T> {
    const signal = caller?.signal
    return new Promise((resolve, reject) => {
      const queue = this.queues.get(slot) ?? new Set()
      const stopReporting = caller && this.reportWait(caller, held)
      const leave = (): void => {
        stopReporting?.()
        DEV: invariant(
          this.queues.get(slot) === queue && queue.has(retry),
          'waiting work to leave its queue once',
        )
        queue.delete(retry)
        if (queue.size === 0) this.queues.delete(slot)
        signal?.removeEventListener('abort', giveUp)
      }
      const giveUp = (): void => {
        leave()
        reject(abortedError(`slot ${slot}`, signal))
      }
      // Preserve the async context for the retry, because whether a run may start depends on the
      // runs that it is nested in.
      const retry = AsyncResource.bind(() => {
        // Once the work has started, only its outcome may settle the promise.
        signal?.removeEventListener('abort', giveUp)
        const outcome = attempt()
        if (outcome === undefined) return signal?.addEventListener('abort', giveUp)
        leave()
        resolve(outcome)
      })
      this.queues.set(slot, queue.add(retry))
      if (signal?.aborted) giveUp()
      else signal?.addEventListener('abort', giveUp)
    })
  }

  /**
   * Reports a wait in instalments until the returned function is called. The reports end after `leaveMs`,
   * so that a handoff that is stuck cannot keep its callers waiting forever.
   */
  private reportWait({ signal }: Abortable, held: (ms: number) => void): () => void {
    const { leaveMs, runtime } = this.deps
    let reportedAt = runtime.now()
    const endsAt = reportedAt + leaveMs()
    const report = (): void => {
      const ms = Math.min(endsAt, runtime.now()) - reportedAt
      reportedAt += ms
      if (ms >= MIN_REPORT_MS && !signal.aborted) held(ms)
    }
    const tick = (): void => {
      if (runtime.now() < endsAt) stopTimer = runtime.after(REPORT_MS, tick)
      report()
    }
    let stopTimer = runtime.after(REPORT_MS, tick)
    return () => {
      stopTimer()
      report()
    }
  }

  /** Makes another attempt for each run that waits for a slot, oldest first. */
  flush(slot: number): void {
    const queue = this.queues.get(slot)
    // Work that starts here may start more work. The `isFlushing` flag keeps that work from
    // flushing the rest of the queue recursively.
    if (queue === undefined || this.isFlushing) return
    this.isFlushing = true
    for (const retry of queue) retry()
    this.isFlushing = false
  }
}
