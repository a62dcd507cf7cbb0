const MIN_RESERVE_MS = 200
/** The interval at which the reserve doubles while calls keep being late. */
const STEP_MS = 250
/** The reserve returns to its minimum after this time without a late call. */
const CALM_MS = 2_000

/**
 * Decides whether a call that has waited in a queue still has enough time for its handler and its reply.
 * The reserve is small at first, so that a burst can use nearly its whole timeout. In a lasting overload,
 * every call would start at that last moment and many would expire, so the reserve then grows to half of
 * the timeout.
 */
export class ReplyReserve {
  private reserveMs = MIN_RESERVE_MS
  private lateAt = -Infinity

  /** Returns whether the call should be refused. */
  isLate(now: number, endsAt: number, timeoutMs: number): boolean {
    const [halfMs, calmMs] = [timeoutMs / 2, now - this.lateAt]
    if (calmMs >= CALM_MS) this.reserveMs = MIN_RESERVE_MS
    if (endsAt - now >= Math.min(this.reserveMs, halfMs)) return false
    // A call with a short timeout is no evidence that calls with more patience are in danger.
    if (calmMs < STEP_MS || halfMs < this.reserveMs) return true
    if (calmMs < CALM_MS) this.reserveMs = Math.min(2 * this.reserveMs, halfMs)
    this.lateAt = now
    return true
  }
}
