import type { GyreError } from '../../../lib/base/error.js'
import type { ViewMonitor } from './view-monitor.js'

/**
 * What the history of a key must satisfy.
 *
 * - `linearizable`: every guarantee holds.
 * - `durable`: a second store may have served stale reads, but no acknowledged write is gone.
 * - `nothing`: a loss was possible and has been reported, or no member was left to report it.
 */
export type Expectation = 'linearizable' | 'durable' | 'nothing'

/** Compares the losses that the members report with the losses that were really possible. */
export class LossAudit {
  /** Whether members with different stores have both served, because they could not meet in time. */
  isExcused = false
  private readonly views: ViewMonitor
  /** The slots for which some member has reported `STATE_LOST`. */
  private readonly lostSlots = new Set<number>()
  private possibleLosses = 0

  constructor(views: ViewMonitor) {
    this.views = views
  }

  /** Records a fault that a member has emitted. */
  note({ code, slots }: GyreError): void {
    if (code === 'POSSIBLE_LOSS') this.possibleLosses++
    if (code === 'STATE_LOST') for (const slot of slots as number[]) this.lostSlots.add(slot)
  }

  /**
   * Describes a report that is false. If `isHarmless` is true, the members never lost contact and
   * failed only one at a time.
   */
  findFalseReport(isHarmless: boolean): string | undefined {
    const { views, lostSlots } = this
    // If all members leave together, the last one reports a possible loss, and the store starts again.
    if (isHarmless && this.possibleLosses > 0 && views.histories <= 1)
      return 'a possible loss was reported without a reason'
    if (this.hasReportedFork || views.histories > 1) return undefined
    const intact = [...lostSlots].filter((slot) => !views.emptiedSlots.has(slot))
    return intact.length > 0
      ? `the slots ${intact} were reported as lost, but had a copy`
      : undefined
  }

  /** Whether any member has reported `STATE_LOST`. */
  get hasReportedLoss(): boolean {
    return this.lostSlots.size > 0
  }

  /** Call this method only if `findFalseReport` finds nothing. */
  expectationFor(slot: number): Expectation {
    const { views } = this
    if (this.isExcused) return 'nothing'
    if (this.lostSlots.has(slot) || this.hasReportedFork || views.hasVanished(slot))
      return 'nothing'
    return views.histories > 1 ? 'durable' : 'linearizable'
  }

  private get hasReportedFork(): boolean {
    return this.views.hasForked && this.possibleLosses > 0
  }
}
