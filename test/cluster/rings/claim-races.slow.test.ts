import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { rounds } from '../../support/rounds.js'
import { NO_DAMAGE, TrackedService } from './tracked-service.js'

// Tests that a new member of a ring in `available` mode takes no slot that another member owns.

const indexes = (length: number): number[] => Array.from({ length }, (_, index) => index)

t.test('members that open a ring together give each slot one first owner', async (t) => {
  const network = { latency: { kind: 'uniform', minMs: 14, maxMs: 26 } } as const
  for (let seed = 1; seed <= rounds(60, 12); seed++) {
    await simulate({ nodes: 12, seed, network, checks: false }, async (world) => {
      const service = new TrackedService(world, { minMembers: 12, ring: { slots: 64 } })
      const openAfterMs = (index: number): number => 1_000 + (((seed + index) ** 3 * 97) % 1_200)
      await Promise.all(indexes(12).map((i) => service.start(i, { openAfterMs: openAfterMs(i) })))
      await service.settled()
      t.same(service.damage, NO_DAMAGE, `seed ${seed}`)
    })
  }
})

t.test('a member that returns immediately believes no outdated claim on its slots', async (t) => {
  for (let seed = 1; seed <= rounds(20, 4); seed++) {
    await simulate({ nodes: 4, seed, checks: false }, async (world) => {
      const service = new TrackedService(world)
      for (const index of indexes(4)) await service.start(index, { weight: index === 0 ? 0 : 1 })
      await service.settled()
      // A new process first requests the claims of the lowest id, which misses the handoffs.
      const repairs = [world.cut([1, 2], [0]), world.cut([3], [0])]
      await service.stop(3)
      repairs[1]()
      await service.start(3)
      await world.sleep(300)
      repairs[0]()
      await service.settled()
      t.same(service.damage, NO_DAMAGE, `seed ${seed}`)
    })
  }
})
