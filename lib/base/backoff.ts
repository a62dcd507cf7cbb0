/**
 * Computes the delays for exponential backoff. The delay doubles after each retry, up to a maximum.
 * The caller does the waiting and adds any jitter, so this class works with both real and simulated
 * time.
 */
export class Backoff {
  private readonly initialMs: number
  private readonly maxMs: number
  private delayMs: number

  constructor(initialMs: number, maxMs: number) {
    this.initialMs = initialMs
    this.maxMs = maxMs
    this.delayMs = initialMs
  }

  /** Returns the current retry delay in milliseconds, and doubles the delay for the next call. */
  next(): number {
    const { delayMs } = this
    this.delayMs = Math.min(this.maxMs, 2 * delayMs)
    return delayMs
  }

  /** Restores the initial delay, typically after a success. */
  reset(): void {
    this.delayMs = this.initialMs
  }
}
