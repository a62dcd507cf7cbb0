import { planOf, readScenario, run, simulate } from 'gyre/sim'
import t from 'tap'

// Measures what each ownership mode costs while one of three zones is cut off for 40 s.

t.setTimeout(300_000)
const yaml = `nodes: 9
for: 60s
ring: { slots: 64, mode: lease }
timeline:
  - { at: 15s, for: 40s, partition: [[0..5], [6..8]] }
`
const [REST, CUT] = [
  [0, 1, 2, 3, 4, 5],
  [6, 7, 8],
]
const lease = (node) => ({ mode: 'lease', leases: node.store.leases })
/**
 * Each entry expects the seconds with two owners, the seconds without an owner that the connected
 * zones reach, and the percentage of their requests that fail.
 */
const RINGS = [
  ['mode: available', [38, 4, 0], () => ({})],
  ['minorityWait: 300s', [38, 4, 0], () => ({ minorityWaitMs: 300_000 })],
  [
    'mode: majority, voters: [0, 3, 6]',
    [0, 4, 0],
    () => ({ mode: 'majority', voters: ['node-0', 'node-3', 'node-6'] }),
  ],
  // The cut zone keeps its slots for as long as it can renew their leases.
  ['mode: lease', [0, 40, 30], lease],
  ['mode: lease', [0, 4, 0], lease, true],
]

function failedPercent(optionsOf, losesStore) {
  const during = { atMs: 15_000, forMs: 40_000 }
  const faults = [{ kind: 'partition', ...during, groups: [REST, CUT] }]
  if (losesStore) faults.push({ kind: 'store', ...during, nodes: CUT })
  return simulate({ nodes: 9, faults }, async (world) => {
    const routes = (await world.joinAll()).map((cluster, i) => {
      return cluster.ring('jobs', { slots: 64, ...optionsOf(world.node(i)) }).route('get')
    })
    for (const route of routes) route.handle(() => 1, { idempotent: true })
    await world.sleep(during.atMs - world.now)
    const calls = []
    for (let i = 0; i < 400; i++) {
      calls.push(routes[i % REST.length].forward(`key ${i}`, 1).catch(() => 0))
      await world.sleep(100)
    }
    return (await Promise.all(calls)).filter((result) => result === 0).length / 4
  })
}

for (const [ring, expected, optionsOf, losesStore] of RINGS) {
  t.test(
    `a zone cut with ${ring}${losesStore ? ' and no store' : ''} has the expected cost`,
    async (t) => {
      const store = losesStore ? '  - { at: 15s, for: 40s, store: 6..8 }' : ''
      const scenario = readScenario(yaml.replace('mode: lease', ring) + store, 'zones.yaml')
      const { dualMaxMs, unreachableMaxMs } = run(planOf(scenario, 1), 1).figures
      const measured = [
        dualMaxMs / 1_000,
        unreachableMaxMs / 1_000,
        await failedPercent(optionsOf, losesStore),
      ]
      for (const [column, value] of measured.entries()) {
        const stated = expected[column]
        t.ok(Math.abs(value - stated) <= Math.min(stated / 2, 3), `${value} is about ${stated}`)
      }
    },
  )
}
