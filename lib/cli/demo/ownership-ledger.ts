/** A member's report of slots that it gained and lost. */
interface LedgerEntry {
  /** Unix time in milliseconds; all members run on one machine, and so by one clock. */
  readonly t: number
  readonly member: string
  readonly gained: readonly number[]
  readonly lost: readonly number[] | 'all'
}

/** How long slots had no owner, in a stretch of time. */
export interface OwnershipGaps {
  /** The longest time that any slot had no owner. */
  readonly unownedMs: number
  /**
   * Milliseconds from the beginning of the stretch until every slot had an owner
   * again; 0 if all always had one.
   */
  readonly allOwnedMs: number
}

/**
 * Collects the members' reports of the slots that they gained and lost, and judges them afterwards.
 * They are sorted by time first, since reports of several processes do not arrive in order.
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

  /** Owners of each slot now. */
  owners(): Set<string>[] {
    return this.replay(() => {})
  }

  /** Slots with more than one owner now. */
  doublyOwned(): number {
    return this.owners().filter((owners) => owners.size > 1).length
  }

  /** Whether each slot has exactly one owner. */
  settled(): boolean {
    return this.owners().every((owners) => owners.size === 1)
  }

  /** How many slots each member owns now. */
  loads(): Map<string, number> {
    const loads = new Map<string, number>()
    for (const owners of this.owners()) {
      for (const owner of owners) loads.set(owner, (loads.get(owner) ?? 0) + 1)
    }
    return loads
  }

  /** Judges the time from `since` until now. */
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
