/** Limits how many tasks of one type run at once on this member. The others wait in order. */
export class TaskLimiter {
  running = 0
  private readonly limit: number
  private readonly queue = new Set<() => void>()

  constructor(limit: number) {
    this.limit = limit
  }

  get waiting(): number {
    return this.queue.size
  }

  get hasRoom(): boolean {
    return this.running < this.limit
  }

  /** Resolves once the caller has a place, which it must `free`. Rejects if the signal aborts first. */
  async take(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    if (this.hasRoom) return void this.running++
    await new Promise<void>((resolve, reject) => {
      this.queue.add(resolve)
      signal.addEventListener('abort', () => this.queue.delete(resolve) && reject(signal.reason))
    })
  }

  /** Passes a place on to the task that has waited longest. */
  free(): void {
    const [next] = this.queue
    if (this.queue.delete(next)) next()
    else this.running--
  }
}
