import type { MemoryAccount } from '../../../base/load/memory-account.js'
import type { SlotSet } from '../../../base/slot-set.js'
import type { View } from './view.js'

/** The memory of the replicas' processes. Without it, every replica has room for every copy. */
export interface Space {
  /** The account to which the local rows are charged. */
  readonly account: Pick<MemoryAccount, 'chargeStored'>
  /**
   * Returns the bytes that a replica can take on. A backup whose copy has started may use more than a
   * new backup, and a slot's last copy may use the most.
   */
  roomOf(name: string, isLastCopy: boolean, hasStarted?: boolean): number
}

/** What the coordinator knows about the copies that a view could start. */
export interface CopyFacts {
  readonly space: Pick<Space, 'roomOf'>
  /** The slots whose learners have received a complete copy. */
  readonly copied: Pick<SlotSet, 'has'>
  /** The slots whose primary has found no room on a learner. */
  readonly blocked: Pick<SlotSet, 'has'>
  sizeOf(slot: number): number
}

/** Returns whether the next copy of a slot is the only one that will outlast its leaving holders. */
export function needsLastCopy(holders: readonly string[], leaving: readonly string[]): boolean {
  return leaving.length > 0 && holders.every((name) => leaving.includes(name))
}

/** Divides the room of the replicas among the copies of one plan. */
export class CopyBudget {
  private readonly view: View
  private readonly facts: CopyFacts
  private readonly taken = new Map<string, number>()

  /** A copy in progress counts in full, because nobody knows how much of it has arrived. */
  constructor(view: View, facts: CopyFacts) {
    this.view = view
    this.facts = facts
    view.slots.forEach(({ learners }, slot) => {
      for (const name of learners) if (this.isInProgress(name, slot)) this.add(name, slot)
    })
  }

  fits(name: string, slot: number, isLastCopy: boolean): boolean {
    return this.isInProgress(name, slot) || this.facts.sizeOf(slot) < this.roomOf(name, isLastCopy)
  }

  take(name: string, slot: number): void {
    if (!this.isInProgress(name, slot)) this.add(name, slot)
  }

  /** Orders the hosts that could replace a slot's learner: first its learners, and then by room. */
  rank(hosts: readonly string[], slot: number): string[] {
    const started = hosts.filter((name) => this.isInProgress(name, slot))
    const others = hosts.filter((name) => !started.includes(name))
    return [
      ...started,
      ...others.sort((a, b) => this.roomOf(b, false) - this.roomOf(a, false) || 0),
    ]
  }

  private roomOf(name: string, isLastCopy: boolean): number {
    return this.facts.space.roomOf(name, isLastCopy) - (this.taken.get(name) ?? 0)
  }

  private isInProgress(name: string, slot: number): boolean {
    const { copied, blocked } = this.facts
    return this.view.slots[slot].learners.includes(name) && !copied.has(slot) && !blocked.has(slot)
  }

  private add(name: string, slot: number): void {
    this.taken.set(name, (this.taken.get(name) ?? 0) + this.facts.sizeOf(slot))
  }
}
