import t from 'tap'
import { SUSPECT } from '../../../lib/membership/core/index.js'
import { SafetyCheckRunner } from '../../../sim/checks/index.js'
import {
  planOf,
  readScenario,
  run,
  shippedScenarios,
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
