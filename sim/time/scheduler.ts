/**
 * A priority queue of events, ordered by virtual time. Times are whole microseconds up to 2⁴⁸ (8.9
 * years). Events with the same time are returned in insertion order. Each event carries a kind and
 * one numeric value for the caller.
 */
export interface Scheduler {
  /** The number of pending events. */
  readonly length: number
  /**
   * The time of the event most recently removed by `next`. `kind` and `value` describe the same
   * event.
   */
  readonly time: number
  readonly kind: number
  readonly value: number
  /**
   * Adds an event. `kind` must be between 0 and 3, and `value` must be below 2²⁹. `time` must not
   * precede the last removed event or any `limit` passed to `next`.
   */
  push(time: number, kind: number, value: number): void
  /** Removes the next event that is due at or before `limit`. Returns false if there is none. */
  next(limit: number): boolean
}
