/** Work has dropped if it is below this fraction of what was expected. */
const MIN_WORK = 0.8
/** The fraction of the calls that may fail in addition to those that were expected to fail. */
const MAX_EXTRA_FAILURES = 0.2
/** The standard deviations by which a difference must exceed these limits, so that it is not chance. */
const DEVIATIONS = 2

/**
 * What some slots have achieved on one member. The cost plays no part, because it rightly falls on a
 * faster member.
 */
export interface WorkTally {
  /** The successful calls, plus one for each second in which a key had a running worker. */
  readonly work: number
  readonly failures: number
  readonly seconds: number
}

export const NO_WORK: WorkTally = { work: 0, failures: 0, seconds: 0 }

/** Adds the tally of one slot to the tally of a group of `slots` slots. */
export function addSlot(group: WorkTally, slot: WorkTally, slots: number): WorkTally {
  return {
    work: group.work + slot.work,
    failures: group.failures + slot.failures,
    seconds: group.seconds + slot.seconds / slots,
  }
}

/** A call can fail in a later round than it has arrived, so the sums of a short period need limits. */
export function clamped({ work, failures, seconds }: WorkTally): WorkTally {
  const limited = Math.max(0, Math.min(failures, work + failures))
  return { work: Math.max(0, work + failures - limited), failures: limited, seconds }
}

export function failureRatio(tally: WorkTally): number {
  const { work, failures } = clamped(tally)
  return failures > 0 ? failures / (work + failures) : 0
}

export function hasLessWork({ work }: WorkTally, expected: number): boolean {
  return work < MIN_WORK * expected - DEVIATIONS * Math.sqrt(expected)
}

export function hasMoreFailures(tally: WorkTally, expectedRatio: number): boolean {
  const { work, failures } = clamped(tally)
  const tolerated = (expectedRatio + MAX_EXTRA_FAILURES) * (work + failures)
  return failures > tolerated + DEVIATIONS * Math.sqrt(1 + (work + failures) / 4)
}
