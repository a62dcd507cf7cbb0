import { fmix32 } from '../../../base/hash.js'

/**
 * A keyed pseudo-random permutation of the integers from 0 to `size` − 1 that uses constant memory.
 * It determines the order of probes and gossip. A shuffled list per node would instead need O(n²)
 * memory in a simulation of n nodes.
 *
 * Each element is computed by applying a four-round Feistel network repeatedly until the result is
 * below `size` (cycle walking, from Black and Rogaway, CT-RSA 2002).
 */
export class Permutation {
  size = 0
  private key = 0
  private halfBits = 1
  private mask = 1

  /** Selects a permutation of the given size. Each key produces a different order. */
  reset(size: number, key: number): void {
    this.size = size
    this.key = key
    // The Feistel network permutes at most 4 × `size` values, so `at` needs at most four iterations
    // on average.
    this.halfBits = Math.max(1, (32 - Math.clz32(Math.max(1, size - 1)) + 1) >> 1)
    this.mask = (1 << this.halfBits) - 1
  }

  /** Returns the element at `position`, which must be less than `size`. */
  at(position: number): number {
    let value = position
    do value = this.shuffle(value)
    while (value >= this.size)
    return value
  }

  private shuffle(value: number): number {
    let left = value >>> this.halfBits
    let right = value & this.mask
    for (let round = 1; round <= 4; round++) {
      const mixed = left ^ (fmix32(right ^ this.key ^ Math.imul(round, 0x9e3779b1)) & this.mask)
      left = right
      right = mixed
    }
    return (left << this.halfBits) | right
  }
}
