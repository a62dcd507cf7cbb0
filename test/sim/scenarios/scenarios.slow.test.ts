import { type FaultKind, run, scenario } from '../../../sim/index.js'
import { FAULTS } from '../../../sim/scenarios/faults.js'
import { planOf } from '../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'
import { shippedScenarios } from '../../../sim/scenarios/shipped.js'
import t from 'tap'
import { readFileSync } from 'node:fs'
import { rounds } from '../../support/rounds.js'
import { isSoak } from '../../support/soak.js'

t.test('the cluster survives every kind of fault', async (t) => {
  for (const kind of Object.keys(FAULTS) as FaultKind[]) {
    // These faults need application code, so the tests in test/sim/simulate/faults cover them.
    if (['misbehave', 'weight', 'deploy', 'late', 'unanswered', 'fragment'].includes(kind)) continue
    const { about } = FAULTS[kind]
    const befalls =
      about === 'groups'
        ? {
            groups: [
              [0, 1],
              [2, 3, 4, 5],
            ],
          }
        : { nodes: kind === 'takeover' ? [1] : [1, 2, 3] }
    const built = scenario({ name: kind, nodes: 6, durationMs: 30_000 })
      .at(2_000, kind, about === 'links' ? { forMs: 9_000 } : { ...befalls, forMs: 9_000 })
      .at(3_000, kind, about === 'links' ? { from: [1], to: 'all' } : befalls)
      .build()
    t.same(run(planOf(built, 1), 1).violations, [], kind)
  }
})

t.test(
  'faults support every latency distribution, and tolerate processes that have already exited',
  async (t) => {
    const builder = scenario({ name: 'odd', nodes: 5, durationMs: 20_000 })
    for (const shape of ['constant', 'uniform', 'exponential', 'lognormal']) {
      builder.at(1_000, 'delay', { with: { shape, ms: 2 }, forMs: 9_000 })
    }
    builder.at(5_000, 'crash', { nodes: [1] }).at(6_000, 'leave', { nodes: [1] })
    builder.at(6_000, 'meta', { nodes: [1] }).at(7_000, 'join', { nodes: [0, 1] })
    builder.at(8_000, 'takeover', { nodes: [3], with: { of: 2 } })
    builder.at(9_000, 'restart', { nodes: [4], with: { memory: 'kept' } })
    t.equal(run(planOf(builder.build(), 1), 1).verdict, 'pass')
  },
)

t.test('the shipped scenarios pass their checks and stay within their limits', async (t) => {
  const all = shippedScenarios()
  t.ok(all.length > 12)
  t.ok(all.filter(({ plan }) => plan.prelude !== undefined).length >= 4, 'some clusters are aged')
  // Scenarios with more than 100 nodes are left to `gyre sim run`.
  for (const one of all.filter(({ plan }) => plan.nodes <= 100)) {
    const { violations } = run(planOf(one, 1), 1, { expect: one.expect })
    t.same(violations, [], one.name)
  }
})

t.test('the example scenario in docs/guides/simulator-scenarios.md passes', async (t) => {
  const [, yaml] =
    /```yaml\n([^]*?)```/.exec(readFileSync('docs/guides/simulator-scenarios.md', 'utf8')) ?? []
  const example = readScenario(yaml, 'example.yaml')
  for (let seed = 1; seed <= rounds(3); seed++) {
    const plan = planOf(example, seed)
    // To save time, CI stops the fault phase once the partition has healed.
    const durationMs = isSoak ? plan.durationMs : 26_000
    const { violations } = run({ ...plan, durationMs }, seed, { expect: example.expect })
    t.same(violations, [], `seed ${seed}`)
  }
})
