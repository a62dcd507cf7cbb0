// Draws the steps of a plan against a model of the cluster, so that each step is possible after those before it.
import { range } from '../helpers.js'
import { CHANGES } from './changes.js'
import { STEP_CONDITIONS } from './conditions.js'

const OPPOSITES = { leave: 'join', drain: 'weight', withdraw: 'return' }
/** A step can wait for one of these events of a handoff, which a random time would rarely hit. */
const MOMENTS = ['release', 'packs', 'finalizes', 'acquire', 'unpacks']

const STARTED = { cluster: {}, ring: { owned: [] }, isServing: true, weight: 1, isWithdrawn: false }
const start = (member) => Object.assign(member, STARTED)

/** How each finished change alters the model, which has the properties that `canApply` reads from a run. */
const EFFECTS = {
  join: start,
  restart: start,
  leave: (member) =>
    Object.assign(member, { cluster: undefined, ring: undefined, isServing: false }),
  reopen: (member) => (member.isWithdrawn = false),
  drain: (member) => (member.weight = 0),
  weight: (member) => (member.weight = 1),
  withdraw: (member) => (member.isWithdrawn = true),
  return: (member) => (member.isWithdrawn = false),
  generation(member, model) {
    model.ringConfig.generation++
    start(member)
  },
  // The run chooses the voters, so any serving member may have become one.
  voters: (_member, model) => (model.voters = model.serving.map(({ index }) => index)),
}

function modelOf(plan) {
  return {
    plan,
    world: { now: Infinity },
    ringConfig: { generation: 0 },
    voters: [0, 1, 2],
    members: range(plan.members).map((index) => start({ index, servingSince: 0 })),
    get serving() {
      return this.members.filter(({ isServing }) => isServing)
    },
  }
}

export const canApply = (change, member, run) =>
  CHANGES[change].isPossible(member, run) &&
  STEP_CONDITIONS.every(({ allows }) => allows(change, member, run))

export function drawSteps(dice, cluster, changes) {
  const model = modelOf(cluster)
  const membersFor = (change) => model.members.filter((member) => canApply(change, member, model))
  const possibleOf = (names) => names.filter((change) => membersFor(change).length > 0)
  const kinds = range(2).map(() => dice.pick(possibleOf(changes)))
  // Most plans also need a change that moves slots.
  const choices = [
    ...kinds,
    ...kinds.flatMap((kind) => OPPOSITES[kind] ?? []),
    dice.pick(['restart', 'weight']),
  ]
  const longestGapMs = dice.pick([300, 3_000, 8_000])
  return range(dice.pick([3, 5, 8])).map(() => {
    const change = dice.pick(possibleOf(choices))
    const member = dice.pick(membersFor(change))
    EFFECTS[change]?.(member, model)
    return {
      change,
      member: member.index,
      afterMs: Math.round(dice.next() ** 2 * longestGapMs),
      moment: dice.next() < 0.3 ? dice.pick(MOMENTS) : undefined,
    }
  })
}
