import { fmix32 } from '../../lib/base/hash.js'

/**
 * Returns a pseudo-random number in [0, 1). This is a counter-based generator (Salmon et al., SC
 * 2011), so the result depends only on the arguments and not on earlier calls. Removing one fault
 * from a run therefore does not change the random numbers that the other faults use.
 */
export function draw(
  seed: number,
  purpose: number,
  source: number,
  target: number,
  count: number,
): number {
  const who = fmix32(Math.imul(source + 1, 0x9e3779b1) ^ fmix32(target ^ purpose))
  return (fmix32(fmix32((who + count) | 0) ^ seed) >>> 0) / 4_294_967_296
}
