import { SteadyClock } from '../../lib/base/steady-clock.js'

/**
 * The clock of a simulated machine. It can drift relative to virtual time or stop, and its wall
 * clock can be set. Local time is monotonic and initially equals virtual time.
 *
 *     local = base + (time − since) · rate
 */
export class MachineClock {
  private rate = 1
  private since = 0
  private base = 0
  /** All clocks of the machine are frozen until this virtual time. */
  private thawsAt = 0
  /** The total time for which the machine has been suspended, in microseconds of local time. */
  private suspendedUs = 0
  private time = 0
  private wakesAt = 0
  /**
   * Derives the process's time from the machine's monotonic, wall and uptime clocks. Production
   * code uses the same class.
   */
  private readonly steady: SteadyClock
  /**
   * The total number of seconds by which the wall clock has been shifted. The offset does not
   * affect `ms()`.
   */
  wallOffsetSeconds = 0
  /** The number of times that the monotonic clock has been stopped. */
  stops = 0

  constructor() {
    const uptime = (): number => this.localUs(this.time) / 1_000
    const wall = (): number => uptime() + 1_000 * this.wallOffsetSeconds
    const monotonic = (): number => this.monotonicMs(this.time)
    this.steady = new SteadyClock({ monotonic, wall, uptime }, 100)
  }

  /** Converts a virtual time in microseconds to the process's local time in whole milliseconds. */
  ms(time: number): number {
    this.time = time
    return this.steady.now()
  }

  /**
   * Returns the operating system's monotonic time in milliseconds. Timers use this clock, which
   * stops while the machine is suspended.
   */
  monotonicMs(time: number): number {
    return (this.localUs(time) - this.suspendedUs) / 1_000
  }

  /**
   * Wraps the callback of a timer that is set for `ms`. If the monotonic clock has been stopped in
   * the meantime, the wrapper calls `again` with the remaining time instead of calling `callback`.
   */
  timer(
    world: { readonly time: number },
    ms: number,
    callback: () => void,
    again: (leftMs: number) => void,
  ): () => void {
    const { stops } = this
    const end = this.monotonicMs(world.time) + ms
    return () => {
      const leftMs = this.stops === stops ? 0 : end - this.monotonicMs(world.time)
      // A remainder of less than a microsecond is a rounding error.
      if (leftMs > 0.001) again(leftMs)
      else callback()
    }
  }

  /** Returns the virtual time, in microseconds, at which local time reaches `ms` milliseconds. */
  timeOf(ms: number): number {
    // The process cannot detect very short suspensions, so its clock lags by the total duration of
    // the undetected ones.
    const unseenUs = Math.max(0, this.suspendedUs - 1_000 * this.steady.suspendedMs)
    return Math.ceil(this.since + (ms * 1_000 + unseenUs - this.base) / this.rate)
  }

  /**
   * Makes the clock run fast by `ppm` parts per million from the virtual time `time`. A negative
   * value makes it run slow.
   */
  drift(time: number, ppm: number): void {
    this.base = this.localUs(time)
    this.since = Math.max(this.thawsAt, time)
    this.rate = 1 + ppm / 1e6
  }

  /**
   * Suspends the machine for `us` microseconds from the virtual time `time`. The monotonic clock
   * does not advance during that period.
   */
  suspend(time: number, us: number): void {
    this.suspendedUs += this.sleep(time, us).us * this.rate
  }

  /** Freezes all clocks of the machine for `us` microseconds from the virtual time `time`. */
  freeze(time: number, us: number): void {
    const sleep = this.sleep(time, us)
    this.base = this.localUs(sleep.from)
    this.since = this.thawsAt = sleep.from + sleep.us
  }

  /** Records a pause, and returns the part of it that does not overlap an earlier pause. */
  private sleep(time: number, us: number): { readonly from: number; readonly us: number } {
    const from = Math.max(time, this.wakesAt)
    this.wakesAt = Math.max(from, time + us)
    this.stops++
    return { from, us: this.wakesAt - from }
  }

  private localUs(time: number): number {
    return time < this.thawsAt ? this.base : this.base + (time - this.since) * this.rate
  }
}
