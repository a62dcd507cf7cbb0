/** The number of deletions between two renewals, in addition to two for each entry. */
const SPARE_DELETIONS = 64

/**
 * A map for entries that last as long as a call or a job. A long-lived `Map` would keep the deleted
 * values alive until a major garbage collection, for the reason that `IntegerMap` describes. This map is
 * regularly replaced by a copy, so that it stays in the young generation. It iterates like a `Map`.
 *
 * V8 also allocates a function in the old generation if its literal is a getter, or is assigned to a
 * property. Such a function keeps its whole scope alive, so short-lived work must avoid both forms.
 */
export class TransientMap<Key, Value> {
  private map = new Map<Key, Value>()
  private deletions = 0
  /** The map is not renewed while a loop iterates over it. */
  private iterators = 0

  get size(): number {
    return this.map.size
  }

  has(key: Key): boolean {
    return this.map.has(key)
  }

  get(key: Key): Value | undefined {
    return this.map.get(key)
  }

  set(key: Key, value: Value): void {
    this.map.set(key, value)
  }

  delete(key: Key): boolean {
    const { map } = this
    if (!map.delete(key)) return false
    if (++this.deletions < 2 * map.size + SPARE_DELETIONS || this.iterators > 0) return true
    this.deletions = 0
    this.map = new Map(map)
    map.clear()
    return true
  }

  keys(): Iterable<Key> {
    return this.iterate((map) => map.keys())
  }

  values(): Iterable<Value> {
    return this.iterate((map) => map.values())
  }

  [Symbol.iterator](): Iterator<[Key, Value]> {
    return this.iterate((map) => map.entries())
  }

  private *iterate<T>(itemsOf: (map: Map<Key, Value>) => Iterable<T>): Generator<T> {
    this.iterators++
    try {
      yield* itemsOf(this.map)
    } finally {
      this.iterators--
    }
  }
}

/** The set that corresponds to `TransientMap`. */
export class TransientSet<Item> {
  private readonly map = new TransientMap<Item, true>()

  get size(): number {
    return this.map.size
  }

  has(item: Item): boolean {
    return this.map.has(item)
  }

  add(item: Item): void {
    this.map.set(item, true)
  }

  delete(item: Item): boolean {
    return this.map.delete(item)
  }

  [Symbol.iterator](): Iterator<Item> {
    return this.map.keys()[Symbol.iterator]()
  }
}
