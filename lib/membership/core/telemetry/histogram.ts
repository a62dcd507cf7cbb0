/** A snapshot of a histogram. */
export interface HistogramView {
  readonly count: number
  readonly sum: number
  readonly max: number
  /**
   * Cumulative bucket counts in ascending order. Each pair gives the number of values less than or
   * equal to `bound`, and the last pair includes all values.
   */
  readonly atMost: readonly (readonly [bound: number, count: number])[]
}

const BUCKETS = 24

/**
 * A histogram with the bucket bounds 0, 1, 2, 4 and so on up to 2²². Larger values go into the last
 * bucket.
 */
export class Histogram {
  private readonly counts = new Float64Array(BUCKETS)
  private count = 0
  private sum = 0
  private max = 0

  /** Records one value. */
  add(value: number): void {
    const whole = Math.max(0, Math.ceil(value))
    // The buckets hold 0, 1, 2, 3 to 4, 5 to 8, and so on.
    const bucket = whole < 2 ? whole : 33 - Math.clz32(whole - 1)
    this.counts[Math.min(BUCKETS - 1, bucket)]++
    this.count++
    this.sum += value
    this.max = Math.max(this.max, value)
  }

  /** The values recorded so far. */
  get view(): HistogramView {
    const atMost: [number, number][] = []
    let below = 0
    for (let i = 0; i < BUCKETS; i++) {
      below += this.counts[i]
      if (this.counts[i] > 0) atMost.push([i === 0 ? 0 : 2 ** (i - 1), below])
    }
    return { count: this.count, sum: this.sum, max: this.max, atMost }
  }
}
