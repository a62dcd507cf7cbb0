/** Draws whether a member is the only seed, and how much later than planned that seed starts. */
export function drawSeeds(dice, onlySeed) {
  return dice.next() < 0.35 ? { onlySeed, seedDelayMs: dice.pick([0, 0, 8_000, 20_000]) } : {}
}

/** Yields the simpler forms of a plan's seeds. */
export function* simplifySeeds({ onlySeed, seedDelayMs }) {
  if (seedDelayMs > 0) yield { seedDelayMs: 0 }
  if (onlySeed !== undefined) yield { onlySeed: undefined }
}
