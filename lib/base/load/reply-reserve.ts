const MIN_RESERVE_MS = 200

/**
 * Decides whether a call that waits in a queue leaves enough time for its handler and its reply. The
 * reserve is small at first, so that a burst can use nearly its whole timeout. In a lasting overload, every
 * call would start at that last moment, many would expire, and the queue would outlast the overload by a
 * whole timeout. A late call therefore limits the wait of other calls to a share of their timeouts.
 */
export class ReplyReserve {
  private readonly waitShare: number
  private raisedMs = 0
  private raisedUntil = -Infinity

  constructor(waitShare: number = 1 / 2) {
    this.waitShare = waitShare
  }

  /** Returns whether a call for which `leftMs` of its timeout would remain should be refused. */
  isLate(now: number, leftMs: number, timeoutMs: number): boolean {
    const raisedMs = Math.min(this.raisedMsAt(now), (1 - this.waitShare) * timeoutMs)
    if (leftMs >= Math.max(raisedMs, Math.min(MIN_RESERVE_MS, timeoutMs / 2))) return false
    this.raise(now, timeoutMs)
    return true
  }

  /** Records a late call. */
  raise(now: number, timeoutMs: number): void {
    const [raisedMs, waitMs] = [this.raisedMsAt(now), this.waitShare * timeoutMs]
    // A call with a much shorter timeout is no evidence that calls with more patience are still in danger.
    if (2 * timeoutMs < raisedMs) return
    this.raisedMs = Math.max(raisedMs, timeoutMs - waitMs)
    // If the limit outlasted the wait that it allows, the refusals of one burst would cause those of the next.
    this.raisedUntil = now + waitMs
  }

  private raisedMsAt(now: number): number {
    return now > this.raisedUntil ? 0 : this.raisedMs
  }
}
