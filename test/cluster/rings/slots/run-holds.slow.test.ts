import t from 'tap'
import { simulate } from '../../../../sim/index.js'
import { keysOf, outcomeOf } from '../requests.js'
import { StateLedger, failuresDuring, leaveAndExit, query, range, stopsIn } from '../slow-code.js'
import { withRings } from '../with-rings.js'

// Tests the policy for busy slots on rings without any option.

const LONG = { timeoutMs: 25_000 }

/** Plays a scene in which member 0 owns `key`, and the route "work" takes the time in its body. */
function withWork(scene) {
  return withRings(2, {}, (world, clusters, rings) => {
    const faults = []
    clusters[0].on('fault', ({ code }) => void faults.push(code))
    for (const ring of rings) ring.route('work').handle(({ body }) => query(body))
    const [key] = keysOf(rings[1], 'node-0', 1)
    const send = (from, ms, limits?, to = key) => rings[from].route('work').forward(to, ms, limits)
    return scene({ world, clusters, rings, key, send, faults })
  })
}

/** Makes the slot's drain hold back requests from now on, for 8 s. */
async function startHold({ world, clusters, send }) {
  void send(1, 8_000, LONG)
  await world.sleep(100)
  clusters[0].setTraits({ weight: 0 })
  await world.sleep(7_800)
  void send(1, 8_000, LONG)
  await world.sleep(300)
}

for (const hasHooks of [false, true]) {
  t.test(`handlers of 8 s survive a leave ${hasHooks ? 'with' : 'without'} hooks`, (t) =>
    withWork(async ({ world, rings, send, faults }) => {
      const ledger = new StateLedger()
      if (hasHooks) for (const ring of rings) ledger.carry(ring)
      const left = world.sleep(9_000).then(() => leaveAndExit(world, 0))
      const failures = await failuresDuring(left, 100, (count) => send(1, 8_000, LONG, count % 40))
      t.same([failures, faults, [...ledger.lost]], [[], [], []])
    }),
  )
}

for (const [from, caller] of ['the owner', 'another member'].entries()) {
  t.test(`a hold does not count towards the default timeout of ${caller}`, (t) =>
    withWork(async (scene) => {
      await startHold(scene)
      const sentAt = scene.world.now
      t.equal(await outcomeOf(scene.send(from, 4_000)), 'ok')
      t.ok(scene.world.now - sentAt > 11_000)
    }),
  )

  t.test(`nor does the hold of a request that is nested in a request of ${caller}`, (t) =>
    withWork(async (scene) => {
      const { world, clusters, send } = scene
      const fronts = clusters.map((cluster) => cluster.ring('front'))
      for (const [index, front] of fronts.entries()) {
        front.route('call').handle(async ({ body }) => {
          await Promise.all(range(20).map(() => send(index, 0)))
          await query(body)
        })
      }
      await world.sleep(3_000)
      await startHold(scene)
      const call = (ms: number, limits?) => fronts[from].route('call').forward(ms, ms, limits)
      const outcomes = [call(4_000), call(6_000), call(0, { timeoutMs: 5_000 })].map(outcomeOf)
      t.same(await Promise.all(outcomes), ['ok', 'DEADLINE', 'DEADLINE'])
    }),
  )

  t.test(`a timeout that ${caller} has set is a hard limit in a hold`, (t) =>
    withWork(async (scene) => {
      await startHold(scene)
      const sentAt = scene.world.now
      t.equal(await outcomeOf(scene.send(from, 0, { timeoutMs: 5_000 })), 'DEADLINE')
      t.equal(Math.round((scene.world.now - sentAt) / 100), 50)
    }),
  )
}

t.test('the wait for a lock whose holder is held does not count either', (t) =>
  withWork(async (scene) => {
    const { rings, key, faults } = scene
    for (const ring of rings) ring.route('one').handle(() => query(100), { exclusive: true })
    await startHold(scene)
    const sent = range(3).map(() => outcomeOf(rings[1].route('one').forward(key, 0)))
    t.same([await Promise.all(sent), faults], [Array(3).fill('ok'), []])
  }),
)

for (const [timeout, limits] of [
  ['default', {}],
  ['set', LONG],
] as const) {
  t.test(
    `held requests with a ${timeout} timeout delay no other request on their connection`,
    (t) =>
      withWork(async (scene) => {
        const { world, clusters, send } = scene
        clusters[0].handle('other', () => {})
        await startHold(scene)
        const held = Promise.all(range(1_024).map(() => send(1, 0, limits)))
        await world.sleep(150)
        const sentAt = world.now
        await clusters[1].request('node-0', 'other', Buffer.alloc(0))
        t.ok(world.now - sentAt < 50)
        await t.resolves(held)
        t.ok(world.now - sentAt > 5_000, 'the hold has continued')
      }),
  )
}

t.test('a request for which a held slot has no room keeps its default timeout', (t) =>
  withWork(async (scene) => {
    const { rings, key, send } = scene
    const keys = range(2_000).filter((other) => rings[1].slotOf(other) === rings[1].slotOf(key))
    await startHold(scene)
    const sent = range(4_200).map((at) => outcomeOf(send(1, 0, {}, keys[at % keys.length])))
    t.same(new Set(await Promise.all(sent)), new Set(['ok']))
  }),
)

t.test('a slot moves although its running handlers keep a connection full', (t) =>
  withWork(async ({ world, clusters, rings, key, send, faults }) => {
    const moved = world.sleep(4_000).then(() => {
      clusters[0].setTraits({ weight: 0 })
      return world.until(() => rings[1].owns(key), 15_000)
    })
    const failures = await failuresDuring(moved, 5, () => send(1, 4_000, LONG))
    t.same([failures, faults], [[], []])
  }),
)

t.test('quick requests do not wait beside a hung handler', (t) =>
  withWork(async ({ world, rings, send }) => {
    for (const ring of rings) new StateLedger().carry(ring)
    void outcomeOf(send(1, 1e6))
    const left = leaveAndExit(world, 0)
    t.same(await failuresDuring(left, 50, () => send(1, 5, { timeoutMs: 500 })), [])
  }),
)

t.test('a join waits for a handler for as long as its caller does', (t) =>
  withWork(async ({ world, clusters, rings, key, send, faults }) => {
    for (const ring of rings) ring.finalize(() => {})
    const sent = outcomeOf(send(1, 40_000, { timeoutMs: 60_000 }))
    await world.sleep(100)
    clusters[0].setTraits({ weight: 0 })
    await world.sleep(39_000)
    t.same([rings[0].owns(key), await sent, faults], [true, 'ok', []])
  }),
)

for (const hook of ['carry', 'finalize']) {
  t.test(`a run that a handoff has given up fails on a ring with ${hook}`, (t) =>
    withWork(async ({ clusters, rings, key, faults }) => {
      const ledger = new StateLedger()
      for (const ring of rings) {
        if (hook === 'carry') ledger.carry(ring)
        else ring.finalize(() => {})
      }
      const work = () => query(40_000)
      const runs = [rings[0].run(key, work), rings[0].peers.runLeaf(key, work)].map(outcomeOf)
      clusters[0].setTraits({ weight: 0 })
      t.same(await Promise.all(runs), ['HANDLER_FAILED', 'HANDLER_FAILED'])
      t.same([faults, [...ledger.lost]], [['HANDLER_FAILED'], []])
    }),
  )
}

t.test('a handoff that is redirected does not restart the workers of the old owner', (t) =>
  withRings(3, {}, async (world, clusters, [ring]) => {
    let starts = 0
    ring.each((own) => (starts++, stopsIn(3_000)(own)))
    await world.sleep(100)
    starts = 0
    clusters[0].setTraits({ weight: 0 })
    await world.sleep(1_500)
    clusters[1].setTraits({ weight: 0 })
    await world.until(() => ring.owned.length === 0, 20_000)
    t.equal(starts, 0)
  }),
)

t.test('a cancelled handoff restarts the workers without waiting for a slow handler', (t) =>
  withWork(async ({ world, clusters, rings: [ring], key, send }) => {
    const working = new Set()
    ring.each(async (own) => {
      working.add(own.slot)
      await stopsIn(0)(own)
      working.delete(own.slot)
    })
    const sent = outcomeOf(send(1, 20_000, LONG))
    const isWorking = () => working.has(ring.slotOf(key))
    await world.until(isWorking, 1_000)
    clusters[0].setTraits({ weight: 0 })
    await world.until(() => !isWorking(), 3_000)
    clusters[0].setTraits({ weight: 1 })
    await world.until(isWorking, 3_000)
    t.equal(await sent, 'ok')
  }),
)

t.test(
  'a leave waits for a run as long as a raised drainMs, if leaveMs is raised by as much',
  (t) =>
    simulate({ nodes: 2, seed: 7 }, async (world) => {
      const clusters = await world.joinAll({ leaveMs: 135_000 })
      const rings = clusters.map((cluster) => cluster.ring('jobs', { slots: 8, drainMs: 120_000 }))
      const ledger = new StateLedger()
      for (const ring of rings) {
        ledger.carry(ring)
        ring.route('work').handle(() => query(115_000))
      }
      await Promise.all(rings.map((ring) => ring.settled()))
      const [key] = keysOf(rings[1], 'node-0', 1)
      const outcome = outcomeOf(rings[1].route('work').forward(key, 0, { timeoutMs: 200_000 }))
      await world.sleep(100)
      await leaveAndExit(world, 0)
      t.equal(await outcome, 'ok')
    }),
)
