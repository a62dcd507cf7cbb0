/**
 * Lets a handler reuse the buffer of its response. An async handler without an `await` returns a promise that
 * has already resolved, but gyre can read the response only in the next microtask. Until then, no other handler
 * of this member may start. Handlers that have to wait start in order, one microtask apart.
 */
export class HandlerStarter {
  private waiting = 0
  private last = Promise.resolve()

  /** Whether a handler may start immediately. */
  get isFree(): boolean {
    return this.waiting === 0
  }

  /** Call it after subscribing to the promise of a handler. */
  pause(): void {
    if (!this.isFree) return
    this.waiting++
    this.last = this.last.then(this.resume)
  }

  private readonly resume = (): void => void this.waiting--

  /** Calls `start` in the current async context, after the earlier starts. `start` must not throw. */
  defer(start: () => void): void {
    this.waiting++
    this.last = this.last.then(() => {
      this.resume()
      return start()
    })
  }

  /** Calls `start` as soon as possible. Returns a promise of its outcome if it has to wait. */
  run<T>(start: () => T): T | Promise<Awaited<T>> {
    if (this.isFree) return start()
    return new Promise((resolve) => this.defer(() => resolve(Promise.try(start))))
  }
}
