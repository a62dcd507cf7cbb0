import type { Batch, Confirmation } from './messages.js'
import type { TableRows } from './table-rows.js'
import { isAssigned, type View } from './view.js'

/** Applies the batches of primaries to the slots of which the local replica is a follower. */
export class Follower {
  private readonly name: string
  private readonly rows: TableRows
  /** The sequence number of each primary's latest batch in the current view. */
  private readonly sequences = new Map<string, number>()

  constructor(name: string, rows: TableRows) {
    this.name = name
    this.rows = rows
  }

  /** Applies a batch that was sent in `view`. Returns undefined if the batch is ignored. */
  receive(from: string, batch: Batch, view: View): Confirmation | undefined {
    const { sequence, entries } = batch
    if (this.isSuperseded(from, sequence) || !this.isFromPrimary(from, batch, view))
      return undefined
    this.sequences.set(from, sequence)
    const { rows } = this
    const mismatches: number[] = []
    entries.forEach((entry, index) => {
      if (entry.kind === 'put') rows.put(entry.slot, entry.key, entry.row)
      else if (entry.kind === 'clear') rows.clear(entry.slot)
      else if (rows.slots[entry.slot].get(entry.key)?.etag !== entry.etag) mismatches.push(index)
    })
    return { type: 'confirm', sequence, mismatches }
  }

  /** Safety rule: a delayed batch must not overwrite the rows of a later batch. */
  isSuperseded(from: string, sequence: number): boolean {
    return sequence < (this.sequences.get(from) ?? 0)
  }

  /** Validates a batch. A correct sender in the same view always passes this check. */
  isFromPrimary(from: string, { entries }: Batch, { slots }: View): boolean {
    return entries.every(({ slot }) => {
      return slots[slot].holders[0] === from && isAssigned(slots[slot], this.name)
    })
  }

  /** Forgets the batches of the previous view. */
  reset(): void {
    this.sequences.clear()
  }
}
