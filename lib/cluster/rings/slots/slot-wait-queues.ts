import { AsyncResource } from 'node:async_hooks'
import type { Abortable } from '../../../runtime/index.js'
import { abortedError } from '../../messages/message.js'

/** Starts or rejects a piece of work and returns its outcome. Returns undefined if it must keep waiting. */
type Attempt<T> = () => Promise<T> | undefined

/** The work that waits for slots to open during handoffs. The work for one slot starts in arrival order. */
export class SlotWaitQueues {
  private readonly queues = new Map<number, Set<() => void>>()
  private isFlushing = false

  /** Returns how many runs wait for a slot. */
  lengthOf(slot: number): number {
    return this.queues.get(slot)?.size ?? 0
  }

  /** Queues work until an attempt succeeds in `flush`, or until the caller gives up. */
  add<T>(slot: number, attempt: Attempt<T>, caller: Abortable | undefined): Promise<T> {
    const signal = caller?.signal
    return new Promise((resolve, reject) => {
      const queue = this.queues.get(slot) ?? new Set()
      const leave = (): void => {
        queue.delete(retry)
        if (queue.size === 0) this.queues.delete(slot)
        signal?.removeEventListener('abort', giveUp)
      }
      const giveUp = (): void => {
        leave()
        reject(abortedError(`slot ${slot}`, signal))
      }
      // Whether a run may start depends on the runs that it is nested in, so it keeps its async context.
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
    // Work that starts here may start more work, which must not flush the rest of the queue recursively.
    if (queue === undefined || this.isFlushing) return
    this.isFlushing = true
    for (const retry of queue) retry()
    this.isFlushing = false
  }
}
