import { GyreError } from '../../base/error.js'
import type { ProtocolOptions, SwimNode } from '../../membership/core/index.js'
import type { Runtime } from '../../runtime/index.js'

/** How late a timer may fire and still be treated as on time. */
const ON_TIME_TOLERANCE_MS = 2
/** The interval at which the wall clock is read. */
const CLOCK_INTERVAL_MS = 10_000
/** A tick that is this late shows that the event loop has been blocked, or the process paused. */
const STALL_MS = 500

interface SwimEventLoopDeps {
  readonly node: SwimNode
  readonly runtime: Runtime
  readonly protocol: ProtocolOptions
  /** Called after each input, once the engine has reported all resulting changes. */
  readonly settled: () => void
  /** Called after each tick of the engine. */
  readonly ticked: (now: number) => void
  /**
   * Called when the engine or the `settled` callback has thrown an exception. The engine has
   * already been stopped by then.
   */
  readonly failed: (error: unknown) => void
}

/**
 * Runs the protocol engine, which has no clock of its own. Every input passes through this class,
 * and a single timer wakes the engine at the deadline that the last input returned.
 *
 * The engine must process received datagrams before it declares a member faulty. After a stall,
 * however, Node fires overdue timers before it reads datagrams, so a late tick is deferred until
 * after I/O. A tick that is on time runs immediately, which saves a turn of the event loop.
 */
export class SwimEventLoop {
  readonly node: SwimNode
  stopped = false
  private readonly deps: SwimEventLoopDeps
  private readonly startedAt: number
  private cancelTimer: () => void = () => {}
  /** The deadline of the scheduled tick, or Infinity if no tick is scheduled. */
  private armedAt = Infinity
  /** The time of the last input. Reading this field is cheaper than reading the clock. */
  latest = 0
  private clockAt = 0
  private delaysAt = 0
  /** The time of the latest tick that has followed a stall. */
  private stalledAt = -Infinity

  constructor(deps: SwimEventLoopDeps) {
    this.deps = deps
    this.node = deps.node
    this.startedAt = deps.runtime.now()
  }

  /** Returns the engine's time, in milliseconds since the engine was created. */
  now(): number {
    return (this.latest = Math.max(this.latest, this.deps.runtime.now() - this.startedAt))
  }

  /** Returns whether a stall has just ended. The sockets may then hold requests of any age. */
  isStalled(): boolean {
    const now = this.now()
    return (
      !this.stopped &&
      (now - this.armedAt >= STALL_MS || now - this.stalledAt <= ON_TIME_TOLERANCE_MS)
    )
  }

  /**
   * Passes one input to the engine by calling `run`, and sets the timer to the deadline that `run`
   * returns. A deadline of Infinity leaves the timer unchanged. If the engine throws unexpectedly,
   * it is stopped, because its state cannot be trusted.
   * @throws GyreError if the engine rejects the caller's input
   */
  input(run: (now: number) => number): void {
    if (this.stopped) return
    try {
      this.arm(run(this.now()))
    } catch (error) {
      if (error instanceof GyreError) throw error
      return this.fail(error)
    }
    try {
      this.deps.settled()
    } catch (error) {
      this.fail(error)
    }
  }

  stop(): void {
    this.stopped = true
    this.node.stop()
    this.cancelTimer()
  }

  private fail(error: unknown): void {
    this.stop()
    this.deps.failed(error)
  }

  /**
   * Sets the timer to the given deadline. The timer is reset even if the new deadline is later,
   * because resetting is cheaper than an unnecessary wake-up.
   */
  private arm(deadline: number): void {
    if (deadline === this.armedAt || deadline === Infinity || this.stopped) return
    this.cancelTimer()
    this.armedAt = deadline
    const waitMs = deadline - this.now()
    const soon = (): void => this.deps.runtime.soon(() => this.tick(deadline))
    const tick = (): void =>
      this.now() - deadline > ON_TIME_TOLERANCE_MS ? soon() : this.tick(deadline)
    if (waitMs > 0) this.cancelTimer = this.deps.runtime.after(waitMs, tick)
    else soon()
  }

  /** Runs the tick that was scheduled for `armedAt`, unless it has been rescheduled since. */
  private tick(armedAt: number): void {
    if (armedAt !== this.armedAt) return
    this.armedAt = Infinity
    if (this.latest - armedAt >= STALL_MS) this.stalledAt = this.latest
    // The clock has a resolution of one millisecond, so a timer can appear to fire a millisecond
    // early.
    this.latest = Math.max(this.latest, armedAt)
    this.input((now) => {
      if (now >= this.clockAt) this.readClock(now)
      if (now >= this.delaysAt) this.readDelays(now)
      const deadline = this.node.tick(now)
      this.deps.ticked(now)
      return deadline
    })
  }

  /**
   * Reads the wall clock again, because the system time may have been set or the machine may have
   * been suspended.
   */
  private readClock(now: number): void {
    this.clockAt = now + CLOCK_INTERVAL_MS
    const { runtime } = this.deps
    this.node.setClock(now, runtime.epochSeconds() + (runtime.wallMs() % 1_000) / 1_000)
  }

  /**
   * Reports the recent event loop delay to the engine, so that a slow process is more cautious
   * about suspecting its peers.
   */
  private readDelays(now: number): void {
    this.delaysAt = now + this.deps.protocol.periodMs
    const delayMs = this.deps.runtime.loopDelayMs?.() ?? 0
    if (delayMs > 0) this.node.delayed(now, delayMs)
  }
}
