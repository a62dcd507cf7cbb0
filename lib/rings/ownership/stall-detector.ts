/**
 * Number of ticks that are scheduled within the stall limit. Scheduling several lets a busy event
 * loop miss a few ticks without being treated as stalled.
 */
const TICKS_PER_STALL_LIMIT = 4
/** A few blocks of this share of the stall limit can already prevent the renewal of a lease. */
const BLOCK_SHARE = 1 / 3

/**
 * Detects that the process was paused, by measuring the time between consecutive inputs to the
 * protocol (messages and timer ticks).
 */
export class StallDetector {
  /** The end of the latest block of the event loop, which may have been too short to be a stall. */
  blockedAt: number = -Infinity
  private readonly limitMs: number
  private lastInputAt: number

  constructor(limitMs: number, now: number) {
    this.lastInputAt = now
    this.limitMs = limitMs
  }

  /**
   * The time by which the next tick should run, so that an idle period is not mistaken for a stall.
   */
  get dueAt(): number {
    return this.lastInputAt + this.limitMs / TICKS_PER_STALL_LIMIT
  }

  /** The interval between inputs at which an idle process is not mistaken for a stalled one. */
  get intervalMs(): number {
    return Math.floor(this.limitMs / TICKS_PER_STALL_LIMIT)
  }

  /** Whether the time since the last input exceeds the stall limit. */
  isStalled(now: number): boolean {
    return now - this.lastInputAt > this.limitMs
  }

  /** Records an input. Returns true if the process had stalled before this input. */
  recordInput(now: number): boolean {
    const isStalled = this.isStalled(now)
    if (now - this.lastInputAt > BLOCK_SHARE * this.limitMs) this.blockedAt = now
    this.lastInputAt = now
    return isStalled
  }
}
