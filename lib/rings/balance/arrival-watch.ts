import type { LoadMeter } from './load-meter.js'
import type { OfferedSlot } from './messages.js'
import {
  NO_WORK,
  type WorkTally,
  addSlot,
  clamped,
  failureRatio,
  hasLessWork,
  hasMoreFailures,
} from './work-tally.js'

/** A period ends once it has lasted this long and has enough calls, or else after the longer time. */
const MIN_PERIOD_SECONDS = 10
export const MAX_PERIOD_SECONDS = 60
const ENOUGH_CALLS = 50
/** After the first period, only lasting failures count, because an overload needs time to be recognised. */
const FAILING_PERIODS = 2

/**
 * Compares the slots of one accepted offer with what they achieved on their sender. The amount of work
 * counts only in the first period, because the demand changes. Failures count for as long as the slots
 * stay, because a member can break at any time.
 */
export class ArrivalWatch {
  readonly from: string
  slots: readonly OfferedSlot[]
  /** The work of the latest round. */
  latestWork = 0
  private tally = NO_WORK
  private expected = { work: 0, failures: 0 }
  private isFirstPeriod = true
  private failingPeriods = 0
  /** A failure ratio that has been reported already, and so is no news while it lasts. */
  private knownRatio = 0

  constructor(from: string, slots: readonly OfferedSlot[]) {
    this.from = from
    this.slots = slots
  }

  /** Adds the latest round. Returns the evidence if the slots do clearly worse than on their sender. */
  round(meter: LoadMeter): WorkTally | undefined {
    this.measure(meter)
    const { tally, expected, isFirstPeriod } = this
    const calls = tally.work + tally.failures
    const usualRatio = Math.max(this.knownRatio, calls > 0 ? expected.failures / calls : 0)
    const isFailing = hasMoreFailures(tally, usualRatio)
    if (isFirstPeriod && isFailing) return this.report()
    if (tally.seconds < MIN_PERIOD_SECONDS) return undefined
    if (isFirstPeriod && hasLessWork(tally, expected.work)) return this.report()
    const isConclusive = isFailing || (isFirstPeriod ? expected.work : calls) >= ENOUGH_CALLS
    if (!isConclusive && tally.seconds < MAX_PERIOD_SECONDS) return undefined
    // Calls that fail from overload would only overload another member.
    this.failingPeriods = isFailing && !meter.isOverloaded ? this.failingPeriods + 1 : 0
    if (this.failingPeriods === FAILING_PERIODS) return this.report()
    this.startPeriod(Math.min(this.knownRatio, failureRatio(tally)))
    return undefined
  }

  private measure(meter: LoadMeter): void {
    this.latestWork = 0
    for (const { slot, baseline } of this.slots) {
      const latest = meter.work.latestOf(slot)
      if (latest === undefined || baseline === undefined) continue
      this.tally = addSlot(this.tally, latest, this.slots.length)
      this.expected.work += baseline.workPerSecond * latest.seconds
      this.expected.failures += baseline.failureRatio * (latest.work + latest.failures)
      this.latestWork += latest.work
    }
  }

  private report(): WorkTally {
    const { tally } = this
    this.failingPeriods = 0
    this.startPeriod(failureRatio(tally))
    return clamped(tally)
  }

  private startPeriod(knownRatio: number): void {
    this.knownRatio = knownRatio
    this.isFirstPeriod = false
    this.tally = NO_WORK
    this.expected = { work: 0, failures: 0 }
  }
}
