import { SteadyClock } from '../../lib/base/steady-clock.js'

/**
 * A machine's own clock: it may run fast or slow against virtual time, stand still, and its wall clock may be
 * stepped. Local time is monotonic and starts level with virtual time.
 *
 *     local = base + (time − since) · rate
 */
export class MachineClock {
  private rate = 1
  private since = 0
  private base = 0
  /** All clocks of the machine stand still before this virtual time. */
  private thawsAt = 0
  /** How long the machine was suspended, in microseconds of local time. */
  private suspendedUs = 0
  private time = 0
  private wakesAt = 0
  /** The clock of a process: what gyre makes of those that its system has. */
  private readonly steady: SteadyClock
  /** The seconds by which the wall clock was stepped. They do not change `ms`. */
  wallOffsetSeconds = 0
  /** How often the monotonic clock has stood still. */
  stops = 0

  constructor() {
    const uptime = (): number => this.localUs(this.time) / 1_000
    const wall = (): number => uptime() + 1_000 * this.wallOffsetSeconds
    const monotonic = (): number => this.monotonicMs(this.time)
    this.steady = new SteadyClock({ clocks: { monotonic, wall, uptime } }, { resolutionMs: 100 })
  }

  /** Whole milliseconds of local time, at a virtual time in microseconds. */
  ms(time: number): number {
    this.time = time
    return this.steady.now()
  }

  /** Milliseconds of the system's monotonic clock, by which timers fire: it stands still while suspended. */
  monotonicMs(time: number): number {
    return (this.localUs(time) - this.suspendedUs) / 1_000
  }

  /**
   * Makes the callback of a timer for `ms`: where the monotonic clock has stood still meanwhile, it calls
   * `again` with the time that is left.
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
      // Less than a microsecond is an error of rounding.
      if (leftMs > 0.001) again(leftMs)
      else callback()
    }
  }

  /** The virtual time in microseconds at which local time reaches `ms` milliseconds. */
  timeOf(ms: number): number {
    // The process has not seen the shortest suspensions: its clock is late by them.
    const unseenUs = Math.max(0, this.suspendedUs - 1_000 * this.steady.suspendedMs)
    return Math.ceil(this.since + (ms * 1_000 + unseenUs - this.base) / this.rate)
  }

  /** From this virtual time on the clock runs fast by `ppm` millionths; slow if negative. */
  drift(time: number, ppm: number): void {
    this.base = this.localUs(time)
    this.since = Math.max(this.thawsAt, time)
    this.rate = 1 + ppm / 1e6
  }

  /** The machine is suspended from this virtual time on: its monotonic clock does not count `us`. */
  suspend(time: number, us: number): void {
    this.suspendedUs += this.sleep(time, us).us * this.rate
  }

  /** All clocks of the machine stand still from this virtual time on, for `us`. */
  freeze(time: number, us: number): void {
    const sleep = this.sleep(time, us)
    this.base = this.localUs(sleep.from)
    this.since = this.thawsAt = sleep.from + sleep.us
  }

  /** Returns the part of a sleep that is new: the machine may sleep already. */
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
