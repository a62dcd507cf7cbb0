import t from 'tap'
import type { Cluster, ClusterRing, ClusterRingOptions } from '../../../lib/index.js'
import { objectsOnRing } from '../../../lib/objects/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'

// Tests when the slots of member 1 are taken over, and what the other members lose when it returns.

const SLOTS = 16
const STATES = {
  carry: (ring: ClusterRing) => ring.carry({ release: () => Buffer.of(1), acquire() {} }),
  'carry with invalidate': (ring: ClusterRing) =>
    ring.carry({ release: () => Buffer.of(1), acquire() {}, invalidate() {} }),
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
          // Member 1 has no clients during its fault.
          if (index !== 1 || world.now < faultAt) world.sleep(10).then(use)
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

const lose =
  (how: 'kill' | 'crash', lost: readonly number[], watchMs: number) => (world: SimulatedWorld) => {
    for (const index of lost) world[how](index)
    return world.sleep(watchMs)
  }

for (const state of ['carry', 'finalize', 'objects'] as const) {
  t.test(
    `with ${state}, the slots of a lost host wait for 30 s, unlike after a kill`,
    async (t) => {
      const { takeoverMs } = await play({ state }, lose('crash', [1], 33_000))
      t.ok(takeoverMs > 30_000 && takeoverMs < 32_000, `${takeoverMs} ms`)
      const killed = await play({ state }, lose('kill', [1], 1_000))
      t.ok(killed.takeoverMs < 500, `${killed.takeoverMs} ms`)
    },
  )
}

const QUICK: Record<string, Setup> = {
  'carry with invalidate': { state: 'carry with invalidate' },
  'objects without close': { state: 'objects without close' },
  'a short hangMs': { state: 'finalize', ring: { hangMs: 2_000 } },
  'minorityWaitMs: 0': { state: 'objects', ring: { minorityWaitMs: 0 } },
}
for (const [name, setup] of Object.entries(QUICK)) {
  t.test(`with ${name}, the slots of a lost host do not wait`, async (t) => {
    const { takeoverMs } = await play(setup, lose('crash', [1], 5_000))
    t.ok(takeoverMs < 3_500, `${takeoverMs} ms`)
  })
}

t.test('live objects do not delay the takeover after a kill of 2 of 3', async (t) => {
  const { takeoverMs } = await play({ state: 'objects' }, lose('kill', [1, 2], 5_000))
  t.ok(takeoverMs < 3_500, `${takeoverMs} ms`)
})

t.test('a killed process whose address disappears does not count as silent', async (t) => {
  const { takers } = await play({ state: 'carry', members: 9 }, async (world) => {
    world.kill(1)
    await world.sleep(1)
    world.partition([[1], [0, 2, 3, 4, 5, 6, 7, 8, 9, 10]])
    await world.sleep(6_000)
  })
  t.ok(takers.length > 0)
})

for (const state of ['carry', 'objects'] as const) {
  for (const members of [2, 4]) {
    t.test(`with ${state}, an outage of 25 s among ${members} loses nothing`, async (t) => {
      t.same(await play({ state, members }, outage(members, 25_000)), UNHARMED)
    })
  }
}

t.test('a longer outage discards no live object of an heir or a healthy owner', async (t) => {
  const { takers, losers } = await play({ state: 'objects', members: 4 }, outage(4, 45_000))
  t.ok(takers.length > 1, `members ${takers} have taken over`)
  t.same(losers, [1])
})

t.test('an owner of live objects that pauses for too long does not outbid its heir', async (t) => {
  const { takers, losers } = await play({ state: 'objects', ring: { hangMs: 3_000 } }, pause(7_500))
  t.ok(takers.length > 0)
  t.same(losers, [1])
})
