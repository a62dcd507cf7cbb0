import type { BlockedStage } from './thread-messages.js'

/**
 * Chooses the membership update that the heartbeat thread announces when its member is suspected or
 * has been blocked for a long time.
 */
export class StallUpdateSelector {
  private stages: readonly BlockedStage[] = []
  /** The incarnation that was announced last, or 0 if nothing has been announced. */
  announcedIncarnation = 0

  /**
   * Replaces the list of updates that can be announced. The first entry contains the member's
   * unchanged metadata, and is announced only to refute a suspicion.
   */
  setStages(stages: readonly BlockedStage[]): void {
    this.stages = stages
    this.announcedIncarnation = 0
  }

  /**
   * Returns the encoded update to announce after the member has been blocked for `blockedMs`, or
   * undefined if no update is needed. `suspectedIncarnation` is -1 if the member is not suspected.
   */
  select(blockedMs: number, suspectedIncarnation: number): Uint8Array | undefined {
    const at = this.stages.findLastIndex(({ afterMs }) => afterMs <= blockedMs)
    if (at < 0) return undefined
    const { afterMs, records } = this.stages[at]
    if (afterMs === 0 && suspectedIncarnation < 0 && this.announcedIncarnation === 0)
      return undefined
    const least = Math.max(suspectedIncarnation + 1, this.announcedIncarnation)
    const record =
      records.find(({ incarnation }) => incarnation >= least) ?? records[records.length - 1]
    this.announcedIncarnation = record.incarnation
    return record.update
  }
}
