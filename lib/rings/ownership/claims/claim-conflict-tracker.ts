import type { Conflict, Holding, SlotWork } from '../model/host.js'

/** Number of gossip intervals for which a slot is reported as contested after a conflict. */
const CONTESTED_INTERVALS = 25

/** Tracks the slots for which two members have recently made conflicting claims. */
export class ClaimConflictTracker {
  private readonly until = new Map<number, number>()
  private readonly held: ReadonlyMap<number, Holding>
  private readonly work: SlotWork
  private readonly intervalMs: number

  constructor(held: ReadonlyMap<number, Holding>, work: SlotWork, intervalMs: number) {
    this.held = held
    this.work = work
    this.intervalMs = intervalMs
  }

  /**
   * Whether any slot may currently be contested. If this is false, callers can skip reading the
   * clock.
   */
  get hasAny(): boolean {
    return this.until.size > 0
  }

  has(now: number, slot: number): boolean {
    const until = this.until.get(slot)
    if (until === undefined) return false
    if (now < until) return true
    this.until.delete(slot)
    return false
  }

  /**
   * Records another member's claim on slots that this member owns. If this member loses, the
   * conflict is always reported. If it wins, the conflict is reported only for slots that are not
   * already marked as contested.
   */
  record(now: number, slots: readonly number[], met: Omit<Conflict, 'slot' | 'ours'>): void {
    const { held, work, intervalMs } = this
    for (const slot of slots) {
      const isNew = !this.has(now, slot)
      this.until.set(slot, now + CONTESTED_INTERVALS * intervalMs)
      const { term: ours } = held.get(slot) as Holding
      if (isNew || !met.won) work.conflict({ slot, ours, ...met })
    }
  }
}
