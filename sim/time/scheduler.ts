/**
 * A queue of entries by time. Times are whole microseconds of virtual time, at most 2⁴⁸ (8.9 years). Of
 * entries for the same time, the one scheduled first comes first. Each entry carries a kind and one
 * number for its owner.
 */
export interface Scheduler {
  /** Entries that wait. */
  readonly length: number
  /** The entry taken out last. */
  readonly time: number
  readonly kind: number
  readonly value: number
  /**
   * Adds an entry. `kind` is 0…3, `value` below 2²⁹. `time` is no earlier than the last entry taken out,
   * nor than any `limit` so far.
   */
  push(time: number, kind: number, value: number): void
  /** Takes out the next entry that is due by `limit`; false if there is none. */
  next(limit: number): boolean
  /**
   * Writes the next entries to `out`, as value * 4 + kind, without taking them out: those that are quick
   * to find, at most as many as `out` has room for. Returns how many.
   */
  peek(out: Int32Array): number
}
