import t from 'tap'
import { objectsOnRing } from '../../../../lib/objects/index.js'
import { simulate, type SimulatedWorld } from '../../../../sim/index.js'
import { type StatefulMember, forever, withState } from '../stateful-members.js'
import { NO_DAMAGE, TrackedService } from '../tracked-service.js'

// Tests that a slot does not move without its state while gyre holds that state.

const TOO_LARGE = Buffer.alloc(64 * 2 ** 20 + 1)

const problemsOf = ({ cluster }: StatefulMember) =>
  cluster.status().troubles.filter(({ code }) => code === 'HANDOFFS_STUCK')

function drain(world: SimulatedWorld, { cluster }: StatefulMember): void {
  world.node(0).run(() => cluster.setTraits({ weight: 0 }))
}

/** Replaces the member's `release` hook by one that calls `intercept` for one slot, and returns that slot. */
async function interceptOne(
  world: SimulatedWorld,
  member: StatefulMember,
  intercept: () => Uint8Array | undefined,
  retryRelease = false,
): Promise<number> {
  const [victim] = member.ring.owned
  let isArmed = false
  member.removeCarrier()
  member.carry({
    retryRelease,
    release: ({ slot }) =>
      (isArmed && slot === victim && intercept()) || Buffer.from(member.memory.get(slot)!),
    acquire: ({ slot }, state) =>
      void (state!.length < 100 && member.memory.set(slot, String(state))),
  })
  await world.sleep(100)
  isArmed = true
  return victim
}

t.test('a state above the limit stays, is reported, and moves once it has shrunk', (t) => {
  return withState(2, { slots: 8 }, async (world, [first, second]) => {
    const attemptsAt: number[] = []
    const slot = await interceptOne(world, first, () => {
      return attemptsAt.push(world.now) <= 3 ? TOO_LARGE : undefined
    })
    drain(world, first)
    await world.sleep(6_000)
    t.same(first.ring.owned, [slot])
    t.equal(
      await world.node(0).run(() => first.ring.run(keyIn(first, slot), () => 'served')),
      'served',
    )
    t.match(problemsOf(first), [{ urgent: true, message: /1 of the slots .*67108865 bytes/ }])
    await world.sleep(4_000)
    const delays = attemptsAt
      .slice(1)
      .map((at, index) => Math.round((at - attemptsAt[index]) / 1e3))
    t.same(delays, [1, 2, 4])
    t.same([second.intact.length, problemsOf(first)], [8, []])
    t.match(first.faults, { length: 1, 0: { code: 'HANDLER_FAILED', message: /stays on this/ } })
  })
})

function keyIn({ ring }: StatefulMember, slot: number): string {
  for (let key = 0; ; key++) if (ring.slotOf(`${key}`) === slot) return `${key}`
}

t.test('a leave ends the backoff, and reports the state that cannot move', (t) => {
  return withState(2, { slots: 8 }, async (world, [first, second]) => {
    const slot = await interceptOne(world, first, () => TOO_LARGE)
    drain(world, first)
    await world.sleep(4_000)
    const leftAt = world.now
    await world.node(0).run(() => first.cluster.leave())
    t.ok(world.now - leftAt < 2_000)
    t.same([first.lost, second.intact.length], [[slot], 7])
  })
})

t.test('the problem ends when the slot is placed on its owner again', (t) => {
  return withState(2, { slots: 8 }, async (world, [first]) => {
    await interceptOne(world, first, () => TOO_LARGE)
    drain(world, first)
    await world.sleep(2_000)
    world.node(0).run(() => first.cluster.setTraits({ weight: 1 }))
    await world.sleep(100)
    t.same(problemsOf(first), [])
  })
})

t.test('with retryRelease, a slot stays for as long as its release hook throws', (t) => {
  return withState(2, { slots: 8, drainMs: 1_000 }, async (world, [first, second]) => {
    let isBroken = true
    const fail = (): undefined => {
      if (isBroken) throw new Error('the disk is full')
    }
    const slot = await interceptOne(world, first, fail, true)
    drain(world, first)
    await world.sleep(10_000)
    t.same(first.intact, [slot])
    isBroken = false
    await world.sleep(10_000)
    t.same([second.intact.length, first.lost, second.lost], [8, [], []])
  })
})

t.test('slots stay until their next owner has called carry', (t) => {
  return withState(2, { slots: 8, drainMs: 1_000 }, async (world, [first, second]) => {
    const slots = first.ring.owned
    second.removeCarrier()
    drain(world, first)
    await world.sleep(10_000)
    t.same(first.ring.owned, slots)
    second.carry()
    await world.sleep(10_000)
    t.same([second.intact.length, first.lost], [8, []])
  })
})

t.test('slow release hooks are awaited, and do not delay the other slots', (t) => {
  return withState(2, { slots: 64 }, async (world, [first, second]) => {
    const slow = new Set<number>()
    first.beforeRelease = (slot) => slow.size < 8 && slow.add(slot) && world.sleep(60_000)
    drain(world, first)
    await world.sleep(15_000)
    t.equal(first.ring.owned.length, 8)
    t.match(problemsOf(first), [{ message: /8 of the slots .*hook has not finished/ }])
    await world.sleep(50_000)
    t.same([second.intact.length, first.lost, problemsOf(first)], [64, [], []])
  })
})

t.test('a leave awaits a slow release hook, but gives up one that hangs', (t) => {
  return withState(2, { slots: 8 }, async (world, [first, second]) => {
    const [slow, hung] = first.ring.owned
    first.beforeRelease = (slot) =>
      slot === hung ? forever() : slot === slow && world.sleep(12_000)
    await world.node(0).run(() => first.cluster.leave())
    await world.sleep(1_000)
    t.same([first.lost, second.intact.length], [[hung], 7])
    t.notOk(first.faults.some(({ code }) => code === 'SLOTS_LEFT'))
  })
})

for (const hasFinalizer of [false, true]) {
  t.test(
    `a successor that appears during the last leave gets the state (finalize: ${hasFinalizer})`,
    async (t) => {
      for (const delayMs of [0, 500, 1_900]) {
        await simulate({ nodes: 2 }, async (world) => {
          const service = new TrackedService(world, { stopMs: 2_000 })
          const [last] = await service.startInTurn(1)
          const reasons = new Set<string>()
          if (hasFinalizer) last.ring.finalize((_own, { reason }) => void reasons.add(reason))
          const starting = service.start(1, { openAfterMs: 1_000 + delayMs })
          await world.sleep(1_000)
          await Promise.all([service.stop(0), starting])
          await service.settled()
          t.same(service.damage, NO_DAMAGE, `after ${delayMs} ms`)
          t.same([...reasons], hasFinalizer ? ['moved'] : [])
        })
      }
    },
  )
}

t.test('the hook of live objects does not hide the loss at the last leave', (t) => {
  return withState(1, { slots: 4 }, async (world, [last]) => {
    world.node(0).run(() => objectsOnRing(last.ring, { open: () => ({}), close() {} }))
    await world.node(0).run(() => last.cluster.leave())
    t.same(last.lost, [0, 1, 2, 3])
  })
})
