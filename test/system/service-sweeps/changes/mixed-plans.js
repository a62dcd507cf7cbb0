// Draws the plans in which one ring runs work of very different durations, and sets at most `slowestMs`.
import { Dice } from '../helpers.js'
import { drawSteps } from './steps.js'

const FEATURES = {
  carry: 0.75,
  finalize: 0.2,
  signals: 0.6,
  varies: 0.5,
  overlap: 0.3,
  settles: 0.4,
  newIds: 0.3,
  sharedKeys: 0.4,
}
const CHANGES = ['restart', 'restart', 'leave', 'leave', 'leave', 'drain', 'weight']
const HOOKS_MS = [0, 20, 300, 500]
const SLOWEST_MS_SHARE = 0.4
const MAX_STEPS = 3
const MAX_SLOTS_PER_MEMBER = 256

export function drawMixed(seed) {
  const dice = new Dice(seed)
  const layer = dice.pick(['routes', 'routes', 'http'])
  const mode = dice.pick(['available', 'available', 'majority', 'lease'])
  // A large plan tests whether a leave has the time for its hooks, so each of its two members has many.
  const isLarge = mode !== 'majority' && dice.next() < 0.25
  const members = mode === 'majority' ? 4 : dice.pick(isLarge ? [2] : [2, 2, 3])
  const cluster = { mode, members, latencyMs: dice.pick([0.2, 1, 1, 20]), startGapMs: 0 }
  const slots = isLarge ? 2 * MAX_SLOTS_PER_MEMBER : dice.pick([4, 16, 64])
  const uses = dice.some({
    ...FEATURES,
    crowd: layer === 'routes' && !isLarge ? 0.8 : 0,
    ...(isLarge && { carry: 1, pool: 0.6 }),
  })
  const releasesMs = uses.includes('pool') ? [300] : HOOKS_MS.slice(isLarge ? 2 : 0)
  const [job, poll] = dice.pick([
    [0, 30_000],
    [60_000, 30_000],
    ...(isLarge
      ? []
      : [
          [120_000, 0],
          [60_000, 0],
          [0, 30_000],
          [0, 0],
        ]),
  ])
  return {
    seed,
    layer,
    timeouts: 'mixed',
    ring: `ring-${seed % 1_000}`,
    ...cluster,
    // The last node is the gateway.
    nodes: members + 1,
    uses,
    slowMs: {
      handler: dice.pick([...(job + poll > 0 ? [0, 1_000] : []), 4_000, 8_000]),
      release: dice.pick(releasesMs),
      acquire: dice.pick(HOOKS_MS),
      finalize: dice.pick(HOOKS_MS),
    },
    mix: {
      ms: { quick: dice.pick([0, 2, 50]), job, poll },
      slowEveryMs: dice.pick([500, 2_000]),
      busyShare: dice.pick([isLarge ? 0.9 : 0.25, 0.6, 1]),
      // An owner treats its first long run differently, because it has not measured such a run yet.
      warmUpMs: dice.pick([5_000, 1.5 * Math.max(job, poll, 5_000)]) + (isLarge ? 10_000 : 0),
      setsSlowestMs: new Dice(-seed).next() < SLOWEST_MS_SHARE,
    },
    slots,
    ringOptions: {},
    steps: drawSteps(dice, cluster, CHANGES).slice(0, isLarge ? 2 : MAX_STEPS),
  }
}

/** Yields changes that make the mix of a plan simpler. */
export function* simplifyMix({ mix }) {
  if (mix?.setsSlowestMs) yield { mix: { ...mix, setsSlowestMs: false } }
  for (const [kind, ms] of Object.entries(mix?.ms ?? {}))
    if (ms > 0) yield { mix: { ...mix, ms: { ...mix.ms, [kind]: 0 } } }
}
