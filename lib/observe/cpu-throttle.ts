import { performance } from 'node:perf_hooks'
import { setTimeout } from 'node:timers'
import { GyreError } from '../base/error.js'

/** Maximum number of tasks that may wait in the queue. */
const MAX_WAITING = 64
/** Length of the pause after each task, as a multiple of the time that the task took. */
const PAUSE_FACTOR = 3

/**
 * Runs tasks one at a time with pauses in between, so that they use at most a quarter of the
 * process's time.
 */
export class CpuThrottle {
  private free: Promise<void> = Promise.resolve()
  private waiting = 0

  /** Queues a task and resolves with its result. @throws GyreError `BUSY` if the queue is full */
  async run<T>(work: () => T): Promise<T> {
    if (this.waiting >= MAX_WAITING)
      throw new GyreError('BUSY', 'the admin server has too many pending requests; retry later')
    this.waiting++
    const before = this.free
    const { promise, resolve: next } = Promise.withResolvers<void>()
    this.free = promise
    await before
    this.waiting--
    const startedAt = performance.now()
    try {
      return work()
    } finally {
      setTimeout(next, PAUSE_FACTOR * (performance.now() - startedAt))
    }
  }
}
