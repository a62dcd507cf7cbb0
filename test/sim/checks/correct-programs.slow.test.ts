import t from 'tap'
import { simulate, type SimulatedNode } from '../../../sim/index.js'

// Regression tests in which correct programs must not trigger any check.

/** A service whose processes repeatedly leave and rejoin, as in a rolling deployment. */
async function deploying(node: SimulatedNode): Promise<void> {
  for (;;) {
    const cluster = await node.join()
    const ring = cluster.ring('jobs', { slots: 32 })
    ring.each(({ signal }) => new Promise((end) => void signal.addEventListener('abort', end)))
    await node.sleep(10_000 + 20_000 * Math.random())
    await cluster.leave()
    if (Math.random() < 0.5) await node.sleep(3_000 * Math.random())
  }
}

t.test('a leaving member still learns of competing claims on its slots', async () => {
  const bridge = { kind: 'bridge', atMs: 9_071, forMs: 14_773, nodes: [3] } as const
  const options = { nodes: 5, seed: 18, durationMs: 15_000, faults: [bridge], program: deploying }
  // R15 fails if two members that can reach each other both own a slot for 3 s.
  await simulate(options, (world) => world.sleep(28_000))
})

t.test('members that have not met yet may own the same slots', async () => {
  await simulate({ nodes: 5 }, async (world) => {
    const heal = world.partition([
      [0, 1, 2],
      [3, 4],
    ])
    for (let i = 0; i < 5; i++) void world.join(i).then((cluster) => cluster.ring('jobs'))
    await world.sleep(10_000)
    heal()
    await world.sleep(20_000)
  })
})

t.test('probes sent to a wrong address are not reported as missing probes', async () => {
  const faults = [{ kind: 'address', atMs: 5_000, forMs: 10_000, nodes: [3] }] as const
  const program = async (node: SimulatedNode): Promise<void> => void (await node.join())
  await simulate({ nodes: 5, program, faults }, (world) => world.sleep(20_000))
})

t.test('a verdict about an earlier instance of a process is not a false verdict', async () => {
  const program = async (node: SimulatedNode): Promise<void> => {
    const ring = (await node.join()).ring('jobs', { slots: 32 })
    ring.each(({ signal }) => new Promise((end) => void signal.addEventListener('abort', end)))
  }
  // One process crashes and restarts while another one is unreachable.
  const faults = [
    { kind: 'swizzle', atMs: 8_115, forMs: 11_497, nodes: [0, 1, 2, 3, 4] },
    { kind: 'swizzle', atMs: 22_600, forMs: 10_522, nodes: [0, 1, 2, 3, 4] },
    { kind: 'crash', atMs: 27_750, nodes: [0] },
    { kind: 'address', atMs: 31_118, forMs: 12_773, nodes: [1] },
  ] as const
  await simulate({ nodes: 5, seed: 186, program, faults }, (world) => world.sleep(40_000))
})
