import { Dice, range } from '../helpers.js'
import { drawSeeds, simplifySeeds } from '../seeds.js'
import { CHANGES } from './changes.js'
import { PLAN_CONDITIONS, setsTimeouts } from './conditions.js'
import { durationsOf } from './durations.js'
import { drawMixed, simplifyMix } from './mixed-plans.js'
import { drawSteps } from './steps.js'

const COMMON_FEATURES = {
  requests: 0.9,
  quick: 0.4,
  crowd: 0.1,
  signals: 0.6,
  varies: 0.5,
  overlap: 0.4,
  settles: 0.3,
  newIds: 0.3,
  keys: 0.1,
  callsCache: 0.25,
}
const RING_FEATURES = {
  ...COMMON_FEATURES,
  carry: 0.55,
  finalize: 0.4,
  objects: 0.25,
  listeners: 0.25,
  each: 0.35,
  eachKey: 0.2,
  detached: 0.15,
  stateless: 0.4,
  callsRoute: 0.2,
  callsEntity: 0.1,
  balance: 0.05,
  stopAll: 0.3,
}
const COMMON_CHANGES = ['restart', 'restart', 'leave', 'leave', 'drain', 'weight', 'zone']
const RING_CHANGES = [
  ...COMMON_CHANGES,
  'withdraw',
  'keys',
  'hooks',
  'generation',
  'voters',
  'voters',
]

/** The probability of each feature, and the changes, for each layer of the service. */
const LAYERS = {
  routes: {
    features: { ...RING_FEATURES, runs: 0.3, exclusive: 0.25, cache: 0.2 },
    changes: [...RING_CHANGES, 'reopen', 'withdraw'],
  },
  http: {
    features: {
      ...RING_FEATURES,
      fetch: 0.25,
      sockets: 0.4,
      posts: 0.7,
      streams: 0.2,
      large: 0.05,
      addressOf: 0.15,
    },
    changes: RING_CHANGES,
  },
  entities: {
    features: {
      ...COMMON_FEATURES,
      database: 0.5,
      nested: 0.4,
      twoTypes: 0.4,
      messages: 0.4,
      alarms: 0.3,
      tasks: 0.3,
      runners: 0.7,
      watchers: 0.3,
      sockets: 0.25,
    },
    changes: COMMON_CHANGES,
  },
}
const CALLBACKS = [
  'release',
  'acquire',
  'finalize',
  'open',
  'close',
  'stop',
  'onPrepare',
  'onRelease',
]
/**
 * How a service chooses its timeouts. Consecutive seeds take turns, so that every range has the same shares.
 *
 *     defaults    The service sets nothing, and its handlers take 1 to 8 s.
 *     leaveMs     The service sets no ring option, but raises `leaveMs` for handlers of up to 30 s, or for its hooks.
 *     slowestMs   The service sets only that option.
 *     extended    The service sets `slowestMs`, and the longer timeouts that its hooks or features need.
 *     formulas    The service derives each timeout from its slowest handler, without `slowestMs`.
 */
const TIMEOUTS = [
  'defaults',
  'slowestMs',
  'formulas',
  'formulas',
  'extended',
  'leaveMs',
  'formulas',
  'formulas',
]
/** This number shares no factor with the length of `TIMEOUTS`, so the other plans keep their shares. */
const SEEDS_PER_MIXED_PLAN = 5
const HANDLERS_MS = [0, 100, 100, 500, 1_000, 1_700, 2_000, 2_000, 4_000, 8_000, 9_500, 30_000]
const SLOWEST_MS = [100, 500, 2_000, 4_000, 8_000, 14_000, 20_000, 30_000]
const FIXED_HANDLERS_MS = {
  defaults: [1_000, 2_000, 4_000, 6_000, 8_000],
  leaveMs: SLOWEST_MS,
  slowestMs: SLOWEST_MS,
}
const RING_LAYERS = ['routes', 'routes', 'routes', 'http', 'http']
/** A set of steps can rule out every service, as a new generation does with the default timeouts. */
const MAX_SERVICES = 2_000

function drawService(dice, layer, fixedHandlerMs) {
  const uses = dice.some(LAYERS[layer].features)
  const handler = fixedHandlerMs ?? dice.pick(HANDLERS_MS)
  const slowShare = layer === 'entities' ? 0 : dice.pick([0, 0.2, 0.4])
  const slow = CALLBACKS.filter(() => dice.next() < slowShare)
  const slowMs = Object.fromEntries(
    slow.map((name) => [name, dice.pick([20, 300, 1_000, 5_000, 9_500])]),
  )
  if (uses.includes('cache')) slowMs.load = dice.pick([10, 500])
  const isCrowded = uses.includes('crowd') && layer === 'routes'
  return {
    uses,
    slowMs: { handler, ...slowMs },
    slots: isCrowded ? 256 : dice.pick([1, 4, 16, 16, 16, 64]),
    callers: dice.pick(handler === 100 ? [2, 25] : [1, 2, 4]),
    ringOptions: dice.pick([{}, {}, {}, {}, { batchMs: 500 }, { movesMax: 4 }]),
  }
}

function fitsTimeouts(plan) {
  const { handlerMs } = durationsOf(plan)
  if (plan.timeouts === 'defaults') return handlerMs >= 1_000
  if (plan.timeouts === 'slowestMs') return !setsTimeouts(plan)
  return plan.timeouts !== 'extended' || (handlerMs > 0 && setsTimeouts(plan))
}

const hasNeededFeatures = ({ steps, uses }) =>
  steps.flatMap(({ change }) => CHANGES[change].needs ?? []).every((name) => uses.includes(name))

/** A stateless service skips the checks of ownership, which these features need. */
const STATEFUL_FEATURES = ['carry', 'finalize', 'objects', 'exclusive', 'signals', 'streams']
const isConsistent = ({ uses }) =>
  !uses.includes('stateless') || !STATEFUL_FEATURES.some((name) => uses.includes(name))

export const isAllowed = (plan) =>
  hasNeededFeatures(plan) && isConsistent(plan) && PLAN_CONDITIONS.every(({ holds }) => holds(plan))

/** Each plan uses only some features and changes, so that none of them hides the failures of the others. */
export function draw(seed) {
  if (seed % SEEDS_PER_MIXED_PLAN === 0) return drawMixed(seed)
  const [dice, restartDice] = [new Dice(seed), new Dice(-seed)]
  const timeouts = TIMEOUTS[seed % TIMEOUTS.length]
  const layer = timeouts === 'formulas' && dice.below(3) === 0 ? 'entities' : dice.pick(RING_LAYERS)
  const mode = dice.pick(['available', 'majority', 'lease'])
  const members = dice.pick([mode === 'majority' ? 4 : 2, 3, 3, 4, 5])
  const cluster = {
    mode,
    members,
    latencyMs: dice.pick([0.2, 1, 1, 20]),
    startGapMs: dice.pick([0, 1_100, 1_100, 2_500]),
    // How long a member stays away before it returns under the same id.
    awayMs: restartDice.pick([0, 0, 300, 1_500]),
    ...drawSeeds(restartDice, 0),
  }
  // Quick handlers meet more conditions, so they would prevail if each attempt drew the duration again.
  const handlerMs =
    timeouts in FIXED_HANDLERS_MS ? dice.pick(FIXED_HANDLERS_MS[timeouts]) : undefined
  for (let steps, attempt = 0; ; attempt++) {
    if (attempt % MAX_SERVICES === 0) steps = drawSteps(dice, cluster, LAYERS[layer].changes)
    const plan = {
      seed,
      layer,
      timeouts,
      ring: `ring-${seed % 1_000}`,
      ...cluster,
      ...drawService(dice, layer, handlerMs),
      steps,
    }
    // The memory store has no modes.
    if (layer === 'entities' && !plan.uses.includes('database')) plan.mode = 'available'
    if (isAllowed(plan) && fitsTimeouts(plan)) return plan
  }
}

/** Yields changes that make a plan simpler. */
export function* simplify({
  steps,
  uses,
  slowMs,
  slots,
  members,
  mode,
  ringOptions,
  latencyMs,
  callers,
  ...rest
}) {
  yield* simplifySeeds(rest)
  yield* simplifyMix(rest)
  if (steps.length > 3) yield { steps: steps.slice(0, steps.length >> 1) }
  for (const name of uses) yield { uses: uses.filter((other) => other !== name) }
  for (const name of Object.keys(slowMs)) {
    yield { slowMs: Object.fromEntries(Object.entries(slowMs).filter(([other]) => other !== name)) }
  }
  for (const at of range(steps.length).toReversed()) yield { steps: steps.toSpliced(at, 1) }
  if (Object.keys(ringOptions).length > 0) yield { ringOptions: {} }
  if (mode !== 'available') yield { mode: 'available' }
  if (slots > 1) yield { slots: slots / 4 }
  if (members > 2) yield { members: members - 1 }
  if (callers > 1) yield { callers: callers >> 1 }
  if (latencyMs !== 1) yield { latencyMs: 1 }
}
