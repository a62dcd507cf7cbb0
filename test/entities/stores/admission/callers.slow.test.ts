import t from 'tap'
import { backupServiceOf } from '../../../../lib/entities/backups/index.js'
import {
  Entity,
  type EntityOptions,
  entities,
  memoryStore,
} from '../../../../lib/entities/index.js'
import { NO_STORE } from '../../../../lib/entities/stores/no-store.js'
import type { Cluster, ClusterRingOptions } from '../../../../lib/index.js'
import { exportMetrics } from '../../../../lib/observe/index.js'
import { simulate } from '../../../../sim/index.js'
import type { World } from '../../members.js'

// A caller is a member that registers a type with `host: false`.

class Counter extends Entity {
  override state = { count: 0 }
  add(): number {
    return ++this.state.count
  }
}

const KEYS = Array.from({ length: 12 }, (_, index) => `k${index}`)
const CALLER = { host: false }
const HOST = { ring: { slots: 16 } }

async function start(world: World, index: number, options: EntityOptions) {
  const node = world.node(index)
  const cluster = await node.join({ id: `m${index}`, roles: ['worker'] })
  const faults: unknown[] = []
  cluster.on('fault', ({ message }) => void faults.push(message))
  const type = node.run(() =>
    entities(cluster, 'counters', Counter, { store: memoryStore(), ...options }),
  )
  const add = async () => [...new Set(await Promise.all(KEYS.map((key) => type.get(key).add())))]
  return { cluster, type, faults, add }
}

const problemsOf = (cluster: Cluster) => {
  return cluster
    .status()
    .troubles.map(({ code, urgent, members }) => [[code, urgent], members].flat())
}

for (const mode of ['available', 'majority', 'lease'] as const) {
  t.test(`callers adopt the options of hosts in ${mode} mode, whoever starts first`, async (t) => {
    await simulate({ nodes: 5, seed: 1 }, async (world) => {
      const early = await start(world, 0, CALLER)
      const waiting = early.add()
      await world.sleep(2_000)
      t.same(early.cluster.readiness().reasons, ['no member hosts the entities "counters"'])
      const ringOf = (index: number): ClusterRingOptions => ({
        slots: 16,
        role: 'worker',
        mode,
        ...(mode === 'majority' && { voters: ['m1', 'm2', 'm3'] }),
        ...(mode === 'lease' && { leases: world.node(index).store.leases }),
      })
      const hosts = await Promise.all([1, 2, 3].map((i) => start(world, i, { ring: ringOf(i) })))
      t.same(await waiting, [1])
      const late = await start(world, 4, CALLER)
      t.same(await late.add(), [2])
      await world.sleep(3_000)
      for (const { cluster, faults } of [early, late, ...hosts]) {
        t.same([faults, problemsOf(cluster), cluster.stats.messagesMalformed], [[], [], 0])
        t.ok(cluster.readiness().ready)
        t.match(cluster.status().rings, [{ mode, slots: 16, shares: { length: 3 } }])
      }
      world.kill(3)
      t.same([await early.add(), await late.add()], [[3], [4]])
    })
  })
}

t.test('a caller learns of moved slots promptly, and outlives all hosts', async (t) => {
  await simulate({ nodes: 4, seed: 1 }, async (world) => {
    const host = (i: number, slots: number) => {
      return start(world, i, { store: world.node(i).store.entities, ring: { slots } })
    }
    const caller = await start(world, 0, { ...CALLER, store: { open: () => t.fail() as never } })
    const first = await host(1, 16)
    await caller.add()
    await world.sleep(61_000)
    const second = await host(2, 16)
    await second.type.ring.settled()
    await world.sleep(1_000)
    t.same(caller.type.ring.slotOwners, second.type.ring.slotOwners)
    await Promise.all([first, second].map(({ cluster }) => cluster.leave()))
    await host(3, 8)
    t.same([await caller.add(), caller.faults, caller.type.ring.owned], [[2], [], []])
  })
})

for (const store of ['memory', 'database']) {
  t.test(`vanished callers raise no alarm, and delay no failover (${store})`, async (t) => {
    await simulate({ nodes: 7, seed: 1 }, async (world) => {
      const ring = { slots: 16, minorityWaitMs: 300_000 }
      const [{ add, cluster }] = await Promise.all(
        Array.from({ length: 7 }, (_, i) => {
          const database = store === 'database' ? world.node(i).store.entities : memoryStore()
          return start(world, i, { host: i < 3, ring, store: database })
        }),
      )
      await add()
      await world.sleep(5_000)
      for (const index of [3, 4, 5, 6]) world.crash(index)
      await world.until(() => cluster.members.length === 3, 60_000)
      const missing = () => problemsOf(cluster).filter(([code]) => code === 'MEMBERS_FAULTY')
      const harmless = ['MEMBERS_FAULTY', false, 'm3', 'm4', 'm5', 'm6']
      t.same(missing(), [harmless])
      world.crash(2)
      t.same(await add(), [2])
      t.same(missing(), [['MEMBERS_FAULTY', true, 'm2'], harmless])
      const down = await exportMetrics(cluster).getSingleMetricAsString('gyre_member_down')
      t.same(down.match(/member="\w+"/g), ['member="m2"'])
    })
  })
}

t.test('the exit of a voter is urgent, although the voter owns no slots', async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const voters = ['a', 'b', 'witness']
    const all = await Promise.all(
      voters.map((id, i) => world.node(i).join({ id, roles: i < 2 ? ['worker'] : [] })),
    )
    for (const one of all) one.ring('jobs', { slots: 4, mode: 'majority', voters, role: 'worker' })
    await all[0].ring('jobs').settled()
    world.kill(2)
    await world.until(() => all[0].members.length === 2, 60_000)
    t.same(problemsOf(all[0]), [['MEMBERS_FAULTY', true, 'witness']])
  })
})

t.test('a caller lists, inspects, repairs, exports and imports entities', async (t) => {
  await simulate({ nodes: 4, seed: 1 }, async (world) => {
    const current = { ...HOST, version: 2, migrate: () => ({ count: -100 }) }
    const [, , versioned, { type, cluster, add }] = await Promise.all(
      [current, current, { ...CALLER, version: 2 }, CALLER].map((one, i) => start(world, i, one)),
    )
    await add()
    await world.sleep(3_000)
    const keys: string[] = []
    for await (const key of type.keys()) keys.push(key)
    t.same(keys.toSorted(), KEYS.toSorted())
    t.match(await type.inspect('k0'), { state: { count: 1 }, version: 2 })

    const replace = { action: 'replace', overwrite: true, state: { count: 7 } } as const
    await t.rejects(
      type.repair('k0', replace),
      /this member has version 1 and the owner has version 2/,
    )
    await type.repair('k0', { ...replace, version: 2 })
    await versioned.type.repair('k1', replace)
    t.same([await type.get('k0').add(), await type.get('k1').add()], [8, 8])

    const backups = backupServiceOf(cluster, 'counters')
    const [saved] = (await backups.read({ format: 2 })).entities
    await type.repair(saved.key, { action: 'delete' })
    t.same(await backups.write({ entities: [saved], mode: 'overwrite' }), { stored: 1 })
    t.ok((await type.get(saved.key).add()) > 1)
  })
})

t.test('contradictory options are rejected', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const { cluster, type } = await start(world, 0, CALLER)
    const register = (options: EntityOptions) => () =>
      entities(cluster, 'other', Counter, { store: memoryStore(), ...options })
    t.throws(register({ host: 'no' as never }), /expected host to be a boolean/)
    t.throws(register({ ...CALLER, ring: { mode: 'majority', voters: ['m0'] } }), /cannot vote/)
    cluster.ring('other')
    t.throws(register(CALLER), /already open, and this member takes part in it/)
    t.throws(() => cluster.ring('counters', {}, () => ({ standby: false })), /only observes it/)
    t.equal(cluster.ring('counters'), type.ring)
    await t.rejects(NO_STORE.open({} as never).load('k'), { code: 'UNOWNED' })
  })
})

t.test("a caller's backups use the version of the hosts", async (t) => {
  await simulate({ nodes: 3, seed: 1 }, async (world) => {
    const store = world.node(0).store.entities
    await start(world, 0, { ...HOST, store, version: 2, migrate: (state) => state })
    const older = await start(world, 1, CALLER)
    const newer = await start(world, 2, { ...CALLER, version: 3 })
    for (const { cluster } of [older, newer]) {
      t.match(await backupServiceOf(cluster, 'counters').describe(), { stateVersion: 2 })
    }
  })
})

t.test('a caller is not in a minority after all hosts have been replaced', async (t) => {
  await simulate({ nodes: 4, seed: 1 }, async (world) => {
    const host = (i: number) => start(world, i, { ...HOST, store: world.node(i).store.entities })
    const { cluster, type, add } = await start(world, 0, CALLER)
    await Promise.all([1, 2].map(host))
    await add()
    for (const index of [1, 2]) world.kill(index)
    await world.until(() => cluster.members.length === 1, 60_000)
    await host(3)
    t.same(await add(), [2])
    await type.ring.settled()
    t.same(problemsOf(cluster), [['MEMBERS_FAULTY', true, 'm1', 'm2']])
  })
})
