/** Clocks of the system, in milliseconds. */
interface SystemClocks {
  /** Since the process started; on Linux it stands still while the machine is suspended, or its VM paused. */
  monotonic(): number
  wall(): number
  /** Since the machine started: it goes on during a suspension, and nobody sets it. */
  uptime(): number
}

/**
 * A clock that goes on while the machine is suspended: an owner's right must have ended when a laptop's lid
 * opens again. A wall clock that was set is no suspension, so the time since the start of the machine
 * decides.
 */
export class SteadyClock {
  private readonly clocks: SystemClocks
  private readonly startedMs: number
  private readonly resolutionMs: number
  /** How long the machine has been suspended, but for times too short to be seen. */
  suspendedMs = 0
  /** The wall clock minus the monotonic one, when that was last looked into. */
  private wallOffsetMs: number

  /** `leastMs`: the shortest suspension that the time since the start of the machine can show. */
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
    // Half of it may have been lost to a wall clock that was set back a little.
    if (Math.abs(wallOffsetMs - this.wallOffsetMs) > this.resolutionMs / 2) {
      const suspendedMs = clocks.uptime() - clocks.monotonic() - this.startedMs
      if (suspendedMs - this.suspendedMs > this.resolutionMs) this.suspendedMs = suspendedMs
      this.wallOffsetMs = wallOffsetMs
    }
    return Math.floor(monotonic + this.suspendedMs)
  }
}
