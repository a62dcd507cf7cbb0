import t from 'tap'
import type { ClusterRingOptions } from '../../../lib/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import type { StatefulMember } from './stateful-members.js'
import { NO_DAMAGE, TrackedService } from './tracked-service.js'

// Tests what happens to carried state when a deploy raises a ring's `generation`.

const MAJORITY = { mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] } as const
const CHANGES: Record<string, [ClusterRingOptions, ClusterRingOptions]> = {
  'the placement': [{}, { placement: 'vnodes', replicas: 2 }],
  'available to majority': [{}, MAJORITY],
  'the lease times of voters': [MAJORITY, { ...MAJORITY, stopAfterMs: 1_000, takeAfterMs: 1_500 }],
  'the lease times of a store': [{ mode: 'lease' }, { mode: 'lease', takeAfterMs: 6_000 }],
}

/** Restarts all members but the last with the options `next`. The switch starts when the last one has left. */
async function prepareSwitch(
  world: SimulatedWorld,
  service: TrackedService,
  [before, after]: [ClusterRingOptions, ClusterRingOptions],
  setUp: (member: StatefulMember) => unknown = () => {},
): Promise<void> {
  for (const member of await service.startInTurn(4, { ring: before })) setUp(member)
  for (const index of [0, 1, 2]) {
    await service.stop(index)
    setUp(await service.start(index, { ring: { ...after, generation: 1 } }))
    await world.sleep(5_000)
  }
}

const generationsOf = ({ members }: TrackedService): number[] =>
  members.filter(Boolean).map(({ ring }) => ring.status.generation)

/** Registers the `finalize` hook that the manual shows. */
function saveInto(saved: Map<number, string | undefined>): (member: StatefulMember) => unknown {
  return ({ ring, memory }) =>
    ring.finalize(({ slot }, { reason }) => {
      if (reason === 'shutdown') saved.set(slot, memory.get(slot))
      memory.delete(slot)
    })
}

for (const [name, change] of Object.entries(CHANGES)) {
  t.test(`a change of ${name} carries the state`, async (t) => {
    for (const [seed, loss] of [0, 0.05].entries()) {
      await simulate({ nodes: 4, seed: seed + 1, network: { loss } }, async (world) => {
        const service = new TrackedService(world)
        await prepareSwitch(world, service, change)
        await service.stop(3)
        await world.until(() => generationsOf(service).every(Boolean), 30_000)
        await service.settled()
        t.same(service.damage, NO_DAMAGE)
      })
    }
  })
}

t.test('the only seed keeps the earlier generation after its restart', async (t) => {
  for (const [name, change] of Object.entries(CHANGES)) {
    await simulate({ nodes: 4 }, async (world) => {
      const service = new TrackedService(world, { seeds: [0] })
      await prepareSwitch(world, service, change)
      t.same(generationsOf(service), [0, 0, 0, 0], name)
      await service.stop(3)
      await world.until(() => generationsOf(service).every(Boolean), 30_000)
      await service.settled()
      t.same(service.damage, NO_DAMAGE)
    })
  }
})

t.test('a new cluster with a generation starts as quickly as one without', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const service = new TrackedService(world, { seeds: [0], ring: { generation: 3 } })
    const { ring } = await service.start(0)
    await world.sleep(950)
    t.equal(ring.owned.length, 16)
  })
})

t.test(
  'the finalize hook of the manual neither saves nor loses a state that is carried',
  async (t) => {
    await simulate({ nodes: 4 }, async (world) => {
      const [service, saved] = [new TrackedService(world), new Map()]
      await prepareSwitch(world, service, CHANGES['the placement'], saveInto(saved))
      await service.stop(3)
      await world.sleep(3_000)
      await service.settled()
      t.same([service.damage, saved.size, generationsOf(service)], [NO_DAMAGE, 0, [1, 1, 1]])
    })
  },
)

t.test(
  'a member that leaves during the switch hands its slots off in the new generation',
  async (t) => {
    for (const delayMs of [-500, 0, 100, 1_050, 1_400]) {
      await simulate({ nodes: 4 }, async (world) => {
        const service = new TrackedService(world, { stopMs: 1_000 })
        await prepareSwitch(world, service, CHANGES['the placement'])
        const last = service.stop(3)
        await world.sleep(1_000 + delayMs)
        await Promise.all([last, service.stop(1)])
        await world.sleep(3_000)
        await service.settled()
        t.same([service.damage, generationsOf(service)], [NO_DAMAGE, [1, 1]], `after ${delayMs} ms`)
      })
    }
  },
)

t.test(
  'if all members leave during the switch, their finalize hooks save every state',
  async (t) => {
    for (const delayMs of [200, 1_200]) {
      await simulate({ nodes: 4 }, async (world) => {
        const [service, saved] = [new TrackedService(world, { stopMs: 1_000 }), new Map()]
        await prepareSwitch(world, service, CHANGES['the placement'], saveInto(saved))
        await service.stop(3)
        await world.sleep(delayMs)
        await Promise.all([0, 1, 2].map((index) => service.stop(index)))
        t.equal([...saved].filter(([slot, state]) => state === `state ${slot}`).length, 16)
        t.same(service.damage, NO_DAMAGE)
      })
    }
  },
)

t.test('the slots of a member that is killed during the switch are reported', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const service = new TrackedService(world, { stopMs: 1_000 })
    await prepareSwitch(world, service, CHANGES['the placement'])
    await service.stop(3)
    await world.sleep(500)
    const { owned } = service.members[1].ring
    service.kill(1)
    await world.sleep(3_000)
    await service.settled()
    t.same(
      service.members.flatMap(({ lost }) => lost).toSorted((a, b) => a - b),
      owned,
    )
  })
})

t.test('a change of slots is held back until a finalize hook can save the state', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const service = new TrackedService(world)
    await prepareSwitch(world, service, [{}, { slots: 32 }])
    await service.stop(3)
    await world.sleep(10_000)
    const members = service.members.filter(Boolean)
    const problems = () => members[0].cluster.status().troubles
    t.same([service.damage, generationsOf(service)], [NO_DAMAGE, [0, 0, 0]])
    t.match(members[0].faults, [
      { code: 'RING_MISMATCH', message: /keeps 16 slots.*ring.finalize/ },
    ])
    t.match(problems(), [{ code: 'GENERATION_HELD', help: /ring.finalize/ }])
    const saved = new Map()
    for (const [index, member] of members.entries())
      world.node(index).run(() => saveInto(saved)(member))
    await world.sleep(5_000)
    t.same([generationsOf(service), problems()], [[1, 1, 1], []])
    t.equal([...saved].filter(([slot, state]) => state === `state ${slot}`).length, 16)
  })
})

t.test('a change of slots with a finalize hook is never reported as held back', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const service = new TrackedService(world)
    await service.startInTurn(1)
    const cluster = await world.join(1)
    const faults: unknown[] = []
    cluster.on('fault', (fault) => faults.push(fault))
    const ring = world.node(1).run(() => cluster.ring('jobs', { slots: 32, generation: 1 }))
    world.node(1).run(() => [ring.carry({ release() {}, acquire() {} }), ring.finalize(() => {})])
    await world.sleep(1_000)
    t.same(faults, [])
    t.match(ring.status.next, /32/)
  })
})
