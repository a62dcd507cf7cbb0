import t from 'tap'
import { Entity, entities, memoryStore } from '../../../lib/entities/index.js'
import { objectsOnRing } from '../../../lib/objects/index.js'
import { outcomeOf } from './requests.js'
import { StateLedger, failuresDuring, leaveAndExit, query, stopsIn } from './slow-code.js'
import { SLOWEST_MS, withSlowRing } from './slow-ring.js'

/** The time for which a leave waits without a hold, because 1.5 handlers fit into 80 % of `leaveMs` after it. */
const SPARE_MS = 6_000

const SET_UPS = {
  'no hooks': () => {},
  'carried state': (ring, ledger) => ledger.carry(ring),
  workers: (ring) => ring.each(stopsIn(100)),
}

for (const mode of ['available', 'majority', 'lease']) {
  for (const [kind, register] of Object.entries(SET_UPS)) {
    t.test(`a busy member with ${kind} leaves in ${mode} mode without a failure`, (t) => {
      const ledger = new StateLedger()
      const setUp = (ring) => register(ring, ledger)
      return withSlowRing({ nodes: 3, mode, setUp }, async ({ world, send, faults }) => {
        const left = world.sleep(10_000).then(() => leaveAndExit(world, 0))
        t.same(await failuresDuring(left, 200, (count) => send(1, count, SLOWEST_MS)), [])
        t.ok((await left) < SPARE_MS + SLOWEST_MS + 2_000, 'all busy slots wait at the same time')
        t.same([faults, [...ledger.lost]], [[], []])
      })
    })
  }

  t.test(`the option does not delay a failover in ${mode} mode`, async (t) => {
    for (const fail of [(world) => world.kill(0), (world) => world.partition([[0], [1, 2]])]) {
      const durations = []
      for (const slowestMs of [0, SLOWEST_MS]) {
        await withSlowRing(
          { nodes: 3, mode, options: { slowestMs } },
          async ({ world, rings, keyOf, send }) => {
            const key = keyOf(0)
            const sent = outcomeOf(send(1, key, SLOWEST_MS, { timeoutMs: 60_000 }))
            await world.sleep(1_000)
            const failedAt = world.now
            fail(world)
            world.kill(0)
            await world.until(() => rings[1].owns(key) || rings[2].owns(key), 15_000)
            t.equal(await sent, 'CALL_LOST')
            durations.push(world.now - failedAt)
          },
        )
      }
      t.equal(durations[1], durations[0], `both failovers take ${durations[0]} ms`)
    }
  })
}

t.test('more busy slots than one message can name wait at the same time', (t) => {
  const ledger = new StateLedger()
  const settings = { options: { slots: 1_024 }, setUp: (ring) => ledger.carry(ring) }
  return withSlowRing(settings, async ({ world, rings: [ring], faults }) => {
    const keepBusy = async (slot) => {
      for (;;) await ring.runSlot(slot, () => query(SLOWEST_MS))
    }
    for (const slot of ring.owned) void outcomeOf(keepBusy(slot))
    t.ok((await leaveAndExit(world, 0)) < SLOWEST_MS + 3_000)
    t.same([faults, [...ledger.lost]], [[], []])
  })
})

t.test('a slot stays held if its receiver leaves too', (t) => {
  const ledger = new StateLedger()
  const setUp = (ring) => ledger.carry(ring)
  return withSlowRing(
    { nodes: 3, setUp, options: { slots: 32 } },
    async ({ world, send, faults }) => {
      const leaves = Promise.all(
        [0, 1].map((index) =>
          world.sleep(10_000 + 5_000 * index).then(() => leaveAndExit(world, index)),
        ),
      )
      t.same(await failuresDuring(leaves, 100, (count) => send(2, count, SLOWEST_MS)), [])
      t.ok(Math.max(...(await leaves)) < SPARE_MS + SLOWEST_MS + 4_000)
      t.same([faults, [...ledger.lost]], [[], []])
    },
  )
})

t.test('a request that starts while its slot queues for a transfer finishes', (t) => {
  const setUp = (ring) => new StateLedger().carry(ring, () => 500)
  return withSlowRing({ setUp, options: { slots: 64 } }, async ({ world, send, faults }) => {
    t.same(await failuresDuring(leaveAndExit(world, 0), 50, (count) => send(1, count, 15_000)), [])
    t.same(faults, [])
  })
})

t.test('a live object closes only after its slow calls', (t) => {
  const events = []
  const setUp = (ring) =>
    objectsOnRing(ring, { open: () => ({}), close: (_, reason) => void events.push(reason) })
  return withSlowRing({ setUp }, async ({ world, parts, keyOf }) => {
    void parts[0].use(keyOf(0), () => query(SLOWEST_MS).then(() => events.push('finished')))
    await leaveAndExit(world, 0)
    t.same(events, ['finished', 'moved'])
  })
})

t.test('a held slot admits a nested run only if a handoff waits for its caller', (t) => {
  const setUp = (_ring, cluster) => cluster.ring('outer', { slots: 16 })
  return withSlowRing({ setUp }, async ({ world, rings: [ring], parts: [outer], keyOf }) => {
    const key = keyOf(0)
    const nest = () => query(SPARE_MS + 2_000).then(() => ring.run(key, () => query(1_000)))
    const runs = [ring.run(key, nest), outer.runSlot(outer.owned[0], nest)].map(outcomeOf)
    await world.node(0).run(() => ring.leave())
    t.same(await Promise.all(runs), ['ok', 'NOT_OWNER'])
  })
})

t.test('a hung handler delays a leave by 80 % of leaveMs, and the state moves', (t) => {
  const ledger = new StateLedger()
  return withSlowRing(
    { setUp: (ring) => ledger.carry(ring) },
    async ({ world, rings, keyOf, faults }) => {
      void rings[0].run(keyOf(0), () => new Promise(() => {}))
      t.equal(Math.floor((await leaveAndExit(world, 0)) / 1_000), 36)
      t.match(faults.join(), /did not finish in time for the handoff.* raise slowestMs/)
      t.same([...ledger.lost], [])
    },
  )
})

t.test('a hung handler does not get its time again when the next owner changes', (t) => {
  const ledger = new StateLedger()
  return withSlowRing(
    { nodes: 4, setUp: (ring) => ledger.carry(ring) },
    async ({ world, clusters, rings, keyOf }) => {
      const key = keyOf(0)
      const drainNextOwner = () => {
        const [{ id }] = rings[3].preferenceListOfSlot(rings[3].slotOf(key), 1)
        clusters.find((cluster) => cluster.id === id).setTraits({ weight: 0 })
      }
      void rings[0].run(key, () => new Promise(() => {}))
      for (const ms of [8_000, 16_000]) void world.sleep(ms).then(drainNextOwner)
      const leaveMs = await leaveAndExit(world, 0)
      t.ok(leaveMs < 38_000, `${leaveMs} ms`)
      t.same([...ledger.lost], [])
    },
  )
})

t.test(
  'the last member serves its requests, and saves its slots although one request hangs',
  (t) => {
    const reasons = []
    const setUp = (ring) => ring.finalize((_, { reason }) => void reasons.push(reason))
    return withSlowRing({ nodes: 1, setUp }, async ({ clusters, send }) => {
      const sent = [SLOWEST_MS, 1e6].map((ms) => outcomeOf(send(0, ms, ms)))
      await clusters[0].leave()
      t.same(await Promise.all(sent), ['ok', 'HANDLER_FAILED'])
      t.same(reasons, Array(16).fill('shutdown'))
    })
  },
)

t.test('explicit limits stay hard, and each causes one warning', (t) => {
  return withSlowRing({ join: { leaveMs: 5_000 } }, async ({ world, keyOf, send, warnings }) => {
    t.match(warnings.splice(0), { length: 2, 0: /leaveMs is 5000, but .* 40000 ms/ })
    for (const timeoutMs of [300, 400])
      await t.rejects(send(1, keyOf(0), 500, { timeoutMs }), {
        code: 'DEADLINE',
        message: /slowestMs/,
      })
    t.match(warnings, { length: 1, 0: /the timeoutMs of a request is 300/ })
    void outcomeOf(send(0, keyOf(1), SLOWEST_MS))
    t.ok((await leaveAndExit(world, 0)) < 7_000)
  })
})

t.test('invalid values and entity types are rejected', (t) => {
  return withSlowRing({ nodes: 1 }, ({ clusters: [cluster] }) => {
    const error = { code: 'BAD_OPTION', message: /slowestMs/ }
    for (const slowestMs of ['20s', -1, NaN, Infinity])
      t.throws(() => cluster.ring('other', { slowestMs }), error)
    t.throws(() => cluster.ring('other', { slowestMs: 20_000, drainMs: 10_000 }), error)
    class Report extends Entity {}
    const advice = { code: 'BAD_OPTION', message: /slowestMs.*in a task/ }
    t.throws(
      () =>
        entities(cluster, 'other', Report, { store: memoryStore(), ring: { slowestMs: 5_000 } }),
      advice,
    )
    t.throws(() => entities(cluster, 'reports', Report, { store: memoryStore() }), advice)
  })
})
