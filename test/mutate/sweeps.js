// Runs the built-in scenarios with several seeds, starting with the scenarios of the given layer.
// It then simulates clusters of user processes and malicious members. Exits with 1 as soon as a run
// fails or a scenario exceeds its budget.
import { newIdentity } from '../../lib/network/encryption/index.js'
import { run, simulate } from '../../sim/index.js'
import { planOf } from '../../sim/scenarios/scenario.js'
import { shippedScenarios } from '../../sim/scenarios/shipped.js'
import { spentOf } from '../../sim/runs/budget.js'

const [layer] = process.argv.slice(2)
/**
 * Number of seeds per scenario. Scenarios that belong to the mutated layer and inject random faults
 * get more seeds, so that rare failures are found.
 */
const SEEDS = 6
const SEEDS_OF_LAYER = 50
/** Scenarios that take more than half a second per run. */
const LONG = [
  'thousand',
  'three-hundred',
  'witnesses',
  'calm-majority',
  'minority-leave',
  'heal-split',
]

const ofRings = /^lib\/(rings|state)\b/.test(layer)
const rank = ({ name, plan }) =>
  (LONG.includes(name) ? 4 : 0) + ((plan.ring !== undefined) === ofRings ? 0 : 1)
const scenarios = shippedScenarios().toSorted((a, b) => rank(a) - rank(b))
const figures = new Map(scenarios.map(({ name }) => [name, []]))

function seedsOf(scenario) {
  if (LONG.includes(scenario.name)) return 1
  if (scenario.swarm !== undefined) return rank(scenario) === 0 && ofRings ? SEEDS_OF_LAYER : SEEDS
  // Without random faults, runs with different seeds are very similar, so few seeds are enough.
  return Object.keys(scenario.budget).length > 0 ? SEEDS : 2
}

for (let seed = 1; seed <= SEEDS_OF_LAYER; seed++) {
  for (const scenario of scenarios) {
    const { name } = scenario
    if (seed > seedsOf(scenario)) continue
    const outcome = run(planOf(scenario, seed), seed, { expect: scenario.expect })
    if (outcome.verdict !== 'pass') fail(`${name}, seed ${seed}: ${outcome.verdict}`)
    figures.get(name).push(outcome.figures)
  }
}
for (const { name, budget } of scenarios) {
  if (LONG.includes(name)) continue
  const above = spentOf(budget, figures.get(name)).find(({ ok }) => !ok)
  if (above !== undefined) fail(`${name}: ${above.figure} ${above.part} ${above.got}`)
}

const keys = [Buffer.alloc(32, 1).toString('base64')]
const identities = Array.from({ length: 6 }, newIdentity)

// Partition a cluster that uses encryption and signed identities. One member is then killed,
// diagnosed and restarted. Finally, another process takes over the id of a member.
await simulate({ nodes: 7, seed: 1 }, async (world) => {
  const join = (i, identity = identities[i]) =>
    world.join(i, { keys, identity, id: `member-${i % 6}` })
  const clusters = await Promise.all(identities.map((_, i) => join(i)))
  const all = (count) => () => clusters.every(({ members }) => members.length === count)
  await world.until(all(6), 5_000)
  const heal = world.partition([
    [0, 1, 2],
    [3, 4, 5, 6],
  ])
  await world.until(all(3), 10_000)
  heal()
  await world.until(all(6), 30_000)

  world.kill(5)
  clusters.length = 5
  await world.until(all(5), 3_000)
  const notesOf = (id) => clusters[0].explain(id).events.map(({ what }) => what)
  if (!notesOf('member-5').includes('declared faulty')) fail('nobody knows why member-5 is dead')
  if (notesOf('member-1').includes('declared faulty')) fail('member-1 has never died')
  clusters.push(await join(5))
  await world.until(all(6), 5_000)

  const lost = new Promise((resolve) => clusters[0].on('superseded', resolve))
  clusters.push(await join(6, identities[0]))
  await lost
  clusters.shift()
  await world.until(all(6), 30_000)
}).catch((error) => fail(error.message))

// When two processes start with the same id in the same second, one of them must shut down, and all
// members must agree on which process survives.
await simulate({ nodes: 4, seed: 1 }, async (world) => {
  const [first, second] = [await world.join(0), await world.join(3)]
  const twins = await Promise.all([1, 2].map((i) => world.join(i, { id: 'twin' })))
  await world.until(() => twins.filter(({ closed }) => closed).length === 1, 30_000)
  const left = twins.find(({ closed }) => !closed).self.endpoint
  await world.until(
    () => [first, second].every((one) => one.member('twin').endpoint === left),
    10_000,
  )
}).catch((error) => fail(error.message))

process.env.LIARS ??= '6'
await import('../membership/core/liars.slow.test.ts')

function fail(what) {
  console.log(what)
  process.exit(1)
}
