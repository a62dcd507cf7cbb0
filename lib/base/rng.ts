import { fmix32 } from './hash.js'

/**
 * A seeded pseudo-random number generator, which makes simulations reproducible. It is not
 * cryptographically secure. It hashes a Weyl sequence as SplitMix does (Steele et al., OOPSLA
 * 2014), and uses two 32-bit counters to get a period of 2⁶⁴.
 */
export class Rng {
  private low: number
  private high: number

  constructor(seedLow: number, seedHigh = 0) {
    this.low = seedLow | 0
    this.high = fmix32(seedHigh ^ 0x5bd1e995)
  }

  /** Returns a random signed 32-bit integer. */
  next(): number {
    this.low = (this.low + 0x9e3779b9) | 0
    // The high counter advances once for each full cycle of the low counter.
    if (this.low === 0) this.high = (this.high + 0x6a09e667) | 0
    return fmix32(fmix32(this.low) ^ this.high)
  }

  /** Returns a uniformly distributed number in [0, 1), with 32 bits of precision. */
  fraction(): number {
    return (this.next() >>> 0) / 4_294_967_296
  }

  /** Returns a random integer from 0 to `bound` − 1. The bias is less than `bound` / 2³². */
  below(bound: number): number {
    return Math.floor(this.fraction() * bound)
  }
}
