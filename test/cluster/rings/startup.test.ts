import t from 'tap'
import type { ClusterOptions, ClusterRing } from '../../../lib/index.js'
import { simulate, type SimulatedWorld } from '../../../sim/index.js'
import { counts } from './with-rings.js'
import { rounds } from '../../base/rounds.js'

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

t.test('a member without seeds acquires its slots immediately', async (t) => {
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
