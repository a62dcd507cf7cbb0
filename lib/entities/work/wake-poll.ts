import type { DueLister } from './due-lister.js'

/** How far a poll looks back. Rows with earlier wake times are the backlog. */
const RECENT_MS = 10_000

/**
 * Lists the rows whose wake time is recent or near. A poll does not revisit earlier times, because a
 * database can keep an index entry for every alarm that has run, and would read them all each second.
 *
 * The backlog is listed only after a gap between two polls, or on request. That listing can take minutes,
 * so it continues beside the polls, and yields to callers.
 */
export class WakePoll {
  isListingBacklog = false
  private readonly lister: DueLister
  /** The latest wake time that a complete listing has included. */
  private listedUntil = -Infinity
  private needsBacklog = false

  constructor(lister: DueLister) {
    this.lister = lister
  }

  /** Makes the next poll list the backlog too. */
  revisit(): void {
    this.needsBacklog = true
  }

  /** Replaces a poll if every row up to `until` has been listed otherwise, or if there is none. */
  skip(until: number): void {
    this.listedUntil = until
  }

  async runOnce(until: number): Promise<void> {
    const { lister } = this
    const from = Math.max(1, until - RECENT_MS)
    this.needsBacklog ||= this.listedUntil < from
    // The poll and the backlog must both start after a request, or a row could fall between their ranges.
    const listsBacklog = this.needsBacklog && !this.isListingBacklog
    if (listsBacklog) this.needsBacklog = false
    try {
      await lister.wakeAll('poll', { from, until })
    } catch (error) {
      this.needsBacklog ||= listsBacklog
      throw error
    }
    this.listedUntil = until
    if (listsBacklog && !lister.ignoresFrom)
      void lister.attempt('backlog', () => this.listBacklog(from))
  }

  private async listBacklog(until: number): Promise<void> {
    this.isListingBacklog = true
    try {
      await this.lister.wakeAll('backlog', { from: 1, until })
    } catch (error) {
      this.revisit()
      throw error
    } finally {
      this.isListingBacklog = false
    }
  }
}
