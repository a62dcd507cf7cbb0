const FREE = -1

/**
 * A hash map from non-negative integers to short-lived values, such as requests in flight.
 *
 * The built-in `Map` retains garbage when entries are added and removed at a high rate. V8
 * repeatedly rehashes it into a new table, and each old table points to the next. Once one table is
 * promoted to the old generation, it keeps all later tables and their values alive until the next
 * major collection.
 *
 * This map uses open addressing with linear probing (Knuth, The Art of Computer Programming, volume
 * 3, section 6.4, algorithms L and R).
 */
export class IntegerMap<T extends {}> {
  /**
   * The key in each bucket. The number of buckets is a power of two, and at most half are occupied.
   */
  private keyAt = filledArray<number>(16, FREE)
  private valueAt = filledArray<T | undefined>(16, undefined)
  private count = 0
  /** The right shift that reduces a 32-bit hash to a bucket index. */
  private shift = 28

  get size(): number {
    return this.count
  }

  get(key: number): T | undefined {
    return this.valueAt[this.findBucket(key)]
  }

  /** Adds an entry. The key must not be negative, and must not be in the map already. */
  add(key: number, value: T): void {
    if (2 * this.count >= this.valueAt.length) this.grow()
    this.put(key, value)
    this.count++
  }

  /** Removes an entry. Returns false if the key was not in the map. */
  delete(key: number): boolean {
    const { keyAt, valueAt } = this
    const mask = valueAt.length - 1
    let free = this.findBucket(key)
    if (keyAt[free] === FREE) return false
    // Shift the following entries back to fill the gap, but never move an entry before its home
    // bucket.
    for (let at = (free + 1) & mask; keyAt[at] !== FREE; at = (at + 1) & mask) {
      const isBetween = ((at - this.homeBucket(keyAt[at])) & mask) < ((at - free) & mask)
      if (isBetween) continue
      keyAt[free] = keyAt[at]
      valueAt[free] = valueAt[at]
      free = at
    }
    keyAt[free] = FREE
    valueAt[free] = undefined
    this.count--
    return true
  }

  /** Returns all keys, in no particular order. */
  keys(): number[] {
    return this.keyAt.filter((key) => key !== FREE)
  }

  /**
   * Returns the bucket that contains the key, or the free bucket where the key would be inserted.
   */
  private findBucket(key: number): number {
    const { keyAt } = this
    const mask = keyAt.length - 1
    let at = this.homeBucket(key)
    while (keyAt[at] !== key && keyAt[at] !== FREE) at = (at + 1) & mask
    return at
  }

  /**
   * Returns the bucket at which the search for a key starts. Multiplicative hashing spreads out
   * consecutive keys. Without it, they would fill a long run of adjacent buckets that `delete`
   * would have to scan.
   */
  private homeBucket(key: number): number {
    return Math.imul(key, 0x9e3779b1) >>> this.shift
  }

  private put(key: number, value: T): void {
    const at = this.findBucket(key)
    this.keyAt[at] = key
    this.valueAt[at] = value
  }

  private grow(): void {
    const { keyAt, valueAt } = this
    this.keyAt = filledArray(2 * valueAt.length, FREE)
    this.valueAt = filledArray(2 * valueAt.length, undefined)
    this.shift--
    for (const [at, value] of valueAt.entries()) {
      if (value !== undefined) this.put(keyAt[at], value)
    }
  }
}

function filledArray<P>(count: number, empty: P): P[] {
  // `Array.from` is ten times as slow, and `fill` would create an array that is slower to read.
  const array: P[] = []
  while (array.length < count) array.push(empty)
  return array
}
