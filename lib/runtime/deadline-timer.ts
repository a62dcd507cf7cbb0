import type { IntegerMap } from '../base/integer-map.js'
import type { Runtime } from './runtime.js'

/** An operation that must finish by a deadline. */
export interface HasDeadline {
  /** The deadline in milliseconds, by the runtime's clock. */
  readonly endsAt: number
}

/**
 * Enforces the deadlines of many in-flight operations with a single timer. Creating one timer per operation
 * would cost more than most of the operations themselves.
 */
export class DeadlineTimer<T extends HasDeadline> {
  private readonly runtime: Runtime
  private readonly inFlight: IntegerMap<T>
  private readonly onExpired: (id: number, operation: T) => void
  /** The time at which the timer fires, or Infinity if no timer is set. */
  private timerDueAt = Infinity
  private cancelTimer = (): void => {}

  /** `onExpired` is called for each operation that misses its deadline, and must remove it from `inFlight`. */
  constructor(
    runtime: Runtime,
    inFlight: IntegerMap<T>,
    onExpired: (id: number, operation: T) => void,
  ) {
    this.runtime = runtime
    this.inFlight = inFlight
    this.onExpired = onExpired
  }

  /** Ensures that the timer fires no later than `endsAt`. Call this whenever an operation starts. */
  watch(endsAt: number): void {
    if (endsAt >= this.timerDueAt) return
    this.cancelTimer()
    this.timerDueAt = endsAt
    this.cancelTimer = this.runtime.after(Math.max(1, endsAt - this.runtime.now()), this.expire)
  }

  stop(): void {
    this.cancelTimer()
    this.timerDueAt = Infinity
  }

  private readonly expire = (): void => {
    this.timerDueAt = Infinity
    const now = this.runtime.now()
    let next = Infinity
    for (const id of this.inFlight.keys()) {
      const operation = this.inFlight.get(id)
      if (operation === undefined) continue
      if (operation.endsAt <= now) this.onExpired(id, operation)
      else next = Math.min(next, operation.endsAt)
    }
    if (next < Infinity) this.watch(next)
  }
}
