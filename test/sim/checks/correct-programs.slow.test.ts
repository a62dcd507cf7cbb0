import t from 'tap'
import { componentsOf } from '../../support/components.js'
import { simulate, type SimulatedNode } from '../../../sim/index.js'

// Regression tests in which correct programs must not trigger any check.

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

t.test('a paused member behind a brief firewall may be declared faulty early', async () => {
  for (const forMs of [3, 100, 500]) {
    const faults = [
      { kind: 'stall', atMs: 8_000, forMs: 4_000, nodes: [1] },
      { kind: 'refuse', atMs: 8_000, forMs, nodes: [1] },
    ] as const
    await simulate({ nodes: 3, faults, durationMs: 13_000 }, async (world) => {
      const rings = (await world.joinAll()).map((cluster) => cluster.ring('work'))
      for (const ring of rings) ring.handle('work', () => {})
      await world.sleep(3_000)
      for (let i = 0; i < 20; i++) await rings[i % 3].forward('work', `${i}`, Buffer.of())
      await world.healed()
    })
  }
})

t.test('all hosts may withdraw and return', async () => {
  for (const gapMs of [0, 50, 2_500]) {
    await simulate({ nodes: 3 }, async (world) => {
      const rings = (await world.joinAll()).map((cluster) => cluster.ring('jobs'))
      await world.sleep(8_000)
      for (const isWithdrawn of [true, false]) {
        for (const ring of rings) {
          ring.setWithdrawn(isWithdrawn)
          if (gapMs > 0) await world.sleep(gapMs)
        }
        await world.sleep(8_000)
      }
    })
  }
})

t.test('a withdrawn member may finish its work after a peer has taken over', async (t) => {
  let longestMs = 0
  for (const seed of [1, 2, 3, 4]) {
    await simulate({ nodes: 3, seed }, async (world) => {
      const options = { slots: 16, drainMs: 60_000 }
      const clusters = await world.joinAll()
      const rings = clusters.map((cluster) => cluster.ring('jobs', options))
      await world.sleep(15_000)
      const [slot] = rings[0].owned
      rings[0].runSlot(slot, () => world.sleep(50_000)).catch(() => {})
      // The peers do not wait for the handoffs of a member with a bad link.
      componentsOf(clusters[0]).rings.withdrawals.yieldAsOutlier(['jobs'], 'bad-link')
      const countOwners = () => rings.filter((ring) => ring.owned.includes(slot)).length
      await world.until(() => countOwners() === 2, 10_000)
      const takenMs = world.now
      await world.until(() => countOwners() === 1, 60_000)
      longestMs = Math.max(longestMs, world.now - takenMs)
    })
  }
  t.ok(longestMs > 4_000, `the longest overlap lasted ${longestMs} ms`)
})
