import { MinHeap } from '../../../base/min-heap.js'

/** An item of a `RankedHeap`. It can be in only one heap at a time. */
export interface Ranked {
  /** The lowest rank goes first. After a change, the item must be passed to `update`. */
  readonly rank: number
  /** Decides between equal ranks. */
  readonly order: number
  /** The item's index, which only the heap changes. */
  position: number
}

/** A heap whose items know their positions, so that any item can be removed in logarithmic time. */
export class RankedHeap<T extends Ranked> extends MinHeap<T> {
  override add(item: T): void {
    super.add(item, item.rank)
  }

  delete(item: T): void {
    this.removeAt(item.position)
  }

  update(item: T): void {
    this.rerank(item.position, item.rank)
  }

  /** Returns the first items in order, in a time that does not depend on the size of the heap. */
  lowest(count: number): T[] {
    const items = this.values()
    const sorted = items.slice(0, 1)
    for (let at = 0; at < sorted.length && at < count; at++) {
      const first = 2 * sorted[at].position + 1
      for (let child = first; child <= first + 1 && child < items.length; child++) {
        let place = sorted.length
        for (; this.precedes(child, sorted[place - 1].position); place--)
          sorted[place] = sorted[place - 1]
        sorted[place] = items[child]
      }
    }
    return sorted.slice(0, count)
  }

  protected override placed(item: T, position: number): void {
    item.position = position
  }

  protected override winsTie(item: T, other: T): boolean {
    return item.order < other.order
  }
}
