/**
 * A gossip queue that offers the least transmitted items first, and drops an item once it reaches the
 * retransmit limit. Among items with the same count, the one that has waited longest comes first.
 */
export class TransmitQueue<T> {
  private readonly counts = new Map<T, number>()
  /** The queued items, indexed by how often they have been transmitted. */
  private readonly buckets: Set<T>[] = []

  get size(): number {
    return this.counts.size
  }

  /** Queues an item. If the item is already queued, its transmit count starts again at 0. */
  add(item: T): void {
    this.setCount(item, 0)
  }

  delete(item: T): void {
    const count = this.counts.get(item)
    if (count === undefined) return
    this.buckets[count].delete(item)
    this.counts.delete(item)
  }

  /** Returns the items in no particular order. Items may be deleted during the iteration. */
  items(): IterableIterator<T> {
    return this.counts.keys()
  }

  /** Yields the items in transmit order. Finish iterating before you call `recordTransmit`. */
  *leastSentFirst(): IterableIterator<T> {
    for (const bucket of this.buckets) yield* bucket
  }

  /** Counts one transmission of a queued item. Returns false if it has reached the limit and was dropped. */
  recordTransmit(item: T, limit: number): boolean {
    const count = (this.counts.get(item) as number) + 1
    if (count < limit) this.setCount(item, count)
    else this.delete(item)
    return count < limit
  }

  /** Drops the item that has been transmitted most often. The queue must not be empty. */
  dropMostSent(): void {
    const [item] = this.buckets.findLast((bucket) => bucket.size > 0) as Set<T>
    this.delete(item)
  }

  private setCount(item: T, count: number): void {
    this.delete(item)
    this.buckets[count] ??= new Set()
    this.buckets[count].add(item)
    this.counts.set(item, count)
  }
}
