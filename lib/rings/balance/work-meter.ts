import type { Baseline } from './messages.js'
import { NO_WORK, type WorkTally, addSlot, clamped, failureRatio } from './work-tally.js'

/** Until a slot has been here this long, its unfinished calls may merely be slow. Afterwards, they hang. */
const MAX_CALL_SECONDS = 30
/** The slots that seem heaviest are offered first, so their work is reduced by this many deviations. */
const CAUTION = 1.5
/** The weight, in calls, of the member's failure ratio in the ratio of a slot that has few calls. */
const PRIOR_CALLS = 2

/** The runs of a slot that this member owns. */
export interface SlotRuns {
  /** The number of runs that have failed so far. */
  readonly failures: number
  /** The number of runs that are in progress. */
  readonly active: number
  /** The number of keys whose worker has thrown and awaits its restart. They are load, but do no work. */
  readonly failingKeys?: number
}

interface SlotHistory extends SlotRuns {
  readonly heldSeconds: number
  /** Undefined in the round in which the slot has arrived. */
  readonly latest: WorkTally | undefined
  readonly average: WorkTally
}

/**
 * Measures how much of each slot's work gets done. A call counts as successful unless it fails or hangs,
 * so that a successful call needs no bookkeeping beyond its arrival.
 */
export class WorkMeter {
  /** The sum of all slots in the latest round. */
  latest: WorkTally = NO_WORK
  private readonly histories = new Map<number, SlotHistory>()

  /** Returns undefined unless this member has owned the slot for the whole of the latest round. */
  latestOf(slot: number): WorkTally | undefined {
    return this.histories.get(slot)?.latest
  }

  heldSecondsOf(slot: number): number {
    return this.histories.get(slot)?.heldSeconds ?? 0
  }

  baselineOf(slot: number): Baseline {
    const { work, failures, seconds } = clamped(this.histories.get(slot)?.average ?? NO_WORK)
    const cautious = work - CAUTION * Math.sqrt(work)
    const prior = PRIOR_CALLS * failureRatio(this.latest)
    return {
      workPerSecond: cautious > 0 ? cautious / seconds : 0,
      failureRatio: (failures + prior) / (work + failures + PRIOR_CALLS),
    }
  }

  startRound(): void {
    this.latest = NO_WORK
  }

  /** Records a round of an owned slot. `demand` is its calls plus the seconds of its running workers. */
  record(slot: number, demand: number, runs: SlotRuns, seconds: number, decay: number): void {
    const { failures, active, failingKeys = 0 } = runs
    const before = this.histories.get(slot)
    if (before === undefined || failures < before.failures) {
      const arrived = { failures, active, heldSeconds: 0, latest: undefined, average: NO_WORK }
      return void this.histories.set(slot, arrived)
    }
    const hanging = before.heldSeconds < MAX_CALL_SECONDS ? 0 : active - before.active
    const failed = failures - before.failures + hanging + failingKeys * seconds
    const latest = { work: demand - failed, failures: failed, seconds }
    const average = {
      work: decay * before.average.work + latest.work,
      failures: decay * before.average.failures + failed,
      seconds: decay * before.average.seconds + seconds,
    }
    const heldSeconds = before.heldSeconds + seconds
    this.histories.set(slot, { failures, active, heldSeconds, latest, average })
    this.latest = addSlot(this.latest, latest, Infinity)
  }

  forget(slot: number): void {
    this.histories.delete(slot)
  }
}
