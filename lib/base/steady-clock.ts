/** The operating system's clocks. All of them return milliseconds. */
interface SystemClocks {
  /**
   * Returns the time since the process started. On Linux, this clock stops while the machine is
   * suspended or its VM is paused.
   */
  monotonic(): number
  wall(): number
  /**
   * Returns the time since boot. This clock keeps running while the machine is suspended, and
   * cannot be set.
   */
  uptime(): number
}

/**
 * A monotonic clock that keeps counting while the machine is suspended, so that an expired lease is
 * not mistaken for a valid one when a laptop or VM resumes. When the wall clock jumps, the system
 * uptime shows whether the machine was suspended or the clock was merely adjusted.
 */
export class SteadyClock {
  private readonly clocks: SystemClocks
  private readonly startedMs: number
  private readonly resolutionMs: number
  /**
   * Total time that the machine has spent suspended. Very short suspensions cannot be detected and
   * are not included.
   */
  suspendedMs = 0
  /**
   * The difference between the wall clock and the monotonic clock when the uptime was last checked.
   */
  private wallOffsetMs: number

  /** `resolutionMs` is the shortest suspension that can be detected from the system uptime. */
  constructor(clocks: SystemClocks, resolutionMs: number) {
    this.clocks = clocks
    this.resolutionMs = resolutionMs
    this.startedMs = clocks.uptime() - clocks.monotonic()
    this.wallOffsetMs = clocks.wall() - clocks.monotonic()
  }

  now(): number {
    const { clocks } = this
    const monotonic = clocks.monotonic()
    const wallOffsetMs = clocks.wall() - monotonic
    // Use half the resolution as the threshold, because a small backward adjustment of the wall
    // clock can hide part of a suspension.
    if (Math.abs(wallOffsetMs - this.wallOffsetMs) > this.resolutionMs / 2) {
      const suspendedMs = clocks.uptime() - clocks.monotonic() - this.startedMs
      if (suspendedMs - this.suspendedMs > this.resolutionMs) this.suspendedMs = suspendedMs
      this.wallOffsetMs = wallOffsetMs
    }
    return Math.floor(monotonic + this.suspendedMs)
  }
}
