/** Measures one route or HTTP method on this member, so that a handoff can let quick requests pass its hold. */
export class Pace {
  /** The longest time that a request has taken. Undefined until one has finished. */
  longestMs: number | undefined
  /** The requests that have passed a hold and are still running, oldest first. */
  private readonly passed = new Set<{ readonly startedAt: number }>()

  record(durationMs: number): void {
    if (durationMs >= (this.longestMs ?? 0)) this.longestMs = durationMs
  }

  /** Unfinished requests count too, or requests that hang would keep passing, and their slot would never move. */
  estimateMs(now: number): number | undefined {
    const [oldest] = this.passed
    return oldest ? Math.max(this.longestMs ?? 0, now - oldest.startedAt) : this.longestMs
  }

  /** Counts a request that has passed a hold until its outcome has settled. */
  track<T>(startedAt: number, outcome: Promise<T>): Promise<T> {
    const request = { startedAt }
    this.passed.add(request)
    return outcome.finally(() => this.passed.delete(request))
  }
}
