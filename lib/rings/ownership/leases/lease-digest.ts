import { fmix32 } from '../../../base/hash.js'
import type { Term } from '../model/term.js'

const HIGH_SEED = 0x243f6a88
const LOW_SEED = 0x13198a2e

/**
 * A 63-bit hash of a set of leases, which does not depend on the order in which the leases were
 * added. An owner and a voter compare their digests to confirm that they mean the same leases.
 */
export class LeaseDigest {
  /** The number of leases in the set. */
  size = 0
  private high = 0
  private low = 0

  get value(): bigint {
    return (BigInt(this.high >>> 1) << 32n) | BigInt(this.low >>> 0)
  }

  add(slot: number, term: Term): void {
    this.toggle(slot, term)
    this.size++
  }

  /** Removes a lease that was added earlier. */
  remove(slot: number, term: Term): void {
    this.toggle(slot, term)
    this.size--
  }

  private toggle(slot: number, term: Term): void {
    const [upper, lower] = [Number(term >> 32n), Number(BigInt.asIntN(32, term))]
    this.high ^= fmix32(fmix32(fmix32(slot ^ HIGH_SEED) ^ upper) ^ lower)
    this.low ^= fmix32(fmix32(fmix32(slot ^ LOW_SEED) ^ lower) ^ upper)
  }
}
