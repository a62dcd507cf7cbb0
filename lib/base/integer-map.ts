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
export class ShortLivedMap<T extends {}> {
  /** A power of two of places, at most half of them taken. */
  private numbersAt = places<number>(16, FREE)
  private things = places<T | undefined>(16, undefined)
  private count = 0
  /** 32, less the bits of a place. */
  private shift = 28

  get size(): number {
    return this.count
  }

  get(number: number): T | undefined {
    return this.things[this.placeOf(number)]
  }

  /** `number`: 0 or more; nothing must have it now. */
  add(number: number, thing: T): void {
    if (2 * this.count >= this.things.length) this.grow()
    this.put(number, thing)
    this.count++
  }

  /** Whether there was such a thing. */
  delete(number: number): boolean {
    const { numbersAt, things } = this
    const last = things.length - 1
    let free = this.placeOf(number)
    if (numbersAt[free] === FREE) return false
    // What follows without a gap moves up, unless it would come to lie before where its search begins.
    for (let at = (free + 1) & last; numbersAt[at] !== FREE; at = (at + 1) & last) {
      const isBetween = ((at - this.firstOf(numbersAt[at])) & last) < ((at - free) & last)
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
  numbers(): number[] {
    return this.numbersAt.filter((number) => number !== FREE)
  }

  /** The place of the thing with this number, or where it would be put. */
  private placeOf(number: number): number {
    const { numbersAt } = this
    const last = numbersAt.length - 1
    let at = this.firstOf(number)
    while (numbersAt[at] !== number && numbersAt[at] !== FREE) at = (at + 1) & last
    return at
  }

  /**
   * The place where the search for a number begins. Numbers in a row come to lie apart, by Knuth's
   * multiplicative hashing: without gaps, `delete` would have to look at all that follow.
   */
  private firstOf(number: number): number {
    return Math.imul(number, 0x9e3779b1) >>> this.shift
  }

  private put(number: number, thing: T): void {
    const at = this.placeOf(number)
    this.numbersAt[at] = number
    this.things[at] = thing
  }

  private grow(): void {
    const { numbersAt, things } = this
    this.numbersAt = places(2 * things.length, FREE)
    this.things = places(2 * things.length, undefined)
    this.shift--
    for (const [at, thing] of things.entries()) {
      if (thing !== undefined) this.put(numbersAt[at], thing)
    }
  }
}

function places<P>(count: number, empty: P): P[] {
  return Array.from({ length: count }, () => empty)
}
