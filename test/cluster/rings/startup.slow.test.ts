import t from 'tap'
import type { ClusterOptions, ClusterRing } from '../../../lib/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import { counts } from './with-rings.js'
import { rounds } from '../../support/rounds.js'
import { bridge } from '../../support/bridge.js'

// Tests the first start of a cluster whose members all have the same seeds.

/**
 * Starts one member at each of the given times and opens the ring immediately. Returns the highest
 * number of owners that any slot had before the ring settled.
 */
async function start(
  world: SimulatedWorld,
  times: readonly number[],
  options: ClusterOptions,
): Promise<number> {
  const rings: ClusterRing[] = []
  const seeds = times.map((_, i) => world.node(i).endpoint)
  const members = times.map(async (at, i) => {
    await world.sleep(at)
    const cluster = await world.node(i).join({ seeds, ...options })
    rings.push(cluster.ring('jobs', { slots: 64 }))
    await rings.at(-1)?.settled()
  })
  let most = 0
  const state = { over: false }
  const all = Promise.all(members).then(() => (state.over = true))
  while (!state.over) {
    most = Math.max(most, ...counts(rings))
    await world.sleep(1)
  }
  await all
  return most
}

t.test('members that start together never give a slot two owners', async (t) => {
  for (let seed = 1; seed <= rounds(20); seed++) {
    await simulate({ nodes: 5, seed }, async (world) => {
      t.equal(await start(world, [0, 0, 0, 30, 2_000], {}), 1, `seed ${seed}`)
    })
  }
})

t.test('a member that stays alone takes all slots after aloneMs', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const seeds = [0, 1].map((i) => world.node(i).endpoint)
    const cluster = await world.node(0).join({ seeds, aloneMs: 3_000 })
    const ring = cluster.ring('jobs', { slots: 64 })
    await t.rejects(ring.settled({ timeoutMs: 2_500 }), { code: 'DEADLINE' })
    t.same(ring.owned, [])
    t.equal(ring.owner('k')?.confidence, 'converging')
    await ring.settled({ timeoutMs: 600 })
    t.equal(ring.owned.length, 64)
    t.ok(cluster.alone)
    await cluster.ring('later').settled({ timeoutMs: 50 })
  })
})

t.test('the first seed waits briefly only if all other seeds refuse connections', async (t) => {
  const waitOf = (
    seeds: number[],
    options: ClusterOptions = {},
    silent?: number,
  ): Promise<number> => {
    return simulate({ nodes: 3 }, async (world) => {
      if (silent !== undefined) bridge(world, [[0], [silent]])
      const startedAt = world.now
      const endpoints = seeds.map((i) => world.node(i).endpoint)
      const cluster = await world.node(0).join({ seeds: endpoints, ...options })
      await cluster.ring('jobs', { slots: 4 }).settled()
      return Math.ceil((world.now - startedAt - 500) / 1_000)
    })
  }
  t.equal(await waitOf([0, 1, 2]), 1)
  t.equal(await waitOf([0, 1, 2], {}, 2), 5, 'the wait is long if a seed is silent')
  t.equal(await waitOf([0]), 1, 'the only seed waits briefly too')
  t.equal(await waitOf([]), 1, 'so does a member with a fixed port and no seeds')
  t.equal(await waitOf([0, 1, 2], { aloneMs: 5_000 }), 5, 'the wait is long if aloneMs is set')
  t.equal(await waitOf([0, 1, 2], { protocol: { foreignGenesis: 'refuse' } }), 5)
})

/**
 * Starts a second process `offsetMs` after the first. Each process creates state for the slots that
 * it acquires without any. Returns how often that has happened, which is once per slot unless state
 * was lost.
 */
function countCreatedStates(
  seedLists: readonly (readonly number[])[],
  offsetMs: number,
): Promise<number> {
  return simulate({ nodes: 3, seed: 1 + offsetMs }, async (world) => {
    let created = 0
    // The order of the ids matters, because the member with the lowest id bootstraps a ring.
    const nodes = (offsetMs % 2 === 0 ? [0, 1, 2] : [1, 0, 2]).map((i) => world.node(i))
    const starts = seedLists.map(async (seeds, i) => {
      await world.sleep(i * offsetMs)
      const cluster = await nodes[i].join({ seeds: seeds.map((seed) => nodes[seed].endpoint) })
      const ring = cluster.ring('jobs', { slots: 8 })
      ring.carry({
        release: () => Buffer.from('state'),
        acquire: (_slot, state) => void (state === undefined && created++),
      })
      return ring
    })
    const rings = await Promise.all(starts)
    const isShared = (): boolean => {
      return rings.every(({ owned }) => owned.length > 0) && Math.max(...counts(rings)) === 1
    }
    await world.until(isShared, 30_000)
    return created
  })
}

for (const [layout, seedLists, maxOffsetMs] of [
  [
    'both are seeds',
    [
      [0, 1, 2],
      [0, 1, 2],
    ],
    7_000,
  ],
  [
    'only the first is a seed',
    [
      [0, 2],
      [0, 2],
    ],
    7_000,
  ],
  [
    'only the second is a seed',
    [
      [1, 2],
      [1, 2],
    ],
    7_000,
  ],
  ['the second has no seeds', [[1], []], 4_500],
] as const) {
  t.test(`two processes lose no state in a cold start if ${layout}`, async (t) => {
    const lossyOffsets: number[] = []
    const count = rounds(40, 6)
    for (let i = 0; i <= count; i++) {
      // The offsets are densest around the end of the short wait.
      const offsetMs = Math.round(maxOffsetMs * (i / count) ** 2)
      const created = await countCreatedStates(seedLists, offsetMs)
      if (created !== 8) lossyOffsets.push(offsetMs)
    }
    t.same(lossyOffsets, [])
  })
}

t.test('a member that no other member can find acquires its slots immediately', async (t) => {
  await simulate({ nodes: 1 }, async (world) => {
    const cluster = await world.node(0).join({ seeds: [world.node(0).endpoint] })
    await cluster.ring('jobs').settled({ timeoutMs: 50 })
    t.ok(cluster.ring('jobs').owns('k'))
  })
})

t.test(
  'with minMembers, the other members already know a member when its join resolves',
  async (t) => {
    await simulate({ nodes: 4, seed: 3 }, async (world) => {
      const seeds = [0, 1, 2, 3].map((i) => world.node(i).endpoint)
      const joining = seeds.map((_, i) => world.node(i).join({ seeds, minMembers: 4 }))
      const first = await Promise.race(joining)
      const others = first.members.filter(({ isSelf }) => !isSelf)
      for (const other of others) {
        // A request from an unknown member would be rejected with a different code.
        await t.rejects(first.request(other, 'greeting', Buffer.of()), { code: 'NO_HANDLER' })
      }
      for (const { members } of await Promise.all(joining)) t.equal(members.length, 4)
    })
  },
)

t.test('with minMembers, a seed that started alone is also known to the others', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const seed = await world.join(0)
    await world.join(1, { minMembers: 2 })
    t.equal(seed.member('node-1')?.state, 'alive')
  })
})
