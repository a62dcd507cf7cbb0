/**
 * Number of ticks that are scheduled within the stall limit. Scheduling several lets a busy event
 * loop miss a few ticks without being treated as stalled.
 */
const TICKS_PER_STALL_LIMIT = 4

/**
 * Detects that the process was paused, by measuring the time between consecutive inputs to the
 * protocol (messages and timer ticks).
 */
export class StallDetector {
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
    this.lastInputAt = now
    return isStalled
  }
}
