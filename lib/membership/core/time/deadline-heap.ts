import { assert } from '../../../base/error.js'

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
 * A binary min-heap ordered by deadline. Entries are fixed-size records in a typed array, and each
 * is identified by its offset, which never changes.
 */
export class DeadlineHeap {
  entries: Float64Array = NO_ENTRIES
  private free = NONE
  private used = 0
  private readonly heap: number[] = []

  get size(): number {
    return this.heap.length
  }

  /** The earliest deadline, or Infinity if the heap is empty. */
  get next(): number {
    return this.heap.length === 0 ? Infinity : this.at(0)
  }

  /**
   * Returns the entry at a heap position from 0 to `size` − 1. Position 0 has the earliest
   * deadline.
   */
  entryAt(place: number): number {
    return this.heap[place]
  }

  /** Adds an entry and returns its offset. The caller must initialise the payload fields. */
  add(deadline: number): number {
    const entry = this.allocate()
    this.entries[entry + DEADLINE] = deadline
    this.heap.push(entry)
    this.siftUp(entry, this.heap.length - 1)
    return entry
  }

  remove(entry: number): void {
    assert(this.heap.length > 0, 'the deadline heap to be non-empty')
    const last = this.heap.pop() as number
    if (last !== entry) {
      this.siftUp(last, this.entries[entry + POSITION])
      this.siftDown(last)
    }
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
    this.siftUp(entry, entries[entry + POSITION])
    return true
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

  private put(entry: number, place: number): void {
    this.entries[entry + POSITION] = place
    this.heap[place] = entry
  }

  /** Places an entry at position `from`, and then moves it up until the heap order is restored. */
  private siftUp(entry: number, from: number): void {
    const deadline = this.entries[entry + DEADLINE]
    let place = from
    while (place > 0) {
      const above = (place - 1) >> 1
      if (this.at(above) <= deadline) break
      this.put(this.heap[above], place)
      place = above
    }
    this.put(entry, place)
  }

  private siftDown(entry: number): void {
    const deadline = this.entries[entry + DEADLINE]
    const { heap } = this
    let place = this.entries[entry + POSITION]
    for (;;) {
      let child = 2 * place + 1
      if (child >= heap.length) break
      const right = child + 1
      if (right < heap.length && this.at(right) < this.at(child)) child = right
      if (this.at(child) >= deadline) break
      this.put(heap[child], place)
      place = child
    }
    this.put(entry, place)
  }

  private at(place: number): number {
    return this.entries[this.heap[place] + DEADLINE]
  }
}
