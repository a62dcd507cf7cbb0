import type { LocalMemberRecord } from '../membership/local-member-record.js'
import type { EngineOptions } from '../options/protocol-options.js'
import { TIMER, type Timers } from '../time/timers.js'
import { ALIVE } from '../view/status-word.js'
import type { FailureDetector } from './failure-detector.js'

/** A delay is treated as lag if it exceeds `probeTimeoutMs` divided by this number. */
const LAG_DIVISOR = 10
/**
 * After this many periods without lag, a bad health score is attributed to the network rather than
 * to this process.
 */
const RECOVERY_PERIODS = 20
/** The local health score at or below which the `degraded` flag is cleared. */
const HEALTHY = 1
/**
 * If the `degraded` flag is set again within this many periods of being cleared, it stays set for
 * at least this many periods. This keeps the flag from flapping. Every change is gossiped to all
 * members, so flapping would make an overload worse.
 */
const HOLD_PERIODS = 240
/** Number of periods for which a new member of a large cluster does not set the `degraded` flag. */
const START_UP_PERIODS = 60
/** A timestamp that is earlier than any time on the engine's clock. */
const NEVER = -(2 ** 30)

/**
 * Watches for late ticks and event loop delays, which show that this process is running slowly.
 * When that happens, the monitor raises the local health score, postpones declaring other members
 * faulty, and flags this member as `degraded`.
 */
export class LagMonitor {
  /** True while this member is flagged as `degraded`. */
  private degraded = false
  private lateAt = NEVER
  private excusedUntil = NEVER
  /**
   * When the `degraded` flag last changed. `isRecurring` is true if the flag was set again soon
   * after being cleared.
   */
  private changedAt = NEVER
  private isRecurring = false
  private readonly options: EngineOptions
  private readonly detector: FailureDetector
  private readonly own: LocalMemberRecord
  private readonly timers: Timers

  constructor(
    options: EngineOptions,
    timers: Timers,
    detector: FailureDetector,
    own: LocalMemberRecord,
  ) {
    this.options = options
    this.timers = timers
    this.detector = detector
    this.own = own
  }

  /**
   * Handles a tick that ran `lateMs` late. If the delay exceeds `probeTimeoutMs`, we may have
   * missed acks, so the current probe is cancelled and no member is declared faulty for one period.
   */
  ticked(now: number, lateMs: number): void {
    this.delayed(now, lateMs)
    if (lateMs <= this.options.probeTimeoutMs) return
    this.detector.cancelProbe()
    // Allow time to receive any refutations that we missed during the stall.
    this.timers[TIMER.verdicts] = now + this.options.periodMs
  }

  /** Records that this process was blocked for `delayMs`. */
  delayed(now: number, delayMs: number): void {
    if (!this.isLag(delayMs)) return
    this.lateAt = now
    this.detector.recordLag()
  }

  /** Returns true if a delay is long enough to show that this process is running slowly. */
  isLag(delayMs: number): boolean {
    return delayMs * LAG_DIVISOR > this.options.probeTimeoutMs
  }

  /**
   * Keeps the `degraded` flag clear for the first periods of this process. Processes that start
   * together all lag for a while, and each of them would otherwise report that to all the others.
   */
  excuseStartUp(now: number): void {
    this.excusedUntil = now + START_UP_PERIODS * this.options.periodMs
  }

  /**
   * Sets or clears this member's `degraded` flag, which tells other members that this process is
   * running slowly. Returns true if the flag has changed.
   */
  updateDegraded(now: number): boolean {
    const { health } = this.detector
    const { degradedHealth, periodMs } = this.options
    if (health === 0 && !this.degraded) return false
    if (degradedHealth === 0 || this.own.state !== ALIVE || now < this.excusedUntil) return false
    const late = now - this.lateAt <= RECOVERY_PERIODS * periodMs
    const degraded =
      late && health > (this.degraded ? Math.min(HEALTHY, degradedHealth - 1) : degradedHealth - 1)
    if (degraded === this.degraded) return false
    const isRecent = now - this.changedAt < HOLD_PERIODS * periodMs
    if (!degraded && this.isRecurring && isRecent) return false
    this.isRecurring = isRecent
    this.changedAt = now
    this.degraded = degraded
    this.own.setDegraded(degraded)
    return true
  }
}
