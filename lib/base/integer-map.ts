const FREE = -1

/**
 * Maps numbers to things that come and go quickly, such as calls under way.
 *
 * Under such a load a real Map keeps garbage alive. V8 moves its entries to a new table again and again,
 * and each old table refers to the next one. Once a garbage collection has counted one of them as old, it
 * keeps all later ones, and what was in them, until the next major collection.
 *
 * Open addressing with linear probing: Knuth, The Art of Computer Programming, volume 3, section 6.4,
 * algorithms L and R.
 */
export class IntegerMap<T extends {}> {
  /** A power of two of places, at most half of them taken. */
  private keyAt = filledArray<number>(16, FREE)
  private valueAt = filledArray<T | undefined>(16, undefined)
  private count = 0
  /** 32, less the bits of a place. */
  private shift = 28

  get size(): number {
    return this.count
  }

  get(key: number): T | undefined {
    return this.valueAt[this.findBucket(key)]
  }

  /** `number`: 0 or more; nothing must have it now. */
  add(key: number, value: T): void {
    if (2 * this.count >= this.valueAt.length) this.grow()
    this.put(key, value)
    this.count++
  }

  /** Whether there was such a thing. */
  delete(key: number): boolean {
    const { keyAt: numbersAt, valueAt: things } = this
    const mask = things.length - 1
    let free = this.findBucket(key)
    if (numbersAt[free] === FREE) return false
    // What follows without a gap moves up, unless it would come to lie before where its search begins.
    for (let at = (free + 1) & mask; numbersAt[at] !== FREE; at = (at + 1) & mask) {
      const isBetween = ((at - this.homeBucket(numbersAt[at])) & mask) < ((at - free) & mask)
      if (isBetween) continue
      numbersAt[free] = numbersAt[at]
      things[free] = things[at]
      free = at
    }
    numbersAt[free] = FREE
    things[free] = undefined
    this.count--
    return true
  }

  /** The numbers of all things, in any order. */
  keys(): number[] {
    return this.keyAt.filter((key) => key !== FREE)
  }

  /** The place of the thing with this number, or where it would be put. */
  private findBucket(key: number): number {
    const { keyAt: numbersAt } = this
    const mask = numbersAt.length - 1
    let at = this.homeBucket(key)
    while (numbersAt[at] !== key && numbersAt[at] !== FREE) at = (at + 1) & mask
    return at
  }

  /**
   * The place where the search for a number begins. Numbers in a row come to lie apart, by Knuth's
   * multiplicative hashing: without gaps, `delete` would have to look at all that follow.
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
    const { keyAt: numbersAt, valueAt: things } = this
    this.keyAt = filledArray(2 * things.length, FREE)
    this.valueAt = filledArray(2 * things.length, undefined)
    this.shift--
    for (const [at, value] of things.entries()) {
      if (value !== undefined) this.put(numbersAt[at], value)
    }
  }
}

function filledArray<P>(count: number, empty: P): P[] {
  return Array.from({ length: count }, () => empty)
}
