import { AsyncResource } from 'node:async_hooks'
import { invariant } from '../../../base/invariant.js'
import type { Abortable } from '../../../runtime/index.js'
import { abortedError } from '../../messages/message.js'

/**
 * Tries to start a piece of work. Returns a promise for the outcome if the work was started or
 * rejected, and undefined if the work must keep waiting.
 */
type Attempt<T> = () => Promise<T> | undefined

/**
 * Queues work while its slot is blocked by a handoff. The work for each slot starts in arrival
 * order.
 */
export class SlotWaitQueues {
  private readonly queues = new Map<number, Set<() => void>>()
  private isFlushing = false

  /** Returns how many runs wait for a slot. */
  lengthOf(slot: number): number {
    return this.queues.size === 0 ? 0 : (this.queues.get(slot)?.size ?? 0)
  }

  /** Queues work until a call of `flush` starts or rejects it, or until the caller aborts. */
  add<T>(slot: number, attempt: Attempt<T>, caller: Abortable | undefined): Promise<T> {
    const signal = caller?.signal
    return new Promise((resolve, reject) => {
      const queue = this.queues.get(slot) ?? new Set()
      const leave = (): void => {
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
