import { shrink } from '../../../sim/runs/shrink.js'
import { bugSearchPlan } from '../../self-tests/experiments/negative-controls.js'
import { type Outcome, run, scenario } from '../../../sim/index.js'
import { compareTwins } from '../../../sim/runs/twins.js'
import { EMPTY_PLAN, type Plan } from '../../../sim/plans/plan.js'
import { explore } from '../../self-tests/exhaustive/explore.js'
import { planOf } from '../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'
import t from 'tap'
import { rounds } from '../../support/rounds.js'
import { registerSelfTests } from '../../self-tests/register.js'

registerSelfTests()

t.test('gyre passes a short sweep of random faults', async (t) => {
  const met = new Set<string>()
  for (let seed = 1; seed <= rounds(40, 5); seed++) {
    const outcome = run(bugSearchPlan(seed), seed)
    t.same(outcome.violations, [], `seed ${seed}`)
    for (const situation of outcome.met) met.add(situation)
  }
  t.ok(met.size > 15, [...met].join(', '))
})

t.test(
  'changing the scheduler, table layout, wall clocks or ids does not change a run',
  async (t) => {
    for (let seed = 1; seed <= rounds(8, 1); seed++) {
      t.same(compareTwins(run(bugSearchPlan(seed), seed)).violations, [], `seed ${seed}`)
    }
    const steps = scenario({ name: 'steps' }).at(1_000, 'step', { nodes: 'all' }).build()
    const twins = compareTwins(run(planOf(steps, 1), 1))
    t.same([twins.violations, twins.runs], [[], 5])
    const mixed = scenario({ name: 'mixed' })
      .at(1_000, 'step', { nodes: [1] })
      .at(2_000, 'loss')
    t.same(compareTwins(run(planOf(mixed.build(), 1), 1)).violations, [])
  },
)

t.test(
  'a member with a wrong advertised address can be the only link between two others',
  async (t) => {
    const hidden = readScenario(
      `
says: halves are joined by a member whose advertised address is wrong
nodes: 4
for: 40s
ring: { slots: 32 }
timeline:
  - { at: 2s, for: 60s, address: 3 }
  - { at: 14s, for: 60s, partition: [[0, 2], [1]] }
`,
      'hidden-link.yaml',
    )
    for (let seed = 1; seed <= rounds(20, 8); seed++) {
      t.same(run(planOf(hidden, seed), seed).violations, [], `seed ${seed}`)
    }
  },
)

t.test('unusual plans run to completion with the expected verdict', async (t) => {
  const verdict = (plan: Partial<Plan>): string => run({ ...EMPTY_PLAN, ...plan }, 1).verdict
  const everybody = [0, 1, 2, 3]
  const gone: Plan['faults'] = [
    { kind: 'crash', atMs: 500, nodes: everybody },
    { kind: 'join', atMs: 1_000, nodes: [1] },
  ]
  t.equal(verdict({ nodes: 4, faults: gone }), 'pass', 'a join without any running member passes')
  t.equal(verdict({ nodes: 2, faults: [{ kind: 'crash', atMs: 500, nodes: [1] }] }), 'pass')
  const nobody = ['crash', 'bridge', 'majorities', 'isolate', 'nat', 'swizzle'] as const
  const idle = nobody.map((kind) => ({ kind, atMs: 100 }))
  t.equal(verdict({ faults: [...idle, { kind: 'partition', atMs: 1 }] }), 'pass')
  const groups = [
    [0, 1],
    [2, 3, 4, 5, 6, 7],
  ]
  const settled: Plan['faults'] = [{ kind: 'partition', atMs: 100, untilSettled: true, groups }]
  for (const durationMs of [6_000, 90_000]) {
    t.equal(
      verdict({ durationMs, faults: settled }),
      'pass',
      `ended after ${durationMs} ms, or before`,
    )
  }
  t.equal(verdict({ profile: 'swim-2002', nodes: 4 }), 'pass')
  const late: Plan['faults'] = [{ kind: 'crash', atMs: 5_200, nodes: [1] }]
  t.equal(
    verdict({ durationMs: 5_000, faults: late, settleMs: 20_000 }),
    'pass',
    'no fault starts after the fault phase',
  )
  const busy = scenario({ name: 'busy', nodes: 60, durationMs: 15_000 })
    .at(1_000, 'stall', { nodes: [1], forMs: 9_000 })
    .every(100, 'meta', { nodes: { random: 20 } }, 4_000)
  const { met, verdict: stalled } = run(planOf(busy.build(), 1), 1)
  t.equal(stalled, 'pass')
  t.ok(met.includes('queue overflow'))
  const asleep = scenario({ name: 'asleep', nodes: 4, durationMs: 15_000 })
    .at(1_000, 'suspend', { nodes: [1] })
    .at(2_000, 'freeze', { nodes: [2] })
    .at(3_000, 'suspend', { nodes: [3], forMs: 9_000 })
  t.equal(run(planOf(asleep.build(), 1), 1).verdict, 'pass')
  const slow = { latency: { kind: 'constant', ms: 600 } } as const
  const leave: Plan['faults'] = [{ kind: 'leave', atMs: 5_000, nodes: [1] }]
  const { violations } = run({ ...EMPTY_PLAN, network: slow, faults: leave }, 1)
  t.ok(violations.some(({ check }) => check === 'L6'))
})

t.test('Limits on figures', async (t) => {
  const broken = (yaml: string): (string | undefined)[] => {
    const { plan, figures, violations } = runOf(yaml)
    t.equal(plan.name, 'x')
    t.same(
      violations.map(({ check }) => check),
      ['gate'],
      JSON.stringify(figures),
    )
    return violations.map(({ what }) => /\w+/.exec(what)?.[0])
  }

  t.test('are violated when members recover slowly from a partition', async (t) => {
    const slow = `
nodes: 4
for: 70s # long after all have found each other
options: { reconnectMs: 60000 }
timeline: [{ at: 2s, for: 30s, partition: [[0, 1], [2, 3]] }]
expect: { healMs: 5s }`
    t.same(broken(slow), ['healMs'])
  })

  t.test('are violated when the slots of a new ring stay unowned', async (t) => {
    const apart = `
nodes: 4
for: 20s
ring: { mode: majority, slots: 16 }
timeline: [{ at: 0s, partition: [[0], [1], [2], [3]] }]
expect: { unownedMaxMs: 10s }`
    t.same(broken(apart), ['unownedMaxMs'])
    t.equal(
      runOf('nodes: 3\nfor: 5s\nring: { slots: 16 }').figures.unownedMs,
      0,
      'the time to open the ring is not counted',
    )
  })
})

function runOf(yaml: string): Outcome {
  const one = readScenario(yaml, 'x.yaml')
  return run(planOf(one, 1), 1, { expect: one.expect })
}

t.test('explore tries fewer faults first, and finds a minimal counterexample', async (t) => {
  const [calm, faulty] = [0, 1].map((depth) => explore(depth, undefined))
  t.same([calm.failed, faulty.failed], [undefined, undefined])
  t.ok(calm.runs > 0 && faulty.runs > calm.runs, 'a deeper search runs more plans')
  const { failed } = explore(2, 'no-refute')
  t.equal(failed?.plan.faults.length, 1)
})

t.test('a run with a partition shrinks to fewer nodes and faults', async (t) => {
  const groups = [[0], [1, 2, 3, 4, 5, 6, 7]]
  const faults: Plan['faults'] = [
    { kind: 'partition', atMs: 2_000, forMs: 20_000, groups },
    { kind: 'meta', atMs: 4_000, nodes: [7] },
  ]
  const plan: Plan = { ...EMPTY_PLAN, durationMs: 30_000, plant: 'believes-verdicts', faults }
  const { plan: small } = await shrink(plan, 1, 'S25')
  t.match(small.faults, [{ kind: 'partition' }])
  t.ok(small.nodes < 8, `${small.nodes} nodes`)
})

t.test('network faults end when the fault phase ends', async (t) => {
  const cut = { kind: 'partition', atMs: 2_000, groups: [[0], [1, 2]] } as const
  const ended = [12_000, undefined].map((forMs) => {
    const plan: Plan = { ...EMPTY_PLAN, nodes: 3, durationMs: 12_000, faults: [{ ...cut, forMs }] }
    return run(plan, 1)
  })
  const [one, other] = ended.map(({ verdict, figures }) => ({ verdict, healMs: figures.healMs }))
  t.same(one, other, 'healing is measured from the end of the fault phase')
  t.ok(one.healMs > 0, 'healing takes some time')
})

t.test('no hang detection time is reported when the paused member has no peers', async (t) => {
  const faults: Plan['faults'] = [
    { kind: 'kill', atMs: 1_000, nodes: [0] },
    { kind: 'stall', atMs: 5_000, forMs: 5_000, nodes: [1] },
  ]
  const { figures } = run({ ...EMPTY_PLAN, nodes: 2, durationMs: 12_000, faults }, 1)
  t.notOk('hangMs' in figures)
})
