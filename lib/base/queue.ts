/** A first-in, first-out queue. `Array.shift` would copy a long array on every call. */
export class Queue<T> {
  private newer: T[] = []
  /** The older items, in reverse order. */
  private older: T[] = []

  get first(): T | undefined {
    return this.older.at(-1) ?? this.newer.at(0)
  }

  push(item: T): void {
    this.newer.push(item)
  }

  shift(): T | undefined {
    if (this.older.length === 0 && this.newer.length > 0) {
      this.older = this.newer.toReversed()
      this.newer = []
    }
    return this.older.pop()
  }

  clear(): void {
    this.newer = []
    this.older = []
  }
}
