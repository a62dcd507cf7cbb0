import t from 'tap'
import type { ClusterRing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { others } from '../../../sim/plans/plan.js'

type World = Parameters<Parameters<typeof simulate>[1]>[0]

function withRings(nodes: number, body: (rings: ClusterRing[], world: World) => Promise<void>) {
  return simulate({ nodes, seed: 1, checks: false }, async (world) => {
    const rings = (await world.joinAll()).map((cluster) => cluster.ring('jobs', { slots: 16 }))
    await Promise.all(rings.map((ring) => ring.settled()))
    await body(rings, world)
  })
}

for (const nodes of [3, 8]) {
  t.test(`one of ${nodes} members knows of its isolation before it loses a peer`, async (t) => {
    await withRings(nodes, async (rings, world) => {
      const { peers } = rings[0]
      const heal = world.partition([[0], others(nodes, [0])])
      await world.until(() => peers.isIsolated(), 2_000)
      t.equal(peers.members.length, nodes - 1)
      const isolated = new Set<string>()
      for (let second = 0; second < 30; second++) {
        await world.sleep(1_000)
        isolated.add(rings.flatMap((ring, at) => (ring.peers.isIsolated() ? at : [])).join())
      }
      t.same([...isolated], ['0'], 'only that member is isolated, and for the whole time')
      heal()
      await world.until(() => peers.members.length === nodes - 1, 30_000)
      t.ok(peers.isIsolated(), 'the silence counts for a while after the peers have returned')
      await world.until(() => !peers.isIsolated(), 11_000)
    })
  })
}

t.test('both members of a minority are isolated', async (t) => {
  await withRings(5, async (rings, world) => {
    world.partition([
      [0, 1],
      [2, 3, 4],
    ])
    for (const ms of [3_000, 30_000]) {
      await world.sleep(ms)
      const verdicts = rings.map(({ peers }) => peers.isIsolated())
      t.same(verdicts, [true, true, false, false, false])
    }
    t.notOk(rings[0].peers.isIsolated(['node-4']), 'half of the remaining hosts respond')
  })
})

t.test('hosts that have provably exited do not make the survivor isolated', async (t) => {
  await withRings(3, async ([{ peers }], world) => {
    await world.sleep(1_000)
    for (const index of [1, 2]) world.kill(index)
    await world.until(() => peers.members.length === 0, 5_000)
    t.notOk(peers.isIsolated())
  })
})

t.test('hosts that have restarted do not make the third member isolated', async (t) => {
  await withRings(3, async ([{ peers }], world) => {
    await world.sleep(6_000)
    for (const index of [1, 2]) {
      world.kill(index)
      await world.sleep(1_500)
      ;(await world.join(index)).ring('jobs', { slots: 16 })
      await world.sleep(500)
    }
    t.same([peers.members.length, peers.isIsolated()], [2, false])
  })
})

t.test('only a response of the same process proves its survival', async (t) => {
  await withRings(3, async (rings, world) => {
    const [{ peers }, ...rest] = rings
    const [paused, vanished] = rest.map((ring) => peers.watchSurvival(ring.peers.self))
    world.stall(1, 5_000)
    world.crash(2)
    for (let step = 0; step < 9; step++) {
      await world.sleep(500)
      t.same([paused(), vanished()], ['unknown', 'unknown'])
    }
    await world.until(() => paused() === 'survived', 10_000)
    await world.join(2)
    await world.until(() => vanished() === 'ended', 10_000)
    t.equal(peers.watchSurvival({ id: 'node-1' })(), 'ended')
  })
})
