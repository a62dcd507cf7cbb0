import { performance } from 'node:perf_hooks'
import { setTimeout } from 'node:timers'
import { GyreError } from '../../base/error.js'

/** Upper bound on answers that wait for their turn. */
const MAX_WAITING = 64
/** Pause after each answer, as a multiple of the time that the answer took. */
const PAUSE_FACTOR = 3

/** Makes answers one after the other, so that they take at most a quarter of the process's time. */
export class CpuThrottle {
  private free: Promise<void> = Promise.resolve()
  private waiting = 0

  /** @throws GyreError `BUSY` if too many wait already */
  async run<T>(work: () => T): Promise<T> {
    if (this.waiting >= MAX_WAITING)
      throw new GyreError('BUSY', 'the admin server has too many pending requests; retry later')
    this.waiting++
    const before = this.free
    let next!: () => void
    this.free = new Promise((resolve) => (next = resolve))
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
