import t from 'tap'
import { componentsOf } from '../../support/components.js'
import { simulate } from '../../../sim/index.js'

/** Opens a ring in which each slot's state is the id of the member that has marked the slot. */
async function start(world, index, { id, seeds = [0], ...options } = {}, name = 'carts') {
  const endpoints = seeds.map((seed) => world.node(seed).endpoint)
  const cluster = await world.join(index, { ...(id && { id }), seeds: endpoints })
  const marks = new Map()
  const ring = world.node(index).run(() => cluster.ring(name, { slots: 32, ...options }))
  ring.carry({
    release: ({ slot }) => Buffer.from(marks.get(slot)),
    acquire: ({ slot }, state) => void marks.set(slot, Buffer.from(state ?? []).toString()),
  })
  return {
    ring,
    mark: () => ring.owned.forEach((slot) => marks.set(slot, cluster.id)),
    states: () => Object.fromEntries(ring.owned.map((slot) => [slot, marks.get(slot)])),
  }
}

t.test('equal sides keep the state of their own slots, whatever their ages', async (t) => {
  for (const sides of [
    [[0], [1]],
    [
      [0, 1],
      [2, 3],
    ],
  ]) {
    await simulate({ nodes: sides.flat().length, seed: 1 }, async (world) => {
      const members = []
      for (const index of sides.flat()) {
        members.push(await start(world, index))
        await world.sleep(4_000)
      }
      for (const member of members) member.mark()
      const before = members.map((member) => member.states())
      const heal = world.partition(sides)
      await world.sleep(40_000)
      t.equal(members.flatMap(({ ring }) => ring.owned).length, 64, 'each side owns every slot')
      heal()
      await world.sleep(15_000)
      t.strictSame(
        members.map((member) => member.states()),
        before,
      )
    })
  }
})

t.test("a member that has just returned keeps its state during a peer's outage", async (t) => {
  for (const seed of [1, 2, 3]) {
    await simulate({ nodes: 3, seed }, async (world) => {
      const members = [await start(world, 0), await start(world, 1), await start(world, 2)]
      const cutOff = (index, others) => world.sleep(8_000).then(world.partition([[index], others]))
      await world.sleep(15_000)
      await cutOff(0, [1, 2])
      await world.until(() => members.flatMap(({ ring }) => ring.owned).length === 32, 20_000)
      await world.sleep(4_000)
      members[0].mark()
      const before = members[0].states()
      await cutOff(2, [0, 1])
      await world.sleep(12_000)
      t.has(members[0].states(), before)
    })
  }
})

t.test('a healthy slot that moves away during an outage returns with its state', async (t) => {
  for (const seed of [1, 2]) {
    await simulate({ nodes: 4, seed }, async (world) => {
      const members = []
      for (const index of [0, 1, 2, 3]) members.push(await start(world, index, {}, 'ring9'))
      await world.sleep(15_000)
      const healthy = [members[0], members[1], members[3]]
      for (const member of healthy) member.mark()
      const before = healthy.map((member) => member.states())
      const heal = world.partition([[2], [0, 1, 3]])
      await world.sleep(12_000 + 53 * seed)
      const hasMoved = ({ ring }, at) =>
        Object.keys(before[at]).some((slot) => !ring.owned.includes(+slot))
      t.ok(healthy.some(hasMoved), 'a slot has moved between healthy members')
      heal()
      // Busy slots move later than the empty copies of the returning member.
      for (let run = 0; run < 30; run++) {
        for (const { ring } of healthy)
          for (const slot of ring.owned) ring.runSlot(slot, () => world.sleep(100)).catch(() => {})
        await world.sleep(100)
      }
      await world.sleep(4_000)
      t.has(
        healthy.map((member) => member.states()),
        before,
      )
    })
  }
})

/** Returns the number of owned slots that still have their mark. */
function countMarked(members) {
  return members.flatMap(({ states }) => Object.values(states())).filter(Boolean).length
}

t.test("a newcomer's empty slots do not win against an older cluster", async (t) => {
  for (const seed of [1, 2]) {
    await simulate({ nodes: 5, seed }, async (world) => {
      const members = [await start(world, 0), await start(world, 1)]
      await world.sleep(15_000)
      for (const member of members) member.mark()
      members.push(await start(world, 2, { seeds: [] }))
      await world.sleep(1_000)
      members.push(await start(world, 3, { seeds: [2] }))
      await world.sleep(1_500)
      members.push(await start(world, 4, { seeds: [0, 2] }))
      await world.sleep(10_000)
      // The member that joins both clusters can receive its share from the empty one.
      const marked = countMarked(members)
      t.ok(marked >= 22, `${marked} of 32 slots have kept their state`)
    })
  }
})

t.test('a newcomer keeps its state if the seed restarts alone under a new id', async (t) => {
  for (const seed of [1, 2, 3]) {
    await simulate({ nodes: 4, seed }, async (world) => {
      const [, ...members] = await Promise.all([0, 1, 2].map((index) => start(world, index)))
      await world.sleep(17_000)
      world.kill(0)
      // The members next contact their seed at 30 s, while the newcomer is still new.
      await world.sleep(28_500 - world.now)
      for (const member of members) member.mark()
      members.push(await start(world, 3, { seeds: [1, 0] }))
      await world.sleep(1_000)
      members.push(await start(world, 0, { id: 'restarted', seeds: [] }))
      await world.sleep(1_000)
      t.not(members[3].ring.owned.length, 32, 'the clusters have met')
      await world.sleep(8_000)
      t.equal(countMarked(members), 32)
    })
  }
})

t.test('an owner keeps its state if a voter fails while another voter is starting', async (t) => {
  // An owner whose term is below the failed voter's term is at risk, so each member fails in turn.
  for (const victim of [0, 1]) {
    await simulate({ nodes: 3, seed: 1 }, async (world) => {
      const options = { mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] }
      const members = [await start(world, 0, options), await start(world, 1, options)]
      await world.sleep(10_000)
      const { ring, mark, states } = members[1 - victim]
      await start(world, 2, options)
      await world.sleep(600)
      mark()
      const before = states()
      const reasons = new Set()
      ring.on('release', ({ reason }) => void reasons.add(reason))
      world.kill(victim)
      await world.sleep(10_000)
      t.ok(reasons.has('minority'), 'the leases have expired')
      t.has(states(), before)
    })
  }
})

t.test('the first host that returns after all have withdrawn receives their state', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const members = [await start(world, 0), await start(world, 1), await start(world, 2)]
    await world.sleep(5_000)
    for (const member of members) member.mark()
    const before = Object.assign({}, ...members.map((member) => member.states()))
    for (const { ring } of members) ring.setWithdrawn(true)
    await world.sleep(10_000)
    members[2].ring.setWithdrawn(false)
    await world.sleep(5_000)
    t.strictSame(members[2].states(), before)
  })
})

t.test('an owner learns of a takeover even if all hosts have withdrawn', async (t) => {
  await simulate({ nodes: 2, seed: 1 }, async (world) => {
    const [{ ring: slow }, { ring: successor }] = [await start(world, 0), await start(world, 1)]
    await world.sleep(5_000)
    slow.runSlot(slow.owned[0], () => world.sleep(4_000)).catch(() => {})
    // The peers do not wait for the handoffs of a member with a bad link.
    componentsOf(world.node(0).cluster!).rings.withdrawals.yieldAsOutlier([slow.name], 'bad-link')
    await world.until(() => successor.owned.length === 32, 5_000)
    t.equal(slow.owned.length, 1, 'the busy slot has two owners')
    successor.setWithdrawn(true)
    await world.sleep(10_000)
    t.same([slow.owned.length, successor.owned.length], [0, 32])
  })
})
