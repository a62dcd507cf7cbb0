import t from 'tap'
import { simulate } from '../../../sim/index.js'

t.test('an adapter can make a member that has peers search its seeds at once', async (t) => {
  await simulate({ nodes: 4, checks: false }, async (world) => {
    const protocol = { reconnectMs: 3_600_000 }
    const join = (index: number, seeds: number[]) => {
      return world.join(index, { protocol, seeds: seeds.map((one) => world.node(one).endpoint) })
    }
    const first = await join(0, [1, 2, 3])
    const contactSeeds = () => world.node(0).run(() => first.ring('jobs').peers.contactSeeds())
    contactSeeds()
    await join(1, [0])
    await world.sleep(6_000)
    contactSeeds()
    await world.sleep(100)
    await Promise.all([join(2, [3]), join(3, [2])])
    contactSeeds()
    await world.sleep(2_000)
    t.equal(first.members.length, 2, 'a search is not repeated within two seconds')
    contactSeeds()
    await world.sleep(1_000)
    t.equal(first.members.length, 4)
  })
})
