import t from 'tap'
import { ABSENT, FAULTY, LEFT } from '../../../lib/membership/core/index.js'
import { PRELUDES, run, scenario } from '../../../sim/index.js'
import { planOf } from '../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'
import { findInjectedBug } from '../../self-tests/experiments/negative-controls.js'
import { tokenOf, type Outcome } from '../../../sim/runs/outcome.js'
import type { MeasuredWorld } from '../../../sim/runs/run-measurements.js'
import { World } from '../../../sim/world/world.js'
import { call } from '../../support/sim-terminal.js'
import { registerSelfTests } from '../../self-tests/register.js'

registerSelfTests()

function runYaml(yaml: string): { outcome: Outcome; world: MeasuredWorld } {
  const worlds: MeasuredWorld[] = []
  const observers = (world: MeasuredWorld): [] => {
    worlds.push(world)
    return []
  }
  const outcome = run(planOf(readScenario(yaml, 'aged.yaml'), 1), 1, { observers })
  return { outcome, world: worlds[0] }
}

t.test('a prelude leaves restarts and tombstones behind', async (t) => {
  const prelude = 'prelude: { restarts: 4, replacements: 2, leaves: 1 }'
  const { outcome, world } = runYaml(`nodes: 4\nfor: 1s\n${prelude}`)
  t.same(outcome.violations, [])
  t.same([...world.truth.boot.subarray(0, 4)], [4, 2, 1, 1])
  t.same(world.running(), [0, 1, 2, 3])
  const standings = [4, 5, 6, 7].map((extra) => world.standing(0, extra))
  t.same(standings, [FAULTY, LEFT, FAULTY, ABSENT])
})

t.test('figures cover only the time after the prelude', async (t) => {
  const { outcome } = runYaml('nodes: 4\nfor: 1s\nring: { slots: 16 }\nprelude: { leaves: 2 }')
  t.same(outcome.violations, [])
  t.match(outcome.figures, { moves: 0, unownedMs: 0 })
  t.ok(outcome.figures.datagrams < 5)
})

t.test(
  'packet loss begins after the prelude, and its end time is relative to the prelude',
  async (t) => {
    const yaml = 'nodes: 3\nfor: 9s\nnetwork: { loss: 5%, until: 4s }\nprelude: { leaves: 1 }'
    const losses: number[] = []
    const observers = (world: MeasuredWorld): [] => {
      losses.push(world.network.dropped)
      for (const ms of [3_999, 4_001]) {
        world.at(world.now + ms, () => void losses.push(world.network.loss))
      }
      return []
    }
    run(planOf(readScenario(yaml, 'lossy.yaml'), 1), 1, { observers })
    t.same(losses, [0, 0.05, 0])
  },
)

t.test('a prelude can be specified by name or by counts', async (t) => {
  t.same(readScenario('prelude: long', 'x.yaml').plan.prelude, PRELUDES.long)
  const built = scenario({ name: 'aged', prelude: PRELUDES.short }).build()
  t.same(planOf(built, 1).prelude, PRELUDES.short)
  t.notOk('prelude' in planOf(readScenario('nodes: 3', 'x.yaml'), 1))
  t.throws(() => readScenario('prelude: old', 'x.yaml'), /expected one of short, long/)
  t.throws(
    () => readScenario('prelude: { replacements: 1, reuses: 2 }', 'x.yaml'),
    /from 0 to 1, got 2/,
  )
})

t.test('a replay token repeats the prelude', async (t) => {
  const timeline = 'timeline: [{ at: 2s, kill: 1 }, { at: 3s, kill: 2 }]'
  const { outcome } = runYaml(`nodes: 4\nfor: 5s\nprelude: { leaves: 1 }\n${timeline}`)
  const { code, out } = await call(['replay', tokenOf(outcome)])
  const startS = Number(outcome.preludeMs) / 1_000
  t.equal(code, 0)
  t.match(out.join('\n'), `trace ${outcome.hash}`)
  t.match(out.join('\n'), `The warm-up phase (prelude) ends at ${startS} s.`)
  t.match(out.join('\n'), `${startS + 2} s`)
})

t.test('--prelude ages the cluster of a scenario, and is rejected elsewhere', async (t) => {
  const { out } = await call(['run', 'kill-of-two', '--prelude', 'short', '--json'])
  t.same(JSON.parse(out[0]).plan.prelude, PRELUDES.short)
  const rejected = [
    ['crash', 'old', /--prelude: expected short or long, got "old"/],
    ['jobs.sim.js', 'long', /--prelude applies only to scenarios/],
    ['negative-controls', 'long', /does not accept --prelude/],
  ] as const
  for (const [name, prelude, message] of rejected) {
    t.match(await call(['run', name, '--prelude', prelude]), { code: 64, err: [message] })
  }
})

t.test('random faults break no check after a prelude', async (t) => {
  const { outcome } = runYaml('nodes: 5\nswarm: {}\nring: { slots: 16 }\nprelude: short')
  t.same(outcome.violations, [])
})

t.test('the prelude checks detect injected bugs', async (t) => {
  t.equal(findInjectedBug('trusts-addresses', 1)?.check, 'S27')
  t.equal(findInjectedBug('counts-the-dead', 1)?.check, 'L15')
  const plan = planOf(readScenario('nodes: 3\nfor: 1s\nprelude: { leaves: 1 }', 'x.yaml'), 1)
  const { violations } = run({ ...plan, plant: 'rumours-for-ever' }, 1)
  t.match(
    violations.find(({ check }) => check === 'L15'),
    { what: /"quiet" is not met/ },
  )
})

t.test('observers do not see the extra processes of a prelude', async (t) => {
  const seen = new Set<number>()
  const note = (index: number): void => void seen.add(index)
  const observers = [{ booted: note, changed: note, streamed: note, ticked: note }]
  const world = new World({ nodes: 2, extras: { members: 1, strangers: 0 }, observers })
  world.boot(2, 0)
  world.run(3_000)
  t.equal(world.engine(0).liveCount, 3)
  t.same([...seen].toSorted(), [0, 1])
})
