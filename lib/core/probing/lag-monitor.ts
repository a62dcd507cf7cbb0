import type { OwnRecord } from '../membership/own-record.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import { TIMER, type Timers } from '../time/timers.js'
import { ALIVE } from '../view/status-word.js'
import type { FailureDetector } from './failure-detector.js'

/** A delay longer than a tenth of `probeTimeoutMs` counts as slow. */
const LAG_DIVISOR = 10
/** Periods without a delay, after which a member with bad health is cut off rather than slow. */
const RECOVERY_PERIODS = 20
/** Local health from which on a `degraded` member is well again. */
const HEALTHY = 1
/**
 * Every change of the `degraded` mark is gossiped to all members, which adds to an overload. A mark that
 * returns within this many periods of its removal is therefore kept for at least as many periods.
 */
const HOLD_PERIODS = 240
/** Earlier than any time on the clock of the engine. */
const NEVER = -(2 ** 30)

/**
 * Notices that this process is slow, by late ticks and delays of the event loop. Then its local health
 * gets worse, its verdicts wait, and its record is marked as `degraded`.
 */
export class LagMonitor {
  /** Whether our record is marked as `degraded`, and when a tick or the event loop was last late. */
  private degraded = false
  private lateAt = NEVER
  /** When the mark last changed, and whether it was set soon after its removal. */
  private changedAt = NEVER
  private isRecurring = false
  private readonly options: ProtocolOptions
  private readonly detector: FailureDetector
  private readonly own: OwnRecord
  private readonly timers: Timers

  constructor(options: ProtocolOptions, timers: Timers, detector: FailureDetector, own: OwnRecord) {
    this.options = options
    this.timers = timers
    this.detector = detector
    this.own = own
  }

  /**
   * A tick came `lateMs` late. If that is longer than `probeTimeoutMs`, we may have missed answers:
   * the pending probe is dropped, and no member is declared faulty for one period.
   */
  ticked(now: number, lateMs: number): void {
    this.delayed(now, lateMs)
    if (lateMs <= this.options.probeTimeoutMs) return
    this.detector.cancelProbe()
    // First we must hear the news that we missed.
    this.timers[TIMER.verdicts] = now + this.options.periodMs
  }

  /** Takes in that this process could not run for `delayMs`. */
  delayed(now: number, delayMs: number): void {
    if (delayMs * LAG_DIVISOR <= this.options.probeTimeoutMs) return
    this.lateAt = now
    this.detector.recordLag()
  }

  /** See `SwimNode.warm`. */
  warm(): number {
    return this.lateAt
  }

  /** Marks our record as `degraded`, or removes the mark, so that others see whether we are slow. */
  updateDegraded(now: number): void {
    const { health } = this.detector
    const { degradedHealth, periodMs } = this.options
    if (health === 0 && !this.degraded) return
    if (degradedHealth === 0 || this.own.state !== ALIVE) return
    const late = now - this.lateAt <= RECOVERY_PERIODS * periodMs
    const degraded =
      late && health > (this.degraded ? Math.min(HEALTHY, degradedHealth - 1) : degradedHealth - 1)
    if (degraded === this.degraded) return
    const isRecent = now - this.changedAt < HOLD_PERIODS * periodMs
    if (!degraded && this.isRecurring && isRecent) return
    this.isRecurring = isRecent
    this.changedAt = now
    this.degraded = degraded
    this.own.setDegraded(now, degraded)
  }
}
