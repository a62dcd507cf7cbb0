/** A member's report of slots that it gained and lost. */
interface LedgerEntry {
  /** Unix time in milliseconds. All members run on one machine, so they share a clock. */
  readonly t: number
  readonly member: string
  readonly gained: readonly number[]
  readonly lost: readonly number[] | 'all'
}

/** Describes how long slots had no owner during a period. */
export interface OwnershipGaps {
  /** The longest time that any slot had no owner. */
  readonly unownedMs: number
  /**
   * Milliseconds from the start of the period until every slot had an owner again, or 0 if there
   * was no gap.
   */
  readonly allOwnedMs: number
}

/**
 * Collects the members' reports of gained and lost slots, and replays the reports to find periods
 * in which a slot had no owner or several owners. The reports are first sorted by time, because
 * reports from different processes can arrive out of order.
 */
export class OwnershipLedger {
  private readonly entries: LedgerEntry[] = []
  readonly slots: number

  constructor(slots: number) {
    this.slots = slots
  }

  record(entry: LedgerEntry): void {
    this.entries.push(entry)
  }

  /** Returns the current owners of each slot. */
  owners(): Set<string>[] {
    return this.replay(() => {})
  }

  /** Returns the number of slots that currently have more than one owner. */
  doublyOwned(): number {
    return this.owners().filter((owners) => owners.size > 1).length
  }

  /** Returns whether each slot has exactly one owner. */
  settled(): boolean {
    return this.owners().every((owners) => owners.size === 1)
  }

  /** Returns the number of slots that each member currently owns. */
  loads(): Map<string, number> {
    const loads = new Map<string, number>()
    for (const owners of this.owners()) {
      for (const owner of owners) loads.set(owner, (loads.get(owner) ?? 0) + 1)
    }
    return loads
  }

  /** Measures the gaps in ownership from `since` until now. */
  gapsSince(since: number): OwnershipGaps {
    const emptySince = new Map<number, number>()
    let unownedMs = 0
    let allOwnedMs = 0
    this.replay((slot, owners, t) => {
      if (owners.size === 0) emptySince.set(slot, t)
      const emptied = emptySince.get(slot)
      if (owners.size === 0 || emptied === undefined) return
      emptySince.delete(slot)
      if (t < since) return
      unownedMs = Math.max(unownedMs, t - emptied)
      allOwnedMs = Math.max(allOwnedMs, t - since)
    })
    return { unownedMs, allOwnedMs }
  }

  private replay(each: (slot: number, owners: Set<string>, t: number) => void): Set<string>[] {
    const all = Array.from({ length: this.slots }, () => new Set<string>())
    const change = (slot: number, t: number, what: (owners: Set<string>) => void): void => {
      what(all[slot])
      each(slot, all[slot], t)
    }
    for (const { t, member, gained, lost } of this.entries.toSorted((a, b) => a.t - b.t)) {
      const gone = lost === 'all' ? [...all.keys()].filter((slot) => all[slot].has(member)) : lost
      for (const slot of gone) change(slot, t, (owners) => owners.delete(member))
      for (const slot of gained) change(slot, t, (owners) => owners.add(member))
    }
    return all
  }
}
