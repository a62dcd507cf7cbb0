import { SlotSet } from '../../../base/slot-set.js'
import type { Report } from './messages.js'
import { MAX_STALLS, type Membership, type Stall, type View } from './view.js'

/** Collects what the replicas have reported in one view, from which the next view is planned. */
export class ViewReports {
  /** The slots whose learners have received a complete copy. */
  readonly copied: SlotSet = new SlotSet()
  /** The slots whose copy waits for room on a learner. */
  readonly blocked: SlotSet = new SlotSet()
  /** The holders that have no copy of each slot, because they dropped it during a split. */
  readonly droppedBy: Map<number, readonly string[]> = new Map()
  /** The replicas that have reported without having a view. */
  readonly viewless: Set<string> = new Set()
  private readonly name: string
  /** The stalled followers of each primary whose report differs from the view. */
  private readonly stalled = new Map<string, readonly string[]>()

  constructor(name: string) {
    this.name = name
  }

  /** Records a report. Returns whether it may call for a new view. */
  note(from: string, report: Report, view: View | undefined): boolean {
    const { copied, stalled = [], dropped = [], blocked = [] } = report
    if (view === undefined) {
      this.viewless.add(from)
      return false
    }
    const isLed = (slot: number): boolean => view.slots[slot].holders[0] === from
    const led = copied.filter(isLed)
    this.blocked.forEach((slot) => isLed(slot) && this.blocked.delete(slot))
    for (const slot of blocked.filter(isLed)) this.blocked.add(slot)
    for (const slot of led) this.copied.add(slot)
    for (const slot of dropped) {
      this.droppedBy.set(slot, [...new Set([...(this.droppedBy.get(slot) ?? []), from])])
    }
    const hasNewStalls = String(followersOf(view.stalls ?? [], from)) !== String(stalled)
    if (hasNewStalls) this.stalled.set(from, stalled)
    else this.stalled.delete(from)
    return hasNewStalls || led.length + dropped.length + blocked.length > 0
  }

  /**
   * Returns the current stalls between live replicas, in a canonical order. The view records them,
   * so that they survive a change of the coordinator.
   */
  stalls(view: View | undefined, { live, stalled }: Membership): Stall[] {
    const stalls = live.flatMap((primary) => {
      const reported = primary === this.name ? stalled : this.stalled.get(primary)
      const followers = reported ?? followersOf(view?.stalls ?? [], primary)
      return followers
        .filter((one) => live.includes(one))
        .map((follower) => ({ primary, follower }))
    })
    return stalls.slice(0, MAX_STALLS)
  }
}

/** Returns the followers from which a primary receives no confirmations. */
export function followersOf(stalls: readonly Stall[], primary: string): string[] {
  return stalls.filter((stall) => stall.primary === primary).map(({ follower }) => follower)
}
