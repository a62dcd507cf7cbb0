const MIN_RESERVE_MS = 200
/** The reserve returns to its minimum after this time without a late call. */
const CALM_MS = 2_000

/**
 * Decides whether a call that has waited in a queue still has enough time for its handler and its reply.
 * The reserve is small at first, so that a burst can use nearly its whole timeout. In a lasting overload,
 * every call would start at that last moment and many would expire, so a late call raises the reserve to
 * half of its timeout.
 */
export class ReplyReserve {
  private reserveMs = MIN_RESERVE_MS
  private lateAt = -Infinity

  /** Returns whether the call should be refused. */
  isLate(now: number, endsAt: number, timeoutMs: number): boolean {
    const halfMs = timeoutMs / 2
    if (now - this.lateAt >= CALM_MS) this.reserveMs = MIN_RESERVE_MS
    if (endsAt - now >= Math.min(this.reserveMs, halfMs)) return false
    // A call with a much shorter timeout is no evidence that calls with more patience are still in danger.
    if (timeoutMs < this.reserveMs) return true
    this.reserveMs = Math.max(this.reserveMs, halfMs)
    this.lateAt = now
    return true
  }
}
