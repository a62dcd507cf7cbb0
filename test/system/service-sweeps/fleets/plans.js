import { Dice, range } from '../helpers.js'
import { drawSeeds, simplifySeeds } from '../seeds.js'
import { CHANGES } from './changes.js'
import { RETRIES, VOTERS } from './conditions.js'
import { FAULTS } from './faults.js'

const MIN_MEMBERS = 16
const MIN_SLOTS = 256
/** The cost of a plan that takes about six seconds of CPU time. */
const BUDGET = 90_000

const SCRIPTS = [
  { steps: ['rollout'] },
  { steps: ['rollout', 'rollout'] },
  { steps: ['rollout', 'rollout', 'rollout'] },
  { steps: ['blue-green switch'] },
  { steps: ['blue-green switch'] },
  { steps: ['halving'] },
  { steps: ['halving'] },
  { steps: ['halving', 'doubling'] },
  { steps: ['doubling', 'halving'] },
  { steps: ['halving', 'rollout'] },
  { steps: ['zone drain'] },
  { steps: ['zone drain'] },
  { steps: ['restarts in place'] },
  { steps: ['restarts in place', 'restarts in place'] },
  { steps: ['withdrawal'] },
  { steps: ['withdrawal', 'halving'] },
  { steps: ['new generation'] },
  { steps: ['new generation'] },
  { steps: [], fault: 'lost machine' },
  { steps: [], fault: 'lost zone' },
  { steps: [], fault: 'lost zone' },
  { steps: [], fault: 'partition' },
  { steps: [], fault: 'partition' },
  { steps: ['rollout'], fault: 'lost machine' },
  { steps: ['rollout'], fault: 'lost zone' },
  { steps: ['rollout'], fault: 'lost zone' },
]
const LARGE_SCRIPTS = [
  { steps: ['halving'] },
  { steps: ['zone drain'] },
  { steps: [], fault: 'lost zone' },
]

function drawRing(dice) {
  const slots = dice.pick([256, 512, 1_024, 1_024, 2_048, 2_048, 4_096, 8_192])
  const mode = dice.pick(['available', 'available', 'available', 'lease', 'majority'])
  const store = dice.pick([undefined, undefined, undefined, undefined, 'memory', 'database'])
  // The memory store has no modes.
  if (store !== undefined) return { slots, mode: store === 'memory' ? 'available' : mode, store }
  const [hasState, hasWorkers] = [dice.next() < 0.7, dice.next() < 0.6]
  return { slots, mode, hasState, hasWorkers, stopMs: dice.pick([0, 20, 200]) }
}

/** Returns the number of pods before each step. */
function sizesOf({ members, steps }) {
  let size = members
  return [members, ...steps.map((step) => (size *= CHANGES[step].growth ?? 1))]
}

/** Estimates the CPU time, which grows with the claims that each pod receives and with the square of the pods. */
function costOf(plan) {
  const { members, steps, fault, rings } = plan
  const sizes = sizesOf(plan)
  const costAt = (size) =>
    rings.reduce((sum, { slots, store }) => {
      return sum + size * (slots + 25 * size) * (store === 'memory' ? 2 : 1)
    }, 0)
  const ofSteps = steps.reduce((sum, step, at) => sum + CHANGES[step].cost * costAt(sizes[at]), 0)
  return ofSteps + (0.5 + (FAULTS[fault]?.cost ?? 0)) * costAt(members)
}

/** A plan that is large in one respect is cut in the others, until it is affordable or cannot be smaller. */
function fitBudget(dice, plan, keeps) {
  for (let turn = 0; turn < 200 && costOf(plan) > BUDGET; turn++) {
    const [ring, cut] = [dice.pick(plan.rings), dice.pick(['slots', 'members', 'members', 'rings'])]
    if (cut === keeps) continue
    if (cut === 'slots') ring.slots = Math.max(MIN_SLOTS, ring.slots / 2)
    if (cut === 'members') plan.members = Math.max(MIN_MEMBERS, plan.members - 4)
    if (cut === 'rings' && plan.rings.length > 1) plan.rings.pop()
  }
}

/** Returns the features that make a plan extreme. Consecutive seeds take turns, so that every range has each kind. */
function drawExtreme(dice, seed) {
  const rings = (count, slots) => range(count).map(() => Object.assign(drawRing(dice), { slots }))
  const stateful = (slots) => [{ slots, mode: 'available', hasState: true, stopMs: 0 }]
  const outage = { steps: [], fault: 'partition', keeps: 'everything' }
  // Every peer connects to a silent pod, so the largest fleets test the limits on connections.
  if (seed % 60 === 30) {
    const [members, faultMs] = [dice.pick([80, 100, 130]), 7_000 + dice.below(3_000)]
    return { ...outage, members, faultMs, rings: stateful(512) }
  }
  // Slots move between the pods of a returning zone while their owners compare their copies.
  if (seed % 30 === 12)
    return { ...outage, members: 36, zones: 'three', faultMs: 40_000, rings: stateful(256) }
  if (seed % 15 === 0) {
    const script = seed % 60 === 0 ? { steps: ['rollout'] } : dice.pick(LARGE_SCRIPTS)
    const members = dice.pick([64, 64, 80, 100])
    return { fault: undefined, ...script, members, rings: rings(1, 512), keeps: 'everything' }
  }
  if (seed % 15 === 5) {
    const script = dice.pick(LARGE_SCRIPTS)
    const slots = dice.pick([4_096, 8_192])
    return { fault: undefined, ...script, rings: rings(1, slots), keeps: 'slots' }
  }
  return seed % 15 === 10 ? { rings: rings(dice.pick([3, 4, 5]), 512), keeps: 'rings' } : {}
}

export function draw(seed) {
  const dice = new Dice(seed)
  const { keeps, ...extreme } = drawExtreme(dice, seed)
  const plan = {
    seed,
    members: dice.pick([16, 20, 24, 24, 32, 40, 48]),
    zones: dice.pick(['none', 'two', 'three', 'three', 'three', 'uneven']),
    podsPerMachine: dice.pick([1, 2, 4]),
    ids: dice.pick(['short', 'long']),
    latencyMs: dice.pick([0.1, 0.5, 1, 3]),
    bootMs: dice.pick([500, 1_000, 2_000]),
    pauseMs: dice.pick([0, 0, 2_000]),
    faultAfterMs: dice.below(4_000),
    faultMs: dice.pick([4_000, 8_000, 12_000, 25_000, 40_000, 40_000]),
    uses: dice.some({ keys: 0.5, loss: 0.2 }),
    rings: range(dice.pick([1, 1, 1, 2, 3])).map(() => drawRing(dice)),
    ...dice.pick(SCRIPTS),
    ...extreme,
  }
  // With fewer than three zones, the fault could hit only a machine.
  if (plan.fault === 'lost zone' && ['none', 'two'].includes(plan.zones)) plan.zones = 'three'
  if (keeps !== 'everything') fitBudget(dice, plan, keeps)
  plan.faultMs = Math.min(plan.faultMs, RETRIES.maxFaultMs(plan))
  const sizes = sizesOf(plan)
  const starts = plan.steps.reduce((sum, step, at) => sum + CHANGES[step].starts * sizes[at], 0)
  // A fault could hit the only seed, without which no pod can replace the lost pods.
  const needsSeed = plan.fault !== undefined && plan.steps.length > 0
  const seeds = needsSeed ? {} : drawSeeds(dice, VOTERS.count)
  return { ...plan, ...seeds, nodes: plan.members + Math.ceil(starts) + plan.steps.length }
}

/** Yields changes that make a plan simpler. */
export function* simplify({ rings, steps, uses, members, ...rest }) {
  yield* simplifySeeds(rest)
  for (const at of range(rings.length > 1 ? rings.length : 0))
    yield { rings: rings.toSpliced(at, 1) }
  for (const at of range(steps.length)) yield { steps: steps.toSpliced(at, 1) }
  for (const name of uses) yield { uses: uses.filter((other) => other !== name) }
  if (members > MIN_MEMBERS) yield { members: Math.max(MIN_MEMBERS, members >> 1) }
}
