/** An operation that must finish by a deadline. */
export interface HasDeadline {
  /** The deadline in milliseconds, by the timer's clock. */
  readonly endsAt: number
}

export interface Clock {
  now(): number
  /** A clock that delays the callback can pass the time at which the deadlines are judged. */
  after(ms: number, callback: (judgedAt?: number) => void): () => void
}

/** The operations in flight. `keys` returns a copy, because operations finish during a scan. */
interface InFlight<Key, T> {
  keys(): Key[]
  get(key: Key): T | undefined
}

/**
 * Enforces the deadlines of many in-flight operations with a single timer. Creating one timer per operation
 * would cost more than most of the operations themselves.
 */
export class DeadlineTimer<Key, T extends HasDeadline> {
  private readonly clock: Clock
  private readonly inFlight: InFlight<Key, T>
  private readonly onExpired: (key: Key, operation: T) => void
  private readonly minDelayMs: number
  /** The time at which the timer fires, or Infinity if no timer is set. */
  private timerDueAt = Infinity
  private cancelTimer = (): void => {}

  /** `onExpired` is called for each operation that misses its deadline, and must remove it from `inFlight`. */
  constructor(
    clock: Clock,
    inFlight: InFlight<Key, T>,
    onExpired: (key: Key, operation: T) => void,
    minDelayMs: number = 1,
  ) {
    this.clock = clock
    this.inFlight = inFlight
    this.onExpired = onExpired
    this.minDelayMs = minDelayMs
  }

  /** Ensures that the timer fires no later than `endsAt`. Call this whenever an operation starts. */
  watch(endsAt: number): void {
    if (endsAt >= this.timerDueAt) return
    this.cancelTimer()
    this.timerDueAt = endsAt
    const delayMs = Math.max(this.minDelayMs, endsAt - this.clock.now())
    this.cancelTimer = this.clock.after(delayMs, this.expire)
  }

  /** Cancels the timer, and ignores all further calls of `watch`. */
  stop(): void {
    this.cancelTimer()
    this.timerDueAt = -Infinity
  }

  private readonly expire = (now: number = this.clock.now()): void => {
    this.timerDueAt = Infinity
    let next = Infinity
    for (const key of this.inFlight.keys()) {
      const operation = this.inFlight.get(key)
      if (operation === undefined) continue
      if (operation.endsAt <= now) this.onExpired(key, operation)
      else next = Math.min(next, operation.endsAt)
    }
    this.watch(next)
  }
}
