import t from 'tap'
import { simulate } from '../../../../sim/index.js'

/** Calls `main` while a handler of 39 s has just started on the owner of a ring's only slot. */
function duringSlowRequest(main) {
  return simulate({ nodes: 2, slotChecks: true }, async (world) => {
    const members = (await world.joinAll()).map((cluster) => {
      const ring = cluster.ring('reports', { slots: 1, slowestMs: 40_000 })
      ring.carry({ release: () => Buffer.from(crypto.randomUUID()), acquire() {} })
      const route = ring.route('build')
      route.handle(() => world.sleep(39_000))
      return { cluster, ring, route }
    })
    await world.sleep(20_000)
    const [owner, peer] = members[0].ring.owns('a') ? members : members.toReversed()
    const request = peer.route.forward('a', 0)
    await world.sleep(100)
    await main(world, owner, peer)
    await request
  })
}

t.test('a leave that slowestMs has extended still excuses no loss of state', async (t) => {
  await duringSlowRequest(async (world, owner) => {
    const startedAt = world.now
    await owner.cluster.leave()
    t.ok(world.now - startedAt > 38_000)
    t.equal(world.slotChecks.isPlanned, true)
    await world.checkLeaks()
  })
})

t.test('a request that times out while a slow handoff holds it violates no check', async (t) => {
  await duringSlowRequest(async (world, owner, peer) => {
    owner.cluster.setTraits({ weight: 0 })
    await world.sleep(5_000)
    await t.rejects(peer.route.forward('a', 0, { timeoutMs: 5_000 }), { code: 'DEADLINE' })
  })
})
