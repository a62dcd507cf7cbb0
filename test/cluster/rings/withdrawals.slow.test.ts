import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { componentsOf } from '../../support/components.js'
import { type StatefulMember, forever } from './stateful-members.js'
import { NO_DAMAGE, TrackedService } from './tracked-service.js'

// Tests that a member that withdraws hands off its slots like a member that leaves.

const WITHDRAWALS: Record<string, (member: StatefulMember) => unknown> = {
  'the application': ({ ring }) => ring.setWithdrawn(true),
  'the loss of an entity store': ({ ring }) => ring.setWithdrawnFor('entity-store', true),
  'a yield after pauses': ({ cluster }) =>
    componentsOf(cluster).rings.withdrawals.yieldAsOutlier(['jobs'], 'pauses'),
}

for (const [cause, withdraw] of Object.entries(WITHDRAWALS)) {
  t.test(`a withdrawal because of ${cause} waits for slow workers`, async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const service = new TrackedService(world, { stopMs: 6_000 })
      const [, member] = await service.startInTurn(3)
      world.node(1).run(() => withdraw(member))
      await world.until(() => member.ring.owned.length === 0, 7_000)
      await service.settled()
      t.same(service.damage, NO_DAMAGE)
    })
  })
}

for (const reason of ['bad-link', 'mtu'] as const) {
  t.test(
    `a member that yields for the reason ${reason} is replaced after two seconds`,
    async (t) => {
      await simulate({ nodes: 3 }, async (world) => {
        const service = new TrackedService(world, { stopMs: 6_000 })
        const [first, member, third] = await service.startInTurn(3)
        world
          .node(1)
          .run(() =>
            componentsOf(member.cluster).rings.withdrawals.yieldAsOutlier(['jobs'], reason),
          )
        await world.sleep(2_500)
        t.equal(first.ring.owned.length + third.ring.owned.length, 16)
      })
    },
  )
}

t.test('a withdrawal may outlast leaveMs while its slots keep moving', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const ring = { movesMax: 1 }
    const service = new TrackedService(world, { stopMs: 2_000, leaveMs: 5_000, ring })
    const [member] = await service.startInTurn(2)
    world.node(0).run(() => member.ring.setWithdrawn(true))
    await world.sleep(10_000)
    t.ok(member.ring.owned.length > 0)
    await service.settled()
    t.same(service.damage, NO_DAMAGE)
  })
})

t.test('a run that hangs is given up in time for its slot to move with its state', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const service = new TrackedService(world)
    const [member, other] = await service.startInTurn(2)
    const key = ['a', 'b', 'c', 'd', 'e', 'f'].find((one) => member.ring.owns(one))!
    world.node(0).run(() => member.ring.route('hang').handle(forever))
    const forward = () => other.ring.route('hang').forward(key, 0, { timeoutMs: 90_000 })
    void world
      .node(1)
      .run(forward)
      .catch(() => {})
    await world.sleep(100)
    world.node(0).run(() => member.ring.setWithdrawn(true))
    await world.until(() => member.ring.owned.length === 0, 22_000)
    await service.settled()
    t.same(service.damage, NO_DAMAGE)
  })
})

t.test('the peers take over if no slot has moved for leaveMs', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const ring = { drainMs: 60_000 }
    const service = new TrackedService(world, { leaveMs: 5_000, ring })
    const [member, other] = await service.startInTurn(2)
    member.ring.on('release', forever)
    world.node(0).run(() => member.ring.setWithdrawn(true))
    await world.sleep(5_000)
    t.equal(other.ring.owned.length, 16 - member.ring.owned.length)
    await world.sleep(3_000)
    t.equal(other.ring.owned.length, 16)
    t.ok(other.lost.length > 0)
  })
})

t.test(
  'if all hosts have withdrawn, the first to return gets the slots with their state',
  async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const service = new TrackedService(world, { stopMs: 3_000 })
      const members = await service.startInTurn(3)
      for (const [index, { ring }] of members.entries())
        world.node(index).run(() => ring.setWithdrawn(true))
      await world.sleep(40_000)
      world.node(2).run(() => members[2].ring.setWithdrawn(false))
      await world.until(() => members[2].intact.length === 16, 10_000)
      t.same(service.damage, NO_DAMAGE)
    })
  },
)
