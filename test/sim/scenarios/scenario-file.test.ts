import t from 'tap'
import { scenario } from '../../../sim/index.js'
import { planOf } from '../../../sim/scenarios/scenario.js'
import { readScenario } from '../../../sim/scenarios/scenario-file.js'

t.test(
  'a YAML scenario is parsed, or rejected with the line and column of the error',
  async (t) => {
    const text = `
name: all
says: everything
source: here
expected: well
nodes: 12
profile: local
options: { relays: 2 }
network:
  latency: { uniform: 3ms, min: 1ms }
  siteLatency: { exponential: 5ms }
  loss: 2%
  sites: 2
  asymmetry: 1.5
for: 1m
settle: 2h
timeline:
  - { at: 2s, crash: 3 }
  - { at: 500ms, for: 2s, stall: random 2 }
  - { every: 10s, until: 35s, loss: { from: 0..2, to: all, rate: 0.25 } }
  - { at: 1s, until: settled, partition: [[0..5], [6, 7]] }
  - { at: 1s, isolate: { nodes: [1, 2], way: in } }
  - { at: 1s, drift: { nodes: 4, ppm: -50 } }
  - { at: 1s, slow: { nodes: 4, ms: 7ms } }
swarm: { faults: 2, kinds: [crash, loss], from: 1s, until: 9s, for: 3s }
expect: { detectionMs: 9s, falseDeaths: 3 }
sometimes: [refuted in time]
`
    const one = readScenario(text, 'all.yaml')
    const plan = planOf(one, 5)
    t.match(plan, { name: 'all', nodes: 12, durationMs: 60_000, settleMs: 7_200_000 })
    t.match(plan.network, { latency: { kind: 'uniform', minMs: 1, maxMs: 3 }, loss: 0.02 })
    t.equal(plan.faults.length, 11)
    t.equal(plan.faults.filter(({ kind, with: w }) => kind === 'loss' && w).length >= 3, true)
    t.same(planOf(one, 5), plan)
    t.notSame(planOf(one, 6), plan)
    t.match(
      readScenario('network: { latency: { lognormal: 3ms, sigma: 2 } }', 'x.yaml').plan.network,
      {
        latency: { kind: 'lognormal', medianMs: 3, sigma: 2 },
      },
    )
    t.equal(readScenario('network: { latency: 2ms }', 'dir/name.yml').name, 'name')
    t.match(readScenario('network: { latency: { lognormal: 3ms } }', 'x.yaml').plan.network, {
      latency: { sigma: 1 },
    })
    const usual = readScenario('swarm: {}\ntimeline: [{ crash: 1 }]', 'x.yaml')
    t.match(usual, { swarm: { faults: 6, fromMs: 2_000, untilMs: 60_000, forMs: 15_000 } })
    t.equal(usual.timeline[0].atMs, 0)
    t.same(readScenario('expect: { falseDeaths: 1 }', 'x.yaml').expect, { falseDeaths: 1 })
    t.same(readScenario('expect: { dualMs: 0 }', 'x.yaml').expect, { dualMs: 0 })
    const refused: [string, RegExp][] = [
      ['nodes: many', /x.yaml:1:8: nodes: expected an integer from 2 to 100000, got "many"/],
      ['nodes: 1.5', /expected an integer/],
      ['', /x.yaml:1:1: the file is empty; expected lines of the form KEY: VALUE/],
      ['name:', /x.yaml:1:\d: name: expected/],
      ['{ name }', /x.yaml:1:3: name: expected a single value, got null/],
      ['node: 3', /x.yaml:1:1: unknown key "node"; expected one of name/],
      ['for: 60', /for: expected a duration with a unit/],
      ['- 1', /x.yaml:1:1: the file: expected a mapping, got \[1\]/],
      ['nodes: 3\n  - bad: [', /x.yaml:\d+:\d+: /],
      ['timeline: 3', /timeline: expected a list/],
      [
        'timeline:\n  - { at: 1s }',
        /x.yaml:2:5: timeline\[0\]: expected exactly one of the faults crash/,
      ],
      ['timeline:\n  - { at: 1s, crash: 1, leave: 2 }', /expected exactly one of the faults/],
      ['timeline:\n  - { every: 0s, crash: 1 }', /expected an interval greater than 0/],
      ['timeline:\n  - { at: 1s, crash: nobody }', /crash: expected a set of nodes, such as 3/],
      ['timeline:\n  - { at: 1s, crash: 5..2 }', /expected an ascending range/],
      ['timeline:\n  - { at: 1s, crash: [a] }', /expected a node/],
      ['timeline:\n  - { at: 1s, partition: [[a]] }', /expected a node/],
      ['timeline:\n  - { at: 1s, partition: [all] }', /expected a list of nodes/],
      ['timeline:\n  - { at: 1s, loss: { rate: 3 } }', /rate: expected a fraction/],
      ['timeline:\n  - { at: 1s, loss: { rates: 3 } }', /unknown key "rates"/],
      [
        'timeline:\n  - { at: 1s, isolate: { nodes: 1, way: up } }',
        /expected one of both, in, out/,
      ],
      ['profile: moon', /expected one of local, lan/],
      ['name: true', /name: expected a string/],
      ['name: [1, 2]', /expected a single value/],
      [
        'network: { latency: { min: 1ms } }',
        /expected a mapping with the key uniform, exponential or lognormal/,
      ],
      ['network: { asymmetry: 0 }', /expected a number from 0.01 to 100/],
      ['sometimes: [never]', /sometimes\[0\]: expected one of/],
      [`name: [${'"long", '.repeat(30)}]`, /…/],
      ['nodes: 9..2', /nodes: expected an ascending range within 2\.\.100000/],
      [
        'timeline:\n  - { at: 1s, for: 9s, restart: 1 }',
        /x.yaml:2:20: restart is an instantaneous fault/,
      ],
      ['timeline:\n  - { at: 1s, until: settled, kill: 1 }', /kill is an instantaneous fault/],
      [
        'timeline: [{ at: 5s, until: 10s, crash: 1 }]',
        /x.yaml:1:29: crash: "until" is only valid together with "every"/,
      ],
      ['swarm: { kinds: [] }', /kinds: expected at least one/],
      ['for: 30s\ntimeline:\n  - { at: 70s, kill: 1 }', /x.yaml:3:5: kill: .* ends at 30000 ms/],
      [
        'timeline:\n  - { at: 1s, partition: [[0..3], [2..7]] }',
        /:2:26: partition: node 2 is listed more than once/,
      ],
      [
        'nodes: 4\ntimeline: [{ crash: 9 }]',
        /x.yaml:2:21: crash: expected node indexes below 4, got 9/,
      ],
      [
        'nodes: 4\ntimeline: [{ takeover: { nodes: 1, of: 9 } }]',
        /x.yaml:2:40: of: expected a number from 0 to 3, got 9/,
      ],
      ['timeline: [{ each: 0..3, crash: 1 }]', /"each" already selects the nodes/],
      ['timeline: [{ each: 0..3, loss: }]', /cannot be used with "each"/],
      ['timeline: [{ each: all, kill: }]', /each: expected a list of nodes, such as 3/],
      ['timeline: [{ for: 3s..1s, loss: {} }]', /expected an ascending range of durations/],
      ['timeline: [{ for: 3s..x, loss: {} }]', /expected an ascending range of durations/],
      [
        'timeline: [{ slow: { nodes: 1, ms: 9h } }]',
        /ms: expected a duration from 0 to 3600000 ms/,
      ],
      ['options: { periodMs: 1 }', /x.yaml:1:22: periodMs: expected a number from/],
      ['options: { probeTimeoutMs: 9000 }', /x.yaml:1:\d+: .*probeTimeoutMs/],
      ['budget: { bytes: 3 }', /bytes: expected a mapping/],
    ]
    for (const [yaml, message] of refused) {
      t.throws(() => readScenario(yaml, 'x.yaml'), { code: 'USAGE', message }, yaml)
    }
    const staggered = readScenario(
      `nodes: 3..6
hosts: 2
network: { loss: 1%, until: 9s }
ring: { mode: majority, voters: random 2, prepare: 1s, drain: 2s }
timeline:
  - { at: 1s..2s, each: 0..2, every: 5s, restart: { memory: kept } }
  - { at: 3s, each: [0, 1], kill: }
  - { at: 1s, for: 1s..9s, slow: { nodes: 0, ms: 1ms..9ms } }
budget: { detectionMs: { p99: 1s }, bytes: { mean: 300 } }`,
      'x.yaml',
    )
    t.same(staggered.budget, { detectionMs: { p99: 1_000 }, bytes: { mean: 300 } })
    const sizes = new Set<number>()
    for (let seed = 1; seed <= 30; seed++) {
      const { nodes, faults, ring, hosts, network } = planOf(staggered, seed)
      sizes.add(nodes)
      t.match({ hosts, network, ring }, { hosts: 2, network: { lossUntilMs: 9_000 } })
      t.equal(ring?.voters?.length, 2)
      const restarts = faults.filter(({ kind }) => kind === 'restart')
      t.same(
        restarts.map(({ nodes: on, atMs }) => [on, atMs - restarts[0].atMs]),
        [0, 1, 2].map((node) => [[node], 5_000 * node]),
      )
      t.ok(restarts[0].atMs >= 1_000 && restarts[0].atMs <= 2_000)
      const slow = faults.find(({ kind }) => kind === 'slow')
      t.ok(Number(slow?.forMs) >= 1_000 && Number(slow?.with?.ms) <= 9)
    }
    t.same([...sizes].toSorted(), [3, 4, 5, 6])
    const beyond = scenario({ name: 'far', nodes: 3 })
      .at(1, 'crash', { nodes: [3] })
      .build()
    t.throws(() => planOf(beyond, 1), {
      message: /far: crash: expected node indexes below 3, got 3/,
    })
    const other = scenario({ name: 'far', nodes: 3 }).at(1, 'takeover', {
      nodes: [1],
      with: { of: 3 },
    })
    t.throws(() => planOf(other.build(), 1), {
      message: /takeover: expected node indexes below 3, got 3/,
    })
    const often = scenario({ name: 'often' }).every(
      10_000,
      'meta',
      { nodes: { random: 2 } },
      35_000,
    )
    t.equal(planOf(often.build(), 1).faults.length, 3)
  },
)
