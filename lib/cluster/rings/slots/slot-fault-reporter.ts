import { GyreError, type GyreErrorCode } from '../../../base/error.js'
import type { EventNotifier } from '../../../runtime/index.js'

/**
 * Maximum number of slots that an error message lists. The error's `slots` field always contains
 * the full list.
 */
const MAX_LISTED_SLOTS = 8

/** Reports faults that affect specific slots of a ring. */
export class SlotFaultReporter {
  private readonly notifier: EventNotifier
  private readonly ring: string

  constructor(notifier: EventNotifier, ring: string) {
    this.notifier = notifier
    this.ring = ring
  }

  /** Reports that the in-memory state of these slots is lost. Does nothing if the list is empty. */
  stateLost(slots: readonly number[], why: string, cause?: unknown): void {
    if (slots.length === 0) return
    this.report('STATE_LOST', slots, `the state of ${this.describe(slots)} is lost: ${why}`, cause)
  }

  /** Reports that the user's code, named by `subject`, has failed or has exceeded its time limit. */
  userCodeFailed(
    subject: string,
    slots: readonly number[],
    problem: string,
    cause?: unknown,
  ): void {
    this.report('HANDLER_FAILED', slots, `${subject} for ${this.describe(slots)} ${problem}`, cause)
  }

  private report(
    code: GyreErrorCode,
    slots: readonly number[],
    message: string,
    cause: unknown,
  ): void {
    const options = { ring: this.ring, slots, ...(cause !== undefined && { cause }) }
    this.notifier.fault(new GyreError(code, message, options))
  }

  private describe(slots: readonly number[]): string {
    const listed = slots.toSorted((a, b) => a - b).slice(0, MAX_LISTED_SLOTS)
    const more = slots.length > listed.length ? ` and ${slots.length - listed.length} more` : ''
    const noun = slots.length === 1 ? 'slot' : 'slots'
    return `${noun} ${listed.join(', ')}${more} of ring "${this.ring}"`
  }
}
