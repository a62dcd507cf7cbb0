import { MinHeap } from '../min-heap.js'

/** Exceeds every time on a monotonic clock. */
const LAST_RANK = 2 ** 50
/** The number of ended waits that the heap of an owner may contain in addition to one for each waiter. */
const SPARE_ENTRIES = 64

interface Entry<T> {
  readonly waiter: T
  readonly rank: number
  readonly line: Line<T>
}

/** The waiters for one owner. */
interface Line<T> {
  readonly owner: string
  heap: MinHeap<Entry<T>>
  size: number
}

/**
 * The requests that are backing off because their owner had no room for them. When another request to
 * the same owner ends, one waiter is retried at once. The backoff therefore leaves no place unused, and
 * new requests cannot starve the waiters.
 *
 * The oldest waiter goes first. Waiters that have used half of their time go last, youngest first,
 * because an overloaded owner would otherwise receive only requests that are about to expire.
 */
export class RoomWaiters<T> {
  private readonly lines = new Map<string, Line<T>>()
  private readonly entries = new Map<T, Entry<T>>()

  get size(): number {
    return this.entries.size
  }

  all(): T[] {
    return [...this.entries.keys()]
  }

  add(waiter: T, owner: string, now: number, beganAt: number, endsAt: number): void {
    const line = this.lines.get(owner) ?? { owner, heap: new MinHeap<Entry<T>>(), size: 0 }
    const rank = now - beganAt < endsAt - now ? beganAt : LAST_RANK - endsAt
    const entry = { waiter, rank, line }
    this.lines.set(owner, line)
    this.entries.set(waiter, entry)
    line.heap.add(entry, rank)
    if (line.heap.size <= 2 * ++line.size + SPARE_ENTRIES) return
    const current = line.heap.values().filter((one) => this.isCurrent(one))
    line.heap = new MinHeap()
    for (const one of current) line.heap.add(one, one.rank)
  }

  delete(waiter: T): void {
    const line = this.size === 0 ? undefined : this.entries.get(waiter)?.line
    if (line === undefined) return
    this.entries.delete(waiter)
    if (--line.size === 0) this.lines.delete(line.owner)
  }

  /** Removes and returns the next waiter for an owner, if there is one. */
  take(owner: string): T | undefined {
    const heap = this.lines.get(owner)?.heap
    if (heap === undefined) return undefined
    while (!this.isCurrent(heap.first)) heap.removeFirst()
    const { waiter } = heap.first
    this.delete(waiter)
    return waiter
  }

  private isCurrent(entry: Entry<T>): boolean {
    return this.entries.get(entry.waiter) === entry
  }
}
