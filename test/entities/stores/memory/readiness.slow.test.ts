import t from 'tap'
import type { Discovery, Endpoint } from '../../../../lib/index.js'
import { rounds } from '../../../support/rounds.js'
import type { World } from '../../members.js'
import { type Host, withTables } from './memory-tables.js'

const KEYS = 50
const isReady = ({ cluster }: Host): boolean => cluster.readiness().ready
const reasonOf = ({ cluster }: Host): string => cluster.readiness().reasons.join()

function addressesOf(world: World, indexes: readonly number[]): Endpoint[] {
  return indexes.map((index) => world.node(index).endpoint)
}

/** Returns a discovery source that lists the nodes that `indexes` contains at the time. */
function serviceOf(world: World, indexes: readonly number[]): Discovery {
  return { find: async () => ({ endpoints: addressesOf(world, indexes), failures: [] }) }
}

function isolate(world: World, index: number): () => void {
  return world.partition([[index], [...Array(world.nodes).keys()].filter((one) => one !== index)])
}

for (const [cutMs, minMembers] of [
  [12_000, 2],
  [2_000, 3],
  [60_000, 3],
].slice(0, rounds(3, 1))) {
  t.test(`a rollout whose new hosts are cut off for ${cutMs} ms loses nothing`, async (t) => {
    await withTables({ nodes: 6, started: 0, minMembers, checks: false }, async (tables, world) => {
      const pods: number[] = []
      const start = async (pod: number, index: number): Promise<void> => {
        pods[pod] = index
        const host = await tables.start(index, {
          id: `pod-${pod}`,
          seeds: addressesOf(world, pods),
        })
        await world.until(() => isReady(host), cutMs + 20_000)
      }
      for (const pod of [0, 1, 2]) await start(pod, pod)
      await tables.settled()
      await tables.fill(0, KEYS)
      for (const pod of [2, 1, 0]) {
        await tables.hosts[pod].cluster.leave()
        world.crash(pod)
        void world.sleep(cutMs).then(isolate(world, pod + 3))
        await start(pod, pod + 3)
      }
      t.same(await tables.survey(3, KEYS), { 1: KEYS })
      t.same(tables.faults, [])
    })
  })
}

t.test('a discovered address is awaited for as long as the source lists it', async (t) => {
  await withTables({ nodes: 2, started: 0 }, async (tables, world) => {
    const listed = [0, 1]
    isolate(world, 0)
    const host = await tables.start(0, { seeds: [serviceOf(world, listed)] })
    await world.sleep(400_000)
    t.match(reasonOf(host), `waiting for a response from ${world.node(1).endpoint};`)
    listed.pop()
    await world.until(() => isReady(host), 15_000)
    t.same(tables.faults, [])
  })
})

t.test('the wait for a fixed list ends after five minutes with one fault', async (t) => {
  await withTables({ nodes: 8, started: 0 }, async (tables, world) => {
    isolate(world, 0)
    const host = await tables.start(0, { seeds: addressesOf(world, [0, 1, 2, 3, 4, 5, 6, 7]) })
    const removeCheck = host.cluster.addReadinessCheck(() => 'loading')
    await world.sleep(299_000)
    t.match(reasonOf(host), 'and 2 more')
    t.same(tables.faults, [])
    await world.sleep(2_000)
    t.equal(reasonOf(host), 'loading')
    removeCheck()
    t.ok(isReady(host))
    await world.sleep(1)
    t.match(tables.faults, { length: 1, 0: { code: 'SEED_UNREACHED', message: /minMembers: 2/ } })
  })
})

t.test('a refused connection is not silence, but does not excuse a silent seed', async (t) => {
  await withTables({ nodes: 3, started: 0 }, async (tables, world) => {
    const heal = isolate(world, 2)
    const host = await tables.start(0)
    t.match(reasonOf(host), `from ${world.node(2).endpoint};`)
    heal()
    await world.until(() => isReady(host), 15_000)
  })
})

t.test('a peer that does not host the type does not end the wait', async (t) => {
  await withTables({ nodes: 3, started: 0 }, async (tables, world) => {
    const heal = isolate(world, 2)
    const host = await tables.start(0)
    await world.join(1)
    await world.sleep(3_000)
    t.equal(host.cluster.members.length, 2)
    t.match(reasonOf(host), `from ${world.node(2).endpoint};`)
    heal()
    await world.until(() => isReady(host), 5_000)
  })
})

t.test('the first host of a type in a running cluster does not wait for a dead seed', async (t) => {
  await withTables({ nodes: 3, started: 0 }, async (tables, world) => {
    isolate(world, 2)
    await world.join(1)
    const host = await tables.start(0)
    // Only the exchange of the shared state is awaited.
    await world.sleep(100)
    t.ok(isReady(host))
  })
})

t.test('a lookup that fails is silence, and a missing name is not', async (t) => {
  await withTables({ nodes: 2, started: 0 }, async (tables, world) => {
    const error = Object.assign(new Error('the lookup failed'), { code: 'EAI_AGAIN' })
    const host = await tables.start(0, { seeds: [{ find: () => Promise.reject(error) }] })
    t.match(reasonOf(host), 'from the lookup of seeds[0];')
    error.code = 'ENOTFOUND'
    await world.until(() => isReady(host), 15_000)
  })
})

t.test('a store that may start with one member does not wait for its seeds', async (t) => {
  await withTables({ nodes: 2, started: 0, minMembers: 1 }, async (tables, world) => {
    isolate(world, 0)
    t.ok(isReady(await tables.start(0)))
  })
})

t.test('a member that is cut off before its copies are complete is not ready', async (t) => {
  for (const stage of ['contacting', 'copying']) {
    await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
      await tables.fill(0, KEYS)
      const host = await tables.start(2)
      while (!isReady(host) && !reasonOf(host).includes(stage)) await world.sleep(1)
      const heal = isolate(world, 2)
      await t.rejects(
        world.until(() => isReady(host), 20_000),
        stage,
      )
      t.match(reasonOf(host), 'has not received its copies')
      heal()
      await tables.settled()
    })
  }
})

t.test('a member that finds its peers late is never ready before it has a view', async (t) => {
  // A long list of rings arrives later than the member itself.
  for (const rings of [0, 40]) {
    await withTables({ nodes: 3, started: 3, minMembers: 3 }, async (tables, world) => {
      await tables.fill(0, KEYS)
      for (const index of [2, 1]) await tables.hosts[index].cluster.leave()
      world.crash(1)
      for (let ring = 0; ring < rings; ring++) {
        world.node(0).run(() => tables.hosts[0].cluster.ring(`other-ring-${ring}`, { slots: 1 }))
      }
      void world.sleep(6_000).then(isolate(world, 1))
      const host = await tables.start(1)
      await world.sleep(3_000)
      for (let ms = 0; ms < 20_000 && !isReady(host); ms++) await world.sleep(1)
      t.ok(isReady(host))
      t.ok(tables.status(host).gauges!.records > 0, `with ${rings} other rings`)
    })
  }
})

t.test('the last holders report their slots if a new host is out of reach', async (t) => {
  for (const isTogether of [false, true]) {
    await withTables({ nodes: 3, started: 2 }, async (tables, world) => {
      const [first, second] = tables.hosts
      await tables.fill(0, 1)
      isolate(world, 2)
      await tables.start(2)
      await world.sleep(15_000)
      const left = first.cluster.leave()
      if (!isTogether) await left
      t.same(tables.losses, [])
      await Promise.all([left, second.cluster.leave()])
      // A member cannot know whether another leaving holder will still reach the new host.
      const code = isTogether ? 'POSSIBLE_LOSS' : 'STATE_LOST'
      const reports = tables.faults.filter((fault) => fault.code === code)
      t.match(reports, [{ slots: [first.ring.slotOf('k0')], message: /leaving/ }])
    })
  }
})

t.test('the last holder reports its slots if it cannot copy them in time', async (t) => {
  await withTables({ nodes: 2, started: 0, minMembers: 1 }, async (tables, world) => {
    const { cluster } = await tables.start(0, { leaveMs: 1_000 })
    await world.sleep(6_000)
    await tables.fill(0, KEYS)
    await tables.start(1)
    while (tables.hosts[0].ring.peers.members.length === 0) await world.sleep(1)
    isolate(world, 1)
    void cluster.leave()
    await world.until(() => tables.hosts[0].ring.closed, 10_000)
    t.match(tables.losses, [{ message: /the last copy/ }])
  })
})

t.test('stopping all members one after another is not a fault', async (t) => {
  await withTables({ nodes: 3 }, async (tables) => {
    await tables.fill(0, KEYS)
    for (const { cluster } of tables.hosts) await cluster.leave()
    t.same(tables.faults, [])
  })
})
