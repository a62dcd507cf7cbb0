import t from 'tap'
import { SUSPECT } from '../../../lib/membership/core/index.js'
import { SafetyCheckRunner } from '../../../sim/checks/index.js'
import {
  planOf,
  readScenario,
  run,
  shippedScenarios,
  simulate,
  World,
  type Scenario,
} from '../../../sim/index.js'

// Regression tests for seeds in which the engine behaves as designed, but a check could mistake
// that behaviour for a violation.
const RUNS = [
  ['a partition outlasts the tombstone', 'short-memory', [744, 990, 2291, 2585, 3144]],
  ['a replayed datagram outlasts the tombstone', 'short-memory', [224, 2635]],
  ['a suspect has forgotten its accuser', 'short-memory', [507, 2513, 3982]],
  ['a verdict concerns the process before a restart', 'short-memory', [1586]],
  ['the last two members have forgotten each other', 'short-memory', [2365]],
  ['invented members raise the rumour budget', 'liars', [126]],
] as const

for (const [situation, name, seeds] of RUNS) {
  t.test(`no check fails when ${situation}`, async (t) => {
    const scenario = shippedScenarios().find((one) => one.name === name) as Scenario
    for (const seed of seeds)
      t.same(run(planOf(scenario, seed), seed).violations, [], `seed ${seed}`)
  })
}

t.test('a member that has left neither counts as a voter nor expires its suspicions', async (t) => {
  const text =
    'nodes: 2\nfor: 12s\nring: { mode: majority, slots: 16 }\ntimeline: [{ at: 6889ms, leave: 1 }]'
  t.same(run(planOf(readScenario(text, 'x.yaml'), 1), 1).violations, [])
  const world = new World({ nodes: 2 })
  const checks = new SafetyCheckRunner(world, false)
  world.crash(1)
  while (world.standing(0, 1) !== SUSPECT) world.run(100)
  world.leave(0)
  world.run(20_000)
  checks.second()
  t.same(checks.violations, [])
})

t.test(
  'slots need no owner while a new generation has closed the ring on its voters',
  async (t) => {
    const options = { mode: 'majority', slots: 16, voters: ['node-0', 'node-1'] } as const
    await simulate({ nodes: 2 }, async (world) => {
      const old = (await world.join(0)).ring('jobs', options)
      const heal = world.partition([[0], [1]])
      const updated = { ...options, slots: 32, generation: 1 }
      const ring = (await world.join(1)).ring('jobs', updated)
      heal()
      await world.sleep(40_000)
      t.same([old.closed, ring.owned], [true, []])
      world.kill(0)
      const restarted = (await world.join(0)).ring('jobs', updated)
      await world.until(() => ring.owned.length + restarted.owned.length === 32, 10_000)
    })
  },
)
