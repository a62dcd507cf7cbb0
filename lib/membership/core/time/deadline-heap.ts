import { assert } from '../../../base/error.js'
import { MinHeap } from '../../../base/min-heap.js'

/**
 * Offsets of the fields within an entry. The fields from `PAYLOAD` onwards belong to the caller. In
 * a free entry, `DEADLINE` points to the next free entry.
 */
export const DEADLINE = 0
/** Offset of the entry's current position in the heap. */
const POSITION = 1
export const PAYLOAD = 2
const ENTRY_SIZE = 8

const NONE = -1
const NO_ENTRIES = new Float64Array(0)

/**
 * A heap ordered by deadline. Entries are fixed-size records in a typed array, and each
 * is identified by its offset, which never changes.
 */
export class DeadlineHeap extends MinHeap<number> {
  entries: Float64Array = NO_ENTRIES
  private free = NONE
  private used = 0

  /** The earliest deadline, or Infinity if the heap is empty. */
  get next(): number {
    return this.size === 0 ? Infinity : this.firstRank
  }

  /**
   * Returns the entry at a heap position from 0 to `size` − 1. Position 0 has the earliest
   * deadline.
   */
  entryAt(place: number): number {
    return this.values()[place]
  }

  /** Adds an entry and returns its offset. The caller must initialise the payload fields. */
  create(deadline: number): number {
    const entry = this.allocate()
    this.entries[entry + DEADLINE] = deadline
    this.add(entry, deadline)
    return entry
  }

  remove(entry: number): void {
    assert(this.size > 0, 'the deadline heap to be non-empty')
    this.removeAt(this.entries[entry + POSITION] | 0)
    this.entries[entry + DEADLINE] = this.free
    this.free = entry
  }

  /**
   * Moves an entry's deadline earlier. Returns false, and changes nothing, if the new deadline is
   * not earlier.
   */
  advance(entry: number, deadline: number): boolean {
    const { entries } = this
    if (deadline >= entries[entry + DEADLINE]) return false
    entries[entry + DEADLINE] = deadline
    this.rerank(entries[entry + POSITION] | 0, deadline)
    return true
  }

  protected override placed(entry: number, position: number): void {
    this.entries[entry + POSITION] = position
  }

  private allocate(): number {
    const entry = this.free
    if (entry >= 0) {
      this.free = this.entries[entry + DEADLINE]
      return entry
    }
    if (this.used === this.entries.length) this.grow()
    this.used += ENTRY_SIZE
    return this.used - ENTRY_SIZE
  }

  private grow(): void {
    const larger = new Float64Array(Math.max(ENTRY_SIZE, 2 * this.entries.length))
    larger.set(this.entries)
    this.entries = larger
  }
}
