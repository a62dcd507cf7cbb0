// Defines the runs of sweep.js. See `runFaults` for the fields of a plan.
import { createHash } from 'node:crypto'

const FAULTS = {
  output: (draw) => ({ output: [draw(30, 90)] }),
  input: (draw) => ({ input: [draw(30, 90)], output: [draw(0, 1) * draw(30, 80)] }),
  flap: (draw) => ({ [draw(0, 2) ? 'flap' : 'deaf']: [draw(1, 20), draw(5, 20)] }),
  pause: (draw) => ({ pause: [draw(1, 12), draw(5, 25)] }),
  'hot-key': (draw) => ({ hotKey: [draw(1, 8), draw(5, 20)] }),
  'two-members': (draw) => ({ twoOutputs: [draw(50, 80)] }),
  'all-members': (draw) =>
    draw(0, 1) ? { uniform: [draw(5, 30)] } : { allPause: [draw(1, 6), 40] },
  'second-crash': (draw) => ({ ...halfBroken(draw), crashPeer: [draw(10, 140)] }),
  deploy: (draw) => ({ ...halfBroken(draw), deploy: [draw(20, 45)] }),
  mtu: (draw) => ({ mtu: [draw(1_200, 1_450)] }),
  'lease-store': () => ({ leaseStore: [] }),
}
/** The settings without which a fault would have no effect. */
const SETTINGS = { mtu: { bytes: 3_000 }, 'lease-store': { service: 'lease' } }
const SERVICES = ['available', 'majority', 'lease', 'memory', 'database']
const SIZES = [2, 3, 3, 4, 4, 4, 5, 5, 6, 8]

function halfBroken(draw) {
  return [{ output: [80] }, { flap: [10, 20] }, { pause: [10, 20] }][draw(0, 2)]
}

function randomPlan(kind, seed) {
  const bytes = [...createHash('sha256').update(`${kind} ${seed}`).digest()]
  const draw = (min, max) => min + (bytes.pop() % (max - min + 1))
  const isLarge = seed % 10 === 0
  const nodes = isLarge ? [10, 12, 16, 30][draw(0, 3)] : SIZES[draw(0, SIZES.length - 1)]
  return {
    seed,
    nodes,
    bad: draw(0, nodes - 1),
    service: SERVICES[(isLarge ? draw(0, 4) : seed) % SERVICES.length],
    profile: draw(0, 5) === 0 ? 'wan' : 'lan',
    balance: draw(0, 2) === 0,
    runOn: draw(0, 2) === 0 ? 'any' : undefined,
    faults: FAULTS[kind](draw),
    seconds: 90,
    secondsAfter: 110,
    ...SETTINGS[kind],
  }
}

/** Maps the name of each kind of run to a function that returns the plan for a seed. */
export const KINDS = {}
for (const kind of Object.keys(FAULTS)) KINDS[kind] = (seed) => randomPlan(kind, seed)

// These two services suffer from a yield, so they show whether a mild fault causes one.
for (const [service, rate] of Object.entries({ sessions: 1, loaded: 4 })) {
  const plan = (seed, faults, seconds) => ({
    seed,
    nodes: 3,
    bad: seed % 3,
    service,
    rate,
    faults,
    seconds,
  })
  for (const percent of [5, 10, 20, 30]) {
    const [input, output] = [[percent], [percent]]
    const directions = [{ input }, { output }, { input, output }]
    KINDS[`${service}-loss-${percent}`] = (seed) =>
      plan(seed, directions[Math.floor(seed / 3) % 3], 90)
  }
  for (const minutes of [1, 2, 3, 5, 10]) {
    const pause = [6, 60 * minutes - 6]
    KINDS[`${service}-pause-${minutes}`] = (seed) => plan(seed, { pause }, 60 * minutes + 120)
  }
}
