import t from 'tap'
import { planWithOverrides } from '../../sim/command/find.js'
import * as sim from '../../sim/index.js'
import { shippedScenarios } from '../../sim/scenarios/shipped.js'
import { World } from '../../sim/world/world.js'
import { EMPTY_PLAN } from '../../sim/plans/plan.js'
import { DEFAULT_RING } from '../../sim/plans/ring-plan.js'
import { SimulatedRing } from '../../sim/world/rings/simulated-ring.js'
import { rounds } from '../support/rounds.js'
import { compare, measure } from './shape-comparison.js'

// Tests the sweeps over random deployments, and the checks of the timing guarantees.

const { planOf, readScenario, run } = sim
const SWEEPS = shippedScenarios().filter(({ shape }) => shape !== undefined)

/** Returns the names of the checks that fail in a run of four members with the given changes. */
function failedChecks(changes: Partial<sim.Plan>): string[] {
  const plan = { ...EMPTY_PLAN, nodes: 4, durationMs: 20_000, checksTiming: true, ...changes }
  return [...new Set(run(plan, 1).violations.map(({ check }) => check))]
}

t.test('random deployments meet the timing guarantees in each mode', async (t) => {
  t.equal(SWEEPS.length, 3)
  for (const sweep of SWEEPS) {
    for (let seed = 1; seed <= rounds(40); seed++) {
      const { violations } = run(planOf(sweep, seed), seed, { expect: sweep.expect })
      t.same(violations, [], `${sweep.name}, seed ${seed}`)
    }
  }
  const ringless = readScenario('shape: random\nnodes: 4', 'x.yaml')
  t.same(run(planOf({ ...ringless, nodesLeast: undefined }, 1), 1).violations, [])
})

t.test('the shapes cover every input of the guarantees', async (t) => {
  const majority = SWEEPS.find(({ plan }) => plan.ring?.mode === 'majority')!
  const plans = Array.from({ length: 2_000 }, (_, i) => planOf(majority, i + 1))
  const valuesOf = <T>(of: (plan: sim.Plan) => T[]): T[] => [...new Set(plans.flatMap(of))]
  const kinds = valuesOf(({ faults }) => faults.map(({ kind }) => kind))
  t.same(kinds.toSorted(), ['crash', 'cut', 'delay', 'jitter', 'kill'])
  const mixes = valuesOf(({ faults }) => [String([...new Set(faults.map(({ kind }) => kind))])])
  t.equal(mixes.length, 16, 'each death meets every combination of the three other faults')
  t.same(valuesOf(({ profile }) => [profile]).toSorted(), ['lan', 'local', 'wan'])
  t.equal(valuesOf(({ nodes }) => [nodes]).length, 31)
  t.equal(valuesOf(({ ring }) => [ring!.voters!.length]).length, 7)
  const leases = valuesOf(({ ring }) => [ring!.stopAfterMs])
  t.ok(Math.min(...leases) <= 105 && Math.max(...leases) > 400_000)
})

t.test('each timing check fails when its guarantee is broken', async (t) => {
  const kill = { kind: 'kill', atMs: 6_000, nodes: [0] } as const
  const ring = { ...DEFAULT_RING, mode: 'lease', slots: 16 } as const
  t.same(failedChecks({ ring, faults: [kill] }), [])
  t.same(failedChecks({ protocol: { watches: 0 }, faults: [kill] }), ['L16'])
  const pause = { kind: 'stall', atMs: 6_000, forMs: 14_500, nodes: [1] } as const
  t.ok(failedChecks({ faults: [{ ...kill, kind: 'crash' }, pause] }).includes('L17'))
  for (const forMs of [4_000, 15_000]) {
    const outage = { kind: 'store', atMs: 6_000, forMs } as const
    t.same(failedChecks({ ring, faults: [kill, outage] }), ['R25', 'L18'])
  }
  t.same(
    failedChecks({ ring: { ...ring, stopAfterMs: 100 }, faults: [kill] }),
    [],
    'a short lease needs only safety',
  )
  const voted = { ...ring, mode: 'majority', voters: [0] } as const
  t.same(failedChecks({ ring: voted, faults: [kill] }), [], 'nothing is owned without a quorum')
})

t.test('a scenario file gives members zones, hosts, roles and weights', async (t) => {
  const text = `
nodes: 4
for: 10s
members:
  - { nodes: 0..2, zone: a, roles: [worker] }
  - { nodes: 1, zone: b, host: rack-1, weight: 6 }
ring: { slots: 64, role: worker }
timeline: [{ at: 5s, kill: 1 }]`
  const plan = planOf(readScenario(text, 'x.yaml'), 1)
  t.same(plan.members?.[1], { zone: 'b', host: 'rack-1', roles: ['worker'], weight: 6 })
  t.same(run(plan, 1).violations, [])
  const world = new World({ nodes: 4 })
  const ring = new SimulatedRing(world, plan.ring!, plan.members)
  world.run(3_000)
  const owned = ring.all().map(({ ownership }) => ownership.heldSlots.size)
  t.ok(owned[1] > 40 && owned[3] === 0, `the members own ${owned} slots`)
  const zonesOf = (slot: number) => ring.node(0)!.ring.ownersOfSlot(slot).includes('node-1')
  t.ok(Array.from({ length: 64 }, (_, slot) => slot).every(zonesOf), 'each slot spans both zones')
  t.throws(() => readScenario('members: [{ zone: a }]', 'x.yaml'), /a mapping with the key nodes/)
})

t.test('a random shape cannot be combined with the settings that it draws', async (t) => {
  for (const key of ['profile: wan', 'ring: { stopAfter: 1s }']) {
    t.throws(() => readScenario(`shape: random\n${key}`, 'x.yaml'), /cannot be combined/)
  }
  t.throws(() => planWithOverrides(SWEEPS[0], 1, { sets: [], profile: 'wan' }), { code: 'USAGE' })
  t.equal(planWithOverrides(SWEEPS[0], 1, { sets: ['nodes=9'] }).nodes, 9)
})

t.test('the comparison of two builds reports what is clearly worse', async (t) => {
  const results: Record<string, number>[] = []
  for (let seed = 1; seed <= 24; seed++) {
    results.push(await measure(sim, planOf(SWEEPS[seed % 3], seed), seed))
  }
  const worseOf = (change: (name: string, value: number) => number): string[] => {
    const changed = results.map((one) => {
      return Object.fromEntries(Object.entries(one).map(([name, ms]) => [name, change(name, ms)]))
    })
    return compare(changed, results).flatMap(({ name, isWorse }) => (isWorse ? [name] : []))
  }
  t.same(
    worseOf((_, value) => value),
    [],
  )
  t.same(
    worseOf((_, value) => value / 2),
    [],
  )
  const isFailover = (name: string): boolean => name.startsWith('failover after a lost host')
  const slower = worseOf((name, ms) => (isFailover(name) ? 1.2 * ms : ms))
  t.ok(slower.length > 0 && slower.every(isFailover), `${slower}`)
  const usual = Array.from({ length: 500 }, () => ({ failover: 3_000 }))
  const [{ isWorse }] = compare(
    usual.map((one, i) => (i < 15 ? { failover: 6_000 } : one)),
    usual,
  )
  t.ok(isWorse, 'a few runs that take twice as long are enough')
  t.same(
    worseOf((name, count) => (name === 'false deaths' ? 1 : count)),
    ['false deaths'],
  )
})
