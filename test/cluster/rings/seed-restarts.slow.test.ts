import t from 'tap'
import { simulate } from '../../../sim/index.js'
import { NO_DAMAGE, TrackedService } from './tracked-service.js'

// Tests that no member founds a second ring while the members of the first one are healthy.

for (const [layout, seedLists] of Object.entries({
  'the only seed': [[0], [0], [0]],
  'the only seed of one other member': [[0], [0]],
  'a first member without seeds': [[], [0], [0]],
  'the first member of a chain': [[], [2], [0]],
  'a first member whose peers have further seeds': [[], [0, 1, 2], [0, 1, 2]],
  'the only seed of members that also list themselves': [[0], [1, 0], [2, 0]],
})) {
  t.test(`${layout} rejoins its cluster after a restart`, async (t) => {
    for (const downMs of [0, 1_300, 8_000, 47_000]) {
      await simulate({ nodes: seedLists.length, seed: 1 + downMs }, async (world) => {
        const service = new TrackedService(world)
        for (const index of [0, 2, 1].filter((one) => one < seedLists.length))
          await service.start(index, { seeds: seedLists[index] })
        await service.settled()
        await service.stop(0)
        await world.sleep(downMs)
        await service.start(0, { seeds: seedLists[0] })
        await service.settled()
        t.same(service.damage, NO_DAMAGE, `after ${downMs} ms`)
      })
    }
  })
}

t.test('the only seed rejoins its cluster after it has returned at another address', async (t) => {
  await simulate({ nodes: 4 }, async (world) => {
    const service = new TrackedService(world)
    let seed = 0
    const find = async () => ({ endpoints: [world.node(seed).endpoint], failures: [] })
    for (const index of [0, 1, 2]) await service.start(index, { source: { find } })
    await service.settled()
    await service.stop(0)
    await world.sleep(2_000)
    await service.start((seed = 3), { source: { find } })
    await service.settled()
    t.same(service.damage, NO_DAMAGE)
  })
})

t.test('with batchMs, no member founds a ring before its view shows the peers', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const service = new TrackedService(world, { seeds: [0], ring: { batchMs: 700 } })
    await Promise.all([service.start(1), service.start(2)])
    await world.sleep(40_000)
    await service.start(0)
    await service.settled()
    for (const downMs of [300, 400, 500]) {
      await service.stop(0)
      await world.sleep(downMs)
      await service.start(0)
      await service.settled()
    }
    t.same(service.damage, NO_DAMAGE)
  })
})

t.test('with batchMs, members that start together found one ring', async (t) => {
  for (let seed = 1; seed <= 12; seed++) {
    await simulate({ nodes: 3, seed }, async (world) => {
      const service = new TrackedService(world, { seeds: [0, 1, 2], ring: { batchMs: 500 } })
      await Promise.all([0, 1, 2].map((index) => service.start(index)))
      await service.settled()
      t.same(service.damage, NO_DAMAGE, `seed ${seed}`)
    })
  }
})

t.test('a restarted seed rejoins its cluster while its watchers are leaving', async (t) => {
  await simulate({ nodes: 5 }, async (world) => {
    const service = new TrackedService(world, { seeds: [0], stopMs: 9_000 })
    await service.startInTurn(5)
    await service.stop(0)
    await world.sleep(10_000)
    const leaves = [1, 2, 3].map((index) => service.stop(index))
    await world.sleep(500)
    await service.start(0)
    await Promise.all(leaves)
    await service.settled()
    t.same(service.damage, NO_DAMAGE)
  })
})

t.test('the last member hands off to a seed that has only just restarted', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const service = new TrackedService(world, { seeds: [0] })
    await service.startInTurn(2)
    await service.stop(0)
    await service.start(0)
    t.equal(service.members[1].cluster.members.length, 1, 'the seed has not been found yet')
    await service.stop(1)
    await service.settled()
    t.same(service.damage, NO_DAMAGE)
  })
})

t.test('only three members watch a departed seed, and only until it returns', async (t) => {
  await simulate({ nodes: 7 }, async (world) => {
    const service = new TrackedService(world)
    const lookups = Array<number>(7).fill(0)
    const start = (index: number) => {
      const find = async () => (lookups[index]++, { endpoints: [seed], failures: [] })
      return service.start(index, { source: { find } })
    }
    const watchers = async (): Promise<number[]> => {
      lookups.fill(0)
      await world.sleep(3_000)
      return lookups.flatMap((count, index) => (count > 2 ? [index] : []))
    }
    const seed = world.node(0).endpoint
    for (const index of lookups.keys()) await start(index)
    t.same(await watchers(), [])
    await service.stop(0)
    t.same(await watchers(), [1, 2, 3])
    await start(0)
    await service.settled()
    t.same(await watchers(), [])
  })
})

for (const [layout, seeds] of Object.entries({ 'are not seeds': [0], 'are seeds': [0, 1, 2] })) {
  t.test(`joiners that ${layout} wait for a seed that responds late`, async (t) => {
    for (const keys of [undefined, Buffer.alloc(32, 7).toString('base64')]) {
      await simulate({ nodes: 3 }, async (world) => {
        const service = new TrackedService(world, { seeds, keys, aloneMs: 1_000 })
        await service.startInTurn(1)
        world.stall(0, 12_000)
        await Promise.all([service.start(1), service.start(2)])
        await service.settled()
        t.same(service.damage, NO_DAMAGE)
      })
    }
  })
}

t.test('the wait for a seed that hangs is reported, and ends after joinTimeoutMs', async (t) => {
  await simulate({ nodes: 2 }, async (world) => {
    const service = new TrackedService(world, { seeds: [0, 1] })
    await service.startInTurn(1)
    world.stall(0, 60_000)
    const starting = service.start(1, { joinTimeoutMs: 15_000 })
    await world.sleep(14_000)
    const { cluster, ring, faults } = await starting
    t.same(ring.owned, [])
    t.match(cluster.readiness().reasons, [`has not responded (${world.node(0).endpoint})`])
    t.match(faults, [{ code: 'SEED_UNREACHED' }])
    await world.sleep(2_000)
    t.equal(ring.owned.length, 16)
    t.ok(cluster.readiness().ready)
  })
})

t.test(
  'members that are absent from their literal seeds wait for a seed, and say so',
  async (t) => {
    await simulate({ nodes: 3 }, async (world) => {
      const service = new TrackedService(world, { seeds: [0] })
      const [{ cluster, ring, faults }] = await Promise.all([service.start(1), service.start(2)])
      await world.sleep(45_000)
      const reason = new RegExp(`waiting for a seed \\(${world.node(0).endpoint}\\).*aloneMs`)
      t.same(ring.owned, [])
      t.match(cluster.readiness(), { ready: false, reasons: [reason] })
      t.match(cluster.status().troubles, [{ code: 'ALONE', effect: reason }])
      t.match(faults, { length: 1, 0: { code: 'SEED_UNREACHED', message: reason } })
      await service.start(0)
      await service.settled()
      t.ok(cluster.readiness().ready)
      t.same(service.damage, NO_DAMAGE)
    })
  },
)

t.test('a member that is not a seed starts alone with aloneMs or a discovery source', async (t) => {
  await simulate({ nodes: 3 }, async (world) => {
    const service = new TrackedService(world)
    const find = async () => ({ endpoints: [world.node(0).endpoint], failures: [] })
    await service.start(1, { seeds: [0], aloneMs: 2_000 })
    await service.start(2, { source: { find } })
    await world.sleep(2_500)
    t.equal(service.members[1].ring.owned.length, 16)
    await world.sleep(28_500)
    for (const { cluster, ring } of service.members.slice(1))
      t.same([ring.owned.length, cluster.readiness().ready], [16, true])
  })
})

for (const aloneMs of [undefined, 2_000]) {
  t.test(`a member that its lookup does not list explains its wait (aloneMs: ${aloneMs})`, (t) =>
    simulate({ nodes: 1 }, async (world) => {
      const warnings = []
      const logger = { debug() {}, info() {}, warn: (_, text) => warnings.push(text), error() {} }
      const seeds = [{ find: async () => ({ endpoints: [], failures: [] }) }]
      const cluster = await world.join(0, { seeds, logger, aloneMs })
      const ring = cluster.ring('users', { slots: 16 })
      const reason = /the lookup of the seeds does not list this member.*set aloneMs/
      const countReports = () => [
        warnings.filter((text) => reason.test(text)).length,
        cluster.status().troubles.filter(({ help }) => reason.test(help)).length,
      ]
      await world.sleep(20_000)
      t.ok(cluster.readiness().ready)
      t.same([ring.owned.length, countReports()], aloneMs ? [16, [0, 0]] : [0, [1, 1]])
      await world.sleep(12_000)
      t.same([ring.owned.length, countReports()], [16, [aloneMs ? 0 : 1, 0]])
    }),
  )
}
