// The planned changes. `isPossible` says only whether the call makes sense for a member in its current state. What
// the guarantee demands in addition is in conditions.js.
import { wait } from '../helpers.js'

const isRunning = ({ cluster }) => cluster !== undefined
const hasRing = ({ ring }) => ring !== undefined

function setWeight(member, weight, run) {
  if (member.weight === 0) member.ableSince = run.world.now
  member.weight = weight
  member.node.run(() => member.cluster.setTraits({ weight }))
}

function setWithdrawn(member, isWithdrawn, run) {
  member.ableSince = run.world.now
  member.isWithdrawn = isWithdrawn
  member.node.run(() => member.ring.setWithdrawn(isWithdrawn))
}

/** The change includes the time away, so that no later step starts the member too early. */
async function leave(member, run) {
  await member.leave()
  if (member.keepsId) await wait(run.plan.awayMs ?? 0)
}

async function restart(member, run) {
  await leave(member, run)
  await member.join()
}

async function reopen(member, run) {
  await member.leaveRing()
  await wait(run.plan.awayMs ?? 0)
  await member.openRing()
}

async function changeVoters(member, run) {
  const candidates = run.serving.map(({ index }) => index)
  while (candidates.length > 3) candidates.splice(run.dice.below(candidates.length), 1)
  run.log(member, 'proposes the voters', `${candidates}`)
  run.nextVoters = candidates
  try {
    await member.call(() => member.ring.changeVoters(candidates.map((index) => `m${index}`)))
    run.voters = candidates
    run.nextVoters = undefined
  } catch (error) {
    run.fail(`changeVoters ${error.code}`, error.message)
  }
}

/**
 * `vacates` marks the changes that take all slots from a member, and `closes` those that close its ring. `needs` names
 * the feature that a change acts on.
 */
export const CHANGES = {
  join: { isPossible: (member) => !isRunning(member), apply: (member) => member.join() },
  leave: {
    vacates: true,
    closes: true,
    // Without the only seed, no member could join again.
    isPossible: (member, run) => isRunning(member) && member.index !== run.plan.onlySeed,
    apply: leave,
  },
  restart: { vacates: true, closes: true, isPossible: isRunning, apply: restart },
  reopen: {
    vacates: true,
    closes: true,
    isPossible: hasRing,
    apply: reopen,
  },
  drain: {
    vacates: true,
    isPossible: (member) => isRunning(member) && member.weight > 0,
    apply: (member, run) => setWeight(member, 0, run),
  },
  weight: {
    isPossible: isRunning,
    apply: (member, run) => setWeight(member, member.weight === 1 ? 4 : 1, run),
  },
  zone: {
    isPossible: isRunning,
    apply: ({ node, cluster }, { dice }) =>
      node.run(() => cluster.setTraits({ zone: dice.pick(['a', 'b', 'c']) })),
  },
  withdraw: {
    vacates: true,
    isPossible: (member) => hasRing(member) && !member.isWithdrawn,
    apply: (member, run) => setWithdrawn(member, true, run),
  },
  return: {
    isPossible: (member) => hasRing(member) && member.isWithdrawn,
    apply: (member, run) => setWithdrawn(member, false, run),
  },
  keys: {
    needs: 'eachKey',
    isPossible: hasRing,
    apply: (_member, { parts }) => parts.forEach((part) => part.changeKeys?.()),
  },
  hooks: {
    needs: 'carry',
    isPossible: hasRing,
    apply: ({ node, local }) => node.run(local.replaceHooks),
  },
  generation: {
    vacates: true,
    closes: true,
    isPossible: (member, run) =>
      isRunning(member) && run.ringConfig.generation === 0 && !run.nextVoters,
    apply(member, run) {
      run.ringConfig = { generation: 1, voters: run.voters }
      return restart(member, run)
    },
  },
  voters: {
    isPossible: (member, run) =>
      run.plan.mode === 'majority' &&
      member.isServing &&
      run.serving.length >= 3 &&
      !run.nextVoters,
    apply: changeVoters,
  },
}
