import t from 'tap'
import type { Cluster, ClusterRing } from '../../../../lib/cluster/index.js'
import { run, scenario, simulate } from '../../../../sim/index.js'
import { planOf } from '../../../../sim/scenarios/scenario.js'
import type { Fault, SimulatedWorld } from '../../../../sim/index.js'

const EMPTY = new Uint8Array()

/**
 * Runs `main` on a single member that owns one slot. The call starts 100 ms after the beginning of
 * a fault that lasts 2 s.
 */
function during<T>(
  fault: Pick<Fault, 'kind' | 'with'>,
  main: (ring: ClusterRing, world: SimulatedWorld, cluster: Cluster) => Promise<T>,
  prepare: (ring: ClusterRing) => void = () => {},
): Promise<T> {
  const faults = [{ ...fault, atMs: 20_000, forMs: 2_000, nodes: [0] }]
  return simulate({ nodes: 1, faults }, async (world) => {
    const [cluster] = await world.joinAll()
    const ring = cluster.ring('jobs', { slots: 1 })
    await ring.settled()
    prepare(ring)
    await world.sleep(20_100 - world.now)
    return main(ring, world, cluster)
  })
}

const misbehave = (given: Fault['with']): Pick<Fault, 'kind' | 'with'> => {
  return { kind: 'misbehave', with: given }
}

t.test('a run can be slow, or hang until the fault ends', async (t) => {
  for (const [how, expectedMs] of Object.entries({ slow: 300, hang: 1_900, thenable: 0 })) {
    await during(misbehave({ how, ms: 300 }), async (ring, world) => {
      const sinceMs = world.now
      const results = await Promise.all([1, 2, 3, 4, 5, 6].map((n) => ring.run('key', () => n)))
      t.same(results, [1, 2, 3, 4, 5, 6], how)
      t.ok(Math.abs(world.now - sinceMs - expectedMs) <= 1, `${how}: ${world.now - sinceMs} ms`)
    })
  }
})

t.test('a call that outlasts the fault does not hang afterwards', async (t) => {
  await during(misbehave({ how: 'hang' }), async (ring, world) => {
    const runs = [1, 2, 3, 4, 5, 6].map(() => ring.runSlot(0, () => world.sleep(3_000)))
    await t.resolves(Promise.all(runs))
  })
})

t.test('only the selected callbacks throw or reject, and only during the fault', async (t) => {
  for (const how of ['throw', 'reject']) {
    await during(misbehave({ how, callbacks: 'handlers' }), async (ring, world, cluster) => {
      ring.handle('route', () => EMPTY)
      cluster.handle('topic', () => EMPTY)
      await t.rejects(ring.forward('route', 'key', EMPTY), { message: /'misbehave' made/ })
      await t.rejects(cluster.request('node-0', 'topic', EMPTY), { message: /'misbehave' made/ })
      t.equal(await ring.run('key', () => 1), 1)
      await world.sleep(2_000)
      await t.resolves(ring.forward('route', 'key', EMPTY))
    })
  }
})

t.test('a late registration takes effect after the delay, unless it was removed', async (t) => {
  await during(misbehave({ how: 'late', ms: 300 }), async (ring, world) => {
    const started: string[] = []
    ring.each(() => void started.push('kept'))
    ring.each(() => void started.push('removed'))()
    await world.sleep(290)
    t.same(started, [])
    await world.sleep(20)
    t.same(started, ['kept'])
  })
})

t.test('the "twice" fault registers callbacks a second time', async (t) => {
  let starts = 0
  const prepare = (ring: ClusterRing): void => void ring.each(() => void starts++)
  await during(misbehave({ how: 'twice' }), async () => t.equal(starts, 2), prepare)
})

t.test('the "twice" fault skips a registration that is still delayed', async (t) => {
  const faults: Fault[] = [
    { kind: 'misbehave', atMs: 0, nodes: [0], with: { how: 'late', ms: 20_000 } },
    { kind: 'misbehave', atMs: 15_000, nodes: [0], with: { how: 'twice' } },
  ]
  await simulate({ nodes: 1, faults }, async (world) => {
    const [cluster] = await world.joinAll()
    await world.sleep(10)
    const startedMs: number[] = []
    cluster.ring('jobs', { slots: 1 }).each(() => void startedMs.push(world.now))
    await world.sleep(40_000)
    t.equal(startedMs.length, 1)
    t.ok(startedMs[0] >= 20_000)
  })
})

t.test('the "weight" fault changes the weight of a member temporarily', async (t) => {
  await during({ kind: 'weight', with: { weight: 3 } }, async (_, world, cluster) => {
    t.equal(cluster.self.weight, 3)
    await world.sleep(2_000)
    t.equal(cluster.self.weight, 1)
  })
  const faults = [{ kind: 'weight', atMs: 0, forMs: 5, nodes: [0] }] as const
  const beforeJoining = simulate({ nodes: 1, faults }, (world) => world.sleep(10))
  await t.resolves(beforeJoining, 'a process that has not joined is not affected')
})

t.test('a scenario rejects the faults that need a program', async (t) => {
  const built = scenario({ name: 'engines', nodes: 2 })
    .at(1, 'misbehave', { nodes: [0] })
    .build()
  t.throws(() => run(planOf(built, 1), 1), {
    code: 'USAGE',
    message: /do not run application code/,
  })
})
