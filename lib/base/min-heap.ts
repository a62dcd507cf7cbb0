/**
 * A binary min-heap. The ranks and the items are in parallel arrays, which saves memory. A subclass
 * that records the positions of its items can also move and remove any item.
 */
export class MinHeap<T> {
  private readonly ranks: number[] = []
  private readonly items: T[] = []

  get size(): number {
    return this.ranks.length
  }

  /** The lowest rank, or NaN if the heap is empty, which makes every comparison false. */
  get firstRank(): number {
    return this.ranks.length === 0 ? NaN : this.ranks[0]
  }

  /** The item with the lowest rank. The heap must not be empty. */
  get first(): T {
    return this.items[0]
  }

  /** Returns the items by their positions. */
  values(): readonly T[] {
    return this.items
  }

  add(item: T, rank: number): void {
    this.ranks.push(rank)
    this.siftUp(this.items.push(item) - 1)
  }

  removeFirst(): void {
    this.removeAt(0)
  }

  protected removeAt(position: number): void {
    const rank = this.ranks.pop() as number
    const item = this.items.pop() as T
    if (position === this.ranks.length) return
    this.items[position] = item
    this.rerank(position, rank)
  }

  protected rerank(position: number, rank: number): void {
    this.ranks[position] = rank
    this.siftDown(this.siftUp(position))
  }

  /** Called when an item has received a position. */
  protected placed(_item: T, _position: number): void {}

  /** Returns whether an item goes before another item of the same rank. */
  protected winsTie(_item: T, _other: T): boolean {
    return false
  }

  /** Compares the items at two positions. */
  protected precedes(one: number, other: number): boolean {
    const { ranks, items } = this
    if (ranks[one] !== ranks[other]) return ranks[one] < ranks[other]
    return this.winsTie(items[one], items[other])
  }

  /** Returns the new position of the item. */
  protected siftUp(from: number): number {
    let at = from
    while (at > 0 && this.precedes(at, (at - 1) >> 1)) at = this.swap(at, (at - 1) >> 1)
    this.placed(this.items[at], at)
    return at
  }

  private siftDown(from: number): void {
    const { length } = this.ranks
    let at = from
    for (let child = 2 * at + 1; child < length; child = 2 * at + 1) {
      if (child + 1 < length && this.precedes(child + 1, child)) child++
      if (!this.precedes(child, at)) break
      at = this.swap(at, child)
    }
    this.placed(this.items[at], at)
  }

  /** Returns `to`. Only the item that gives way has reached its position. */
  private swap(from: number, to: number): number {
    const { ranks, items } = this
    const rank = ranks[to]
    const item = items[to]
    ranks[to] = ranks[from]
    items[to] = items[from]
    ranks[from] = rank
    items[from] = item
    this.placed(item, from)
    return to
  }
}
