import t from 'tap'
import { ALIVE, SUSPECT } from '../../../lib/membership/core/index.js'
import { SafetyCheckRunner } from '../../../sim/checks/index.js'
import { run, simulate } from '../../../sim/index.js'
import { planOf } from '../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'
import { World } from '../../../sim/world/world.js'
import { partition } from '../../../sim/network/partitions.js'

// Runs in which the engine behaves as designed, but a check could mistake that for a violation.

t.test('the last two members meet again after they have forgotten each other', async (t) => {
  const world = new World({ nodes: 32, protocol: { tombstoneMs: 15_000 } })
  for (let index = 2; index < world.nodes; index++) world.crash(index)
  const heal = world.network.add(partition([[0], [1]]))
  const isAlone = (index: number): boolean => world.engine(index).table.size === 1
  while (!(isAlone(0) && isAlone(1)) && world.now < 600_000) world.run(1_000)
  t.ok(isAlone(0) && isAlone(1))
  heal()
  world.run(world.protocol.reconnectMs + 1_000)
  t.same([world.standing(0, 1), world.standing(1, 0)], [ALIVE, ALIVE])
})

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
      // The member applies its generation once it has stopped waiting for a peer.
      await world.sleep(6_000)
      heal()
      await world.sleep(40_000)
      t.same([old.closed, ring.owned], [true, []])
      world.kill(0)
      const restarted = (await world.join(0)).ring('jobs', updated)
      await world.until(() => ring.owned.length + restarted.owned.length === 32, 10_000)
    })
  },
)

t.test('a member restarts after its clock has moved by a fraction of a second', async (t) => {
  const text = `nodes: 3
for: 10s
timeline:
  - { at: 1s, step: { nodes: 1, seconds: 0.5 } }
  - { at: 5s, restart: { nodes: 1, memory: lost } }`
  t.same(run(planOf(readScenario(text, 'x.yaml'), 1), 1).violations, [])
  const restart = simulate({ nodes: 2 }, async (world) => {
    await world.joinAll()
    world.stepClock(1, 0.5)
    await world.sleep(5_000)
    world.kill(1)
    await world.join(1)
    await world.sleep(1_000)
  })
  await t.resolves(restart)
})
