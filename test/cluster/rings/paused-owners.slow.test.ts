import t from 'tap'
import type { Cluster, ClusterRing, ClusterRingOptions } from '../../../lib/index.js'
import { objectsOnRing } from '../../../lib/objects/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'

// Tests when the slots of member 1 are taken over, and what the other members lose when it returns.

const SLOTS = 16
const STATES = {
  carry: (ring: ClusterRing) => ring.carry({ release: () => Buffer.of(1), acquire() {} }),
  finalize: (ring: ClusterRing) => ring.finalize(() => {}),
  objects: (ring: ClusterRing) => objectsOnRing(ring, { open: () => ({}), close() {} }),
  'objects without close': (ring: ClusterRing) => objectsOnRing(ring, { open: () => ({}) }),
  'removed hooks': (ring: ClusterRing) => ring.finalize(() => {})(),
}

interface Setup {
  readonly state: keyof typeof STATES
  readonly members?: number
  readonly ring?: ClusterRingOptions
}

/** Resolves with the time from the fault to the first takeover by each member, and with the members that report a loss. */
function play(
  { state, members = 3, ring: options }: Setup,
  fault: (world: SimulatedWorld, join: (index: number) => Promise<Cluster>) => Promise<unknown>,
) {
  return simulate({ nodes: members + 2, seed: 7, checks: false }, async (world) => {
    const [takeovers, losers] = [new Map<number, number>(), new Set<number>()]
    const uses: (() => void)[] = []
    let faultAt = Infinity
    async function join(index: number): Promise<Cluster> {
      const seeds = [0, 2].map((seed) => world.node(seed).endpoint)
      const cluster = await world.join(index, { seeds })
      world.node(index).run(() => {
        const ring = cluster.ring('carts', { slots: SLOTS, ...options })
        const objects: any = STATES[state](ring)
        const keys = Array.from({ length: 100 }, (_, at) => `k${at}`)
        const use = () => keys.forEach((key) => ring.owns(key) && objects?.use?.(key, () => {}))
        uses.push(() => world.node(index).run(use))
        cluster.on('fault', ({ code }) => void (code === 'STATE_LOST' && losers.add(index)))
        ring.on('acquire', ({ reason }) => {
          if (reason === 'failure') takeovers.getOrInsert(index, world.now - faultAt)
          world.sleep(10).then(use)
        })
      })
      return cluster
    }
    await Promise.all(Array.from({ length: members }, (_, index) => join(index)))
    await world.sleep(15_000)
    uses.forEach((use) => use())
    faultAt = world.now
    await fault(world, join)
    return {
      takeoverMs: Math.min(...takeovers.values()),
      takers: [...takeovers.keys()],
      losers: [...losers],
    }
  })
}

const pause =
  (ms: number, watchMs = ms + 8_000) =>
  (world: SimulatedWorld) => {
    world.stall(1, ms)
    return world.sleep(watchMs)
  }
const outage = (members: number, ms: number) => async (world: SimulatedWorld) => {
  const others = Array.from({ length: members + 2 }, (_, index) => index).filter(
    (index) => index !== 1,
  )
  const heal = world.partition([[1], others])
  await world.sleep(ms)
  heal()
  await world.sleep(10_000)
}
const UNHARMED = { takeoverMs: Infinity, takers: [], losers: [] }

for (const state of ['carry', 'finalize', 'objects'] as const) {
  t.test(`with ${state}, the slots of a paused owner wait for 30 s`, async (t) => {
    t.same(await play({ state }, pause(30_000)), UNHARMED)
    const { takeoverMs } = await play({ state }, pause(100_000, 35_000))
    t.ok(takeoverMs > 30_000 && takeoverMs < 32_000, `a hang ends after ${takeoverMs} ms`)
  })
}

for (const state of ['objects without close', 'removed hooks'] as const) {
  t.test(`with ${state}, the slots of a paused owner do not wait`, async (t) => {
    const { takeoverMs } = await play({ state }, pause(8_000))
    t.ok(takeoverMs < 3_500, `${takeoverMs} ms`)
  })
}

t.test('hangMs replaces the default wait', async (t) => {
  const { takeoverMs } = await play({ state: 'carry', ring: { hangMs: 5_000 } }, pause(10_000))
  t.ok(takeoverMs > 5_000 && takeoverMs < 7_000, `${takeoverMs} ms`)
})

t.test('the wait ends when the paused process is killed', async (t) => {
  const { takeoverMs } = await play({ state: 'carry' }, async (world) => {
    await pause(100_000, 6_000)(world)
    world.kill(1)
    await world.sleep(3_000)
  })
  t.ok(takeoverMs >= 6_000 && takeoverMs < 7_500, `${takeoverMs} ms`)
})

t.test('the slots wait until a batched view shows that their owner has resumed', async (t) => {
  t.same(
    await play({ state: 'carry', ring: { batchMs: 3_000 } }, async (world, join) => {
      await pause(12_000, 11_500)(world)
      await join(3)
      await world.sleep(12_000)
    }),
    UNHARMED,
  )
})

t.test('members that join during a pause wait too, after their informants have left', async (t) => {
  const result = await play({ state: 'carry', members: 3 }, async (world, join) => {
    await pause(25_000, 5_000)(world)
    const first = await join(3)
    await world.sleep(5_000)
    await join(4)
    await world.sleep(5_000)
    await world.node(3).run(() => first.leave())
    await world.sleep(20_000)
  })
  t.same(result, UNHARMED)
})

for (const [how, lost, limitMs] of [
  ['kill', [1], 500],
  ['kill', [1, 2], 3_500],
  ['crash', [1], 3_500],
] as const) {
  t.test(
    `live objects do not delay the takeover after a ${how} of ${lost.length} of 3`,
    async (t) => {
      const { takeoverMs } = await play({ state: 'objects' }, (world) => {
        for (const index of lost) world[how](index)
        return world.sleep(5_000)
      })
      t.ok(takeoverMs < limitMs, `${takeoverMs} ms`)
    },
  )
}

t.test(
  'live objects wait for hangMs if most hosts are lost, unless minorityWaitMs is set',
  async (t) => {
    const loseTwo = (world: SimulatedWorld) => (world.crash(1), world.crash(2), world.sleep(36_000))
    const { takeoverMs } = await play({ state: 'objects' }, loseTwo)
    t.ok(takeoverMs > 30_000 && takeoverMs < 36_000, `${takeoverMs} ms`)
    const eager = await play({ state: 'objects', ring: { minorityWaitMs: 0 } }, loseTwo)
    t.ok(eager.takeoverMs < 5_000, `${eager.takeoverMs} ms`)
  },
)

for (const ms of [3_000, 12_000, 30_000]) {
  t.test(
    `an outage of ${ms} ms discards no live object of an heir or a healthy owner`,
    async (t) => {
      const { takers, losers } = await play({ state: 'objects', members: 4 }, outage(4, ms))
      t.ok(takers.length > 0 && !takers.includes(1), `members ${takers} have taken over`)
      t.same(losers, [1])
    },
  )
}

t.test('an owner of live objects that pauses for too long does not outbid its heir', async (t) => {
  const { takers, losers } = await play({ state: 'objects', ring: { hangMs: 3_000 } }, pause(7_500))
  t.ok(takers.length > 0)
  t.same(losers, [1])
})
