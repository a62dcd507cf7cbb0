import { assert } from '../../base/error.js'

/**
 * The offsets in an entry, which never moves; those from `OWN` on are its owner's. A free entry has the next
 * free one at `DEADLINE`.
 */
export const DEADLINE = 0
/** Place in the heap. */
const POSITION = 1
export const PAYLOAD = 2
const ENTRY_SIZE = 8

const NONE = -1
const NO_ENTRIES = new Float64Array(0)

/** Entries of a few numbers in a binary heap by deadline, the earliest one first. */
export class DeadlineHeap {
  entries: Float64Array = NO_ENTRIES
  private free = NONE
  private used = 0
  private readonly heap: number[] = []

  get size(): number {
    return this.heap.length
  }

  /** The earliest deadline; Infinity: there is none. */
  get next(): number {
    return this.heap.length === 0 ? Infinity : this.at(0)
  }

  /** The entry at a place of the heap, 0 … size − 1; 0 has the earliest deadline. */
  entryAt(place: number): number {
    return this.heap[place]
  }

  /** Adds an entry, whose own numbers are still to be set. */
  add(deadline: number): number {
    const entry = this.allocate()
    this.entries[entry + DEADLINE] = deadline
    this.heap.push(entry)
    this.siftUp(entry, this.heap.length - 1)
    return entry
  }

  remove(entry: number): void {
    assert(this.heap.length > 0, 'a deadline for each entry')
    const last = this.heap.pop() as number
    if (last !== entry) {
      this.siftUp(last, this.entries[entry + POSITION])
      this.siftDown(last)
    }
    this.entries[entry + DEADLINE] = this.free
    this.free = entry
  }

  /** Moves a deadline earlier. False: it is not later than that. */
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

  /** Puts an entry into the heap at a place, or as far above it as its deadline demands. */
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
