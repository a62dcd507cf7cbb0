import type { Clock } from './deadline-timer.js'

const intervalsByClock = new WeakMap<Clock, Map<number, SharedInterval>>()

/**
 * Calls `callback` at each multiple of `periodMs`, until the returned function is called. All callbacks
 * with the same clock and period share one timer, because the periodic work of an idle entity type
 * costs less than a timer of its own would.
 */
export function setSharedInterval(
  clock: Clock,
  periodMs: number,
  callback: () => void,
): () => void {
  const intervals = intervalsByClock.getOrInsertComputed(clock, () => new Map())
  const interval = intervals.getOrInsertComputed(
    periodMs,
    () => new SharedInterval(clock, periodMs),
  )
  interval.callbacks.add(callback)
  return () => {
    if (!interval.callbacks.delete(callback) || interval.callbacks.size > 0) return
    interval.cancel()
    intervals.delete(periodMs)
  }
}

class SharedInterval {
  readonly callbacks = new Set<() => void>()
  cancel!: () => void
  private readonly clock: Clock
  private readonly periodMs: number
  private dueAt = -Infinity

  constructor(clock: Clock, periodMs: number) {
    this.clock = clock
    this.periodMs = periodMs
    this.schedule()
  }

  private schedule(): void {
    const { clock, periodMs } = this
    const now = clock.now()
    // A timer can fire a millisecond early, which must not cause a second call.
    this.dueAt = periodMs * (Math.floor(Math.max(now, this.dueAt) / periodMs) + 1)
    this.cancel = clock.after(this.dueAt - now, () => {
      this.schedule()
      this.callbacks.forEach((callback) => callback())
    })
  }
}
