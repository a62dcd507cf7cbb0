import type {
  ClusterRing,
  ClusterRingOptions,
  LeaseStore,
  SlotContext,
} from '../../../../lib/index.js'
import { simulate, type SimulatedWorld } from '../../../../sim/index.js'
import t from 'tap'
import { counts } from '../with-rings.js'

// Tests how a ring behaves when clocks are changed or frozen, as specified by the table in
// docs/reference/guarantees.md. Throughout, the simulator checks that terms increase and that a
// slot never has two owners in `majority` or `lease` mode.

const HOUR = 3_600
const STEPS = [3, HOUR, 30 * HOUR, 48 * HOUR].flatMap((seconds) => [seconds, -seconds])
const ALL = [0, 1, 2]

/** Creates a lease store whose own clock is correct. */
function leasesOf(world: SimulatedWorld): LeaseStore {
  const held = new Map<number, { holder: string; token: bigint; ends: number }>()
  return {
    acquire: async ({ holder, giver, slots, token, ttlMs }) => {
      const granted = slots.filter((slot) => {
        const lease = held.get(slot)
        const isFree =
          lease === undefined || lease.ends <= world.now || [holder, giver].includes(lease.holder)
        if (isFree) held.set(slot, { holder, token, ends: world.now + ttlMs })
        return isFree
      })
      const seen = slots.map((slot) => held.get(slot)!.token)
      return { slots: granted, seen: seen.reduce((high, one) => (one > high ? one : high), 0n) }
    },
  }
}

const MODES: Readonly<Record<string, (world: SimulatedWorld) => ClusterRingOptions>> = {
  available: () => ({ mode: 'available' }),
  majority: () => ({ mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] }),
  lease: (world) => ({ mode: 'lease', leases: leasesOf(world) }),
}

for (const [mode, optionsOf] of Object.entries(MODES)) {
  /** Runs a test with three members, after every slot of their ring has an owner. */
  const withRing = (
    test: (
      world: SimulatedWorld,
      rings: readonly ClusterRing[],
      weigh: (weight: number) => Promise<void>,
    ) => Promise<void>,
  ): Promise<void> => {
    return simulate({ nodes: 3, seed: 7 }, async (world) => {
      const clusters = await world.joinAll()
      const options = { slots: 64, ...optionsOf(world) }
      const rings = clusters.map((one) => one.ring('jobs', options))
      await Promise.all(rings.map((ring) => ring.settled()))
      const weigh = async (weight: number): Promise<void> => {
        const before = rings[1].owned.length
        clusters[1].setTraits({ weight })
        await world.until(() => rings[1].owned.length !== before, 20_000)
        await Promise.all(rings.map((ring) => ring.settled()))
      }
      await test(world, rings, weigh)
    })
  }

  for (const concerned of [[0], ALL]) {
    const whose = concerned.length === 1 ? 'one clock is' : 'all clocks are'
    t.test(
      `${mode}: when ${whose} set, no slot is taken over or left without an owner`,
      async (t) => {
        await withRing(async (world, rings, weigh) => {
          const reasons = new Set<string>()
          for (const ring of rings) ring.on('release', ({ reason }) => void reasons.add(reason))
          let weight = 1
          for (const seconds of STEPS) {
            for (const index of concerned) world.stepClock(index, seconds)
            await world.sleep(3_000)
            await weigh((weight = 4 - weight))
            t.same([...counts(rings)], [1], `${seconds} s`)
            for (const index of concerned) world.stepClock(index, -seconds)
          }
          t.same([...reasons], ['moved'], 'slots move only by planned handoffs')
        })
      },
    )
  }

  t.test(`${mode}: a suspended machine acts for no slot when it wakes up`, async (t) => {
    await withRing(async (world, [ring, ...others]) => {
      const own = await ring.runSlot(ring.owned[0], (one) => one)
      const wakesAt = world.now + 15_000
      world.suspend(0, 15_000)
      await world.until(() => others.some(({ owned }) => owned.includes(own.slot)), 14_000)
      await world.sleep(wakesAt - world.now)
      t.notOk(own.check())
      await world.until(() => counts([ring, ...others]).size === 1, 30_000)
    })
  })

  t.test(
    `${mode}: only the fencing token stops a machine whose clocks were all frozen`,
    async (t) => {
      await withRing(async (world, [ring, ...others]) => {
        const own = await ring.runSlot(ring.owned[0], (one) => one)
        const wakesAt = world.now + 15_000
        world.freeze(0, 15_000)
        const next = (): ClusterRing | undefined =>
          others.find(({ owned }) => owned.includes(own.slot))
        await world.until(() => next() !== undefined, 14_000)
        const later = (await next()?.runSlot(own.slot, (one) => one)) as SlotContext
        t.ok(BigInt(later.token) > BigInt(own.token))
        await world.sleep(wakesAt - world.now)
        t.ok(own.check(), 'the frozen owner cannot detect the pause')
        await world.until(() => !own.check(), 2_000)
        await world.until(() => counts([ring, ...others]).size === 1, 30_000)
      })
    },
  )
}

t.test(
  'a ring that is opened while one clock is days ahead follows the other clocks',
  async (t) => {
    await simulate({ nodes: 3, seed: 7 }, async (world) => {
      const clusters = await world.joinAll()
      world.stepClock(0, 48 * HOUR)
      const rings = clusters.map((one) => one.ring('jobs', { slots: 64 }))
      await Promise.all(rings.map((ring) => ring.settled()))
      clusters[1].setTraits({ weight: 3 })
      await world.until(() => rings[1].owned.length > 30, 20_000)
      await Promise.all(rings.map((ring) => ring.settled()))
      t.same([...counts(rings)], [1])
      t.same(
        rings.map(({ owned }) => owned.length > 0),
        [true, true, true],
      )
    })
  },
)

t.test(
  'a member whose terms the others would reject keeps its slots and reports a fault',
  async (t) => {
    await simulate({ nodes: 2, seed: 7 }, async (world) => {
      // The member starts with its clock almost a day ahead, and the clock is corrected before others
      // join.
      world.stepClock(0, 23.9 * HOUR)
      const first = await world.join(0)
      const rings = [first.ring('jobs', { slots: 64 })]
      await world.until(() => rings[0].owned.length === 64, 20_000)
      world.stepClock(0, -23.9 * HOUR)
      const second = await world.join(1)
      rings.push(second.ring('jobs', { slots: 64 }))
      await world.until(() => first.faults.length > 0, 30_000)
      t.match(first.faults, [{ code: 'CLOCK_SKEW', member: 'node-1', sentence: /rejects slots/ }])
      rings[0].handle('who', () => Buffer.from(first.id))
      t.same(String(await rings[1].forward('who', 'key', Buffer.of())), 'node-0')
      t.same(
        rings.map(({ owned }) => owned.length),
        [64, 0],
      )
      // Advance the second member's clock by an hour.
      world.stepClock(1, HOUR)
      await world.until(() => rings[1].owned.length > 20, 30_000)
      t.same([...counts(rings)], [1])
    })
  },
)
