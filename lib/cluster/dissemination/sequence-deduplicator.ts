/**
 * Maximum number of gaps that are tracked. On overflow, the numbers in the oldest gap are treated
 * as received.
 */
const MAX_GAPS = 1_024
/** An inclusive range of sequence numbers that have not been received. */
interface Gap {
  from: number
  to: number
}

/**
 * Detects duplicates among one sender's sequence numbers, which start at 1. Most numbers arrive
 * roughly in order, so only the gaps are stored. A number is still accepted no matter how late it
 * arrives.
 */
export class SequenceDeduplicator {
  /** The gaps in ascending order. */
  private readonly gaps: Gap[] = []
  private newest = 0

  /** Records a sequence number, and returns false if it is a duplicate. */
  take(number: number): boolean {
    if (number > this.newest) {
      if (number > this.newest + 1) this.gaps.push({ from: this.newest + 1, to: number - 1 })
      if (this.gaps.length > MAX_GAPS) this.gaps.shift()
      this.newest = number
      return true
    }
    const at = this.gaps.findLastIndex(({ from }) => from <= number)
    const gap = this.gaps[at]
    if (gap === undefined || gap.to < number) return false
    const remainingGaps = [
      { from: gap.from, to: number - 1 },
      { from: number + 1, to: gap.to },
    ]
    this.gaps.splice(at, 1, ...remainingGaps.filter(({ from, to }) => from <= to))
    return true
  }
}
