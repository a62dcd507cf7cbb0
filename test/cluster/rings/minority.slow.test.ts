import t from 'tap'
import type { ClusterRing } from '../../../lib/index.js'
import { simulate } from '../../../sim/index.js'
import { withRings } from './with-rings.js'
import { bridge } from '../../support/bridge.js'

const owned = (ring: ClusterRing): number[] => [...ring.owned].toSorted((a, b) => a - b)

t.test('replaced members do not count towards a minority', async (t) => {
  await simulate({ nodes: 7, seed: 1, checks: false }, async (world) => {
    const start = async (i: number): Promise<ClusterRing> => {
      const cluster = await world.join(i, { seeds: [world.node(0).endpoint] })
      return world.node(i).run(() => cluster.ring('carts', { slots: 16 }))
    }
    const rings = [await start(0), await start(1), await start(2)]
    for (let i = 2; i < 6; i++) {
      await world.sleep(6_000)
      world.crash(i)
      await world.sleep(6_000)
      rings[2] = await start(i + 1)
    }
    await world.sleep(15_000)
    const verdicts = (): boolean[] => rings.map(({ status }) => status.minority)
    t.same(verdicts(), [false, false, false])
    bridge(world, [[0, 1], [6]])
    await world.sleep(120_000)
    t.same(
      verdicts(),
      [false, false, true],
      'only the smaller side of a long partition is a minority',
    )
  })
})

t.test(
  'with minorityWaitMs, isolating one of eight members restarts only its workers',
  async (t) => {
    await withRings(8, { slots: 1_024, minorityWaitMs: 60_000 }, async (world, _, rings) => {
      const stopped = new Set<number>()
      for (const ring of rings) {
        ring.each(async ({ slot, signal }) => {
          await new Promise((resolve) => signal.addEventListener('abort', resolve))
          stopped.add(slot)
        })
      }
      await world.sleep(10_000)
      const own = owned(rings[7])
      const heal = world.partition([[0, 1, 2, 3, 4, 5, 6], [7]])
      await world.sleep(30_000)
      t.same(owned(rings[7]), own)
      t.equal(rings.slice(0, 7).flatMap(owned).length, 1_024, 'the majority has taken over')
      heal()
      await world.sleep(30_000)
      t.same(
        [...stopped].toSorted((a, b) => a - b),
        own,
      )
    })
  },
)

t.test('after a mass failure the survivor waits for minorityWaitMs or an operator', async (t) => {
  for (const forgets of [false, true]) {
    await withRings(3, { slots: 16, minorityWaitMs: 30_000 }, async (world, clusters, [ring]) => {
      const [{ id }, ...others] = clusters
      world.crash(1)
      world.crash(2)
      await world.sleep(20_000)
      t.ok(owned(ring).length < 16)
      if (forgets) for (const other of others) clusters[0].forget(other.id)
      await world.sleep(forgets ? 5_000 : 30_000)
      t.equal(owned(ring).length, 16)
      const open = (): unknown =>
        clusters[0].ring('b', { mode: 'majority', voters: [id], minorityWaitMs: 1 })
      t.throws(open, { code: 'BAD_OPTION', message: /minorityWaitMs/ })
    })
  }
})

t.test('a member with empty discovery waits, and later yields to an earlier owner', async (t) => {
  await simulate({ nodes: 2, seed: 1, checks: false }, async (world) => {
    const first = await world.join(0, { seeds: [] })
    const earlier = world.node(0).run(() => first.ring('carts', { slots: 16 }))
    const reasons = new Set<string>()
    earlier.on('release', ({ reason }) => void reasons.add(reason))
    let invalidations = 0
    earlier.on('invalidate', () => void invalidations++)
    await world.sleep(2_000)
    t.equal(owned(earlier).length, 16, 'a literal empty list starts immediately')
    const endpoints: (typeof first.members)[number]['endpoint'][] = []
    const find = async () => ({ endpoints, failures: [] })
    const second = await world.join(1, { seeds: [{ find }] })
    const later = world.node(1).run(() => second.ring('carts', { slots: 16 }))
    await world.sleep(29_000)
    t.same(owned(later), [])
    await world.sleep(2_000)
    t.equal(owned(later).length, 16)
    endpoints.push(first.members[0].endpoint)
    await world.sleep(20_000)
    t.same([...reasons], ['moved'])
    t.ok(invalidations > 0)
    t.ok(owned(later).length > 0)
    t.equal(owned(earlier).length + owned(later).length, 16)
  })
})

t.test('newcomers that have met each other first also yield to an earlier owner', async (t) => {
  await simulate({ nodes: 3, seed: 1, checks: false }, async (world) => {
    const first = await world.join(0, { seeds: [] })
    const earlier = world.node(0).run(() => first.ring('carts', { slots: 16 }))
    const reasons = new Set<string>()
    earlier.on('release', ({ reason }) => void reasons.add(reason))
    await world.sleep(2_000)
    const endpoints = [world.node(1).endpoint]
    const find = async () => ({ endpoints, failures: [] })
    for (const i of [1, 2]) {
      const cluster = await world.join(i, { seeds: [{ find }] })
      world.node(i).run(() => cluster.ring('carts', { slots: 16 }))
    }
    await world.sleep(20_000)
    endpoints.push(world.node(0).endpoint)
    await world.sleep(60_000)
    t.equal(first.members.length, 3)
    t.same([...reasons], ['moved'])
  })
})

t.test('a fast crash loop under new ids does not make a healthy ring a minority', async (t) => {
  await simulate({ nodes: 11, seed: 1, checks: false }, async (world) => {
    const start = async (i: number): Promise<ClusterRing> => {
      const cluster = await world.join(i, { seeds: [world.node(0).endpoint] })
      return world.node(i).run(() => cluster.ring('carts', { slots: 16 }))
    }
    const rings = [await start(0), await start(1), await start(2)]
    await world.sleep(6_000)
    for (let i = 3; i < 11; i++) {
      await start(i)
      await world.sleep(1_500)
      world.crash(i)
    }
    await world.sleep(20_000)
    t.notOk(rings.some(({ status }) => status.minority))
  })
})
