import { invariant } from '../../../base/invariant.js'

/** Limits how many tasks run concurrently. Further tasks wait in the order of their arrival. */
export class Semaphore {
  private permits: number
  private free: number
  private readonly queue: (() => void)[] = []

  constructor(permits: number) {
    this.permits = permits
    this.free = permits
  }

  /** Waits for a permit. Call the returned function exactly once to give the permit back. */
  async take(): Promise<() => void> {
    if (this.free > 0) this.free--
    else await new Promise<void>((resolve) => void this.queue.push(resolve))
    return () => {
      DEV: invariant(this.free < this.permits, 'each permit to be given back once')
      const next = this.queue.shift()
      if (next === undefined) this.free++
      else next()
    }
  }

  /** Removes the limit for good, so that all waiting tasks start. */
  removeLimit(): void {
    this.permits = Infinity
    this.free = Number.MAX_SAFE_INTEGER
    for (const start of this.queue.splice(0)) start()
  }

  /** Runs a task while holding a permit. */
  async run<T>(task: () => Promise<T> | T): Promise<T> {
    const giveBack = await this.take()
    try {
      return await task()
    } finally {
      giveBack()
    }
  }
}
