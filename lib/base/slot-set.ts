/** Sixteen bits fit into a small integer on every platform, so no word is boxed. */
const [WORD_SHIFT, BIT_MASK] = [4, 15]

/**
 * A set of slot numbers with one bit for each slot. A long-lived `Set` that fills and empties during a
 * rebalance leaves tens of kilobytes in the old generation each time, and does so for every ring.
 */
export class SlotSet {
  size = 0
  /** The last word is never 0, so equal sets have equal words. */
  private readonly words: number[] = []

  has(slot: number): boolean {
    const at = slot >> WORD_SHIFT
    return at < this.words.length && (this.words[at] & bitOf(slot)) !== 0
  }

  add(slot: number): void {
    if (this.has(slot)) return
    const { words } = this
    while (words.length <= slot >> WORD_SHIFT) words.push(0)
    words[slot >> WORD_SHIFT] |= bitOf(slot)
    this.size++
  }

  delete(slot: number): void {
    if (!this.has(slot)) return
    const { words } = this
    words[slot >> WORD_SHIFT] ^= bitOf(slot)
    while (words.at(-1) === 0) words.pop()
    this.size--
  }

  /** Removes and returns the highest slot. The set must not be empty. */
  pop(): number {
    const at = this.words.length - 1
    const slot = (at << WORD_SHIFT) + 31 - Math.clz32(this.words[at])
    this.delete(slot)
    return slot
  }

  /** Visits the slots in ascending order. `visit` may delete slots. */
  forEach(visit: (slot: number) => unknown): void {
    for (let slot = 0; slot < this.words.length << WORD_SHIFT; slot++)
      if (this.has(slot)) visit(slot)
  }
}

function bitOf(slot: number): number {
  return 1 << (slot & BIT_MASK)
}
