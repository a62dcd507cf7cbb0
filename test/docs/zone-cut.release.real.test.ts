import { readFileSync } from 'node:fs'
import { planOf, readScenario, run, simulate } from 'gyre/sim'
import t from 'tap'

// Measures the table of the partition guide.

t.setTimeout(300_000)
const guide = readFileSync('docs/guides/partitions.md', 'utf8')
const [, yaml] = /```yaml\n([^]*?)```/.exec(guide)!
const table = [...guide.matchAll(/\| (\d+) s +\| (\d+) s +\| (\d+) % +\|/g)]
const [REST, CUT] = [
  [0, 1, 2, 3, 4, 5],
  [6, 7, 8],
]
const lease = (node) => ({ mode: 'lease', leases: node.store.leases })
const RINGS = [
  ['mode: available', () => ({})],
  ['minorityWait: 300s', () => ({ minorityWaitMs: 300_000 })],
  [
    'mode: majority, voters: [0, 3, 6]',
    () => ({ mode: 'majority', voters: ['node-0', 'node-3', 'node-6'] }),
  ],
  ['mode: lease', lease],
  ['mode: lease', lease, true],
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

for (const [row, [ring, optionsOf, losesStore]] of RINGS.entries()) {
  t.test(
    `the guide describes a zone cut with ${ring}${losesStore ? ' and no store' : ''}`,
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
        const stated = Number(table[row][column + 1])
        t.ok(Math.abs(value - stated) <= Math.min(stated / 2, 3), `${value} is about ${stated}`)
      }
    },
  )
}
