import { getEventListeners } from 'node:events'
import t from 'tap'
import { keysOf } from '../requests.js'
import {
  StateLedger,
  aborted,
  failuresDuring,
  leaveAndExit,
  query,
  range,
  stopsIn,
} from '../slow-code.js'
import { withRings } from '../with-rings.js'

// Tests the handoff of slots whose handlers are always running.

/** Sends requests for `key` from member 1, while member 0 leaves. */
function failuresOfLeave(world, rings, key, everyMs, options = {}) {
  const left = world.sleep(3_000).then(() => leaveAndExit(world, 0))
  return failuresDuring(left, everyMs, () => rings[1].route('ask').forward(key, 0, options))
}

t.test('stopping the workers aborts no handler and no finalize hook', async (t) => {
  await withRings(2, { slots: 8 }, async (world, _clusters, rings) => {
    const [owned, saved] = [rings[0].owned, []]
    for (const ring of rings) {
      ring.each(stopsIn(1_000))
      ring.eachKey(stopsIn(1_000)).set(range(50).map(String))
      ring.route('ask').handle(({ signal }) => query(50, signal))
    }
    rings[0].finalize(({ slot, signal }) => query(50, signal).then(() => saved.push(slot)))
    const [key] = keysOf(rings[1], 'node-0', 1)
    const startedAt = world.now
    t.same(await failuresOfLeave(world, rings, key, 20), [])
    t.ok(world.now - startedAt < 6_000, 'the workers are signalled at the start of the handoff')
    t.same(new Set(saved), new Set(owned))
  })
})

t.test(
  'beside workers, a run that waits for own.moving stops while it owns the slot',
  async (t) => {
    await withRings(2, { slots: 8 }, async (_world, clusters, [ring]) => {
      const faults = []
      clusters[0].on('fault', ({ code }) => void faults.push(code))
      ring.each(stopsIn(0))
      const saved = ring.runSlot(ring.owned[0], async ({ moving, signal, check }) => {
        await aborted(moving)
        await query(8_000, signal)
        return check()
      })
      await clusters[0].leave()
      t.same([await saved, faults], [true, []])
    })
  },
)

t.test('the work that acquire has started stops together with the workers', async (t) => {
  await withRings(2, { slots: 8 }, async (world, clusters, [ring, next]) => {
    const [faults, ofHook, ofListener] = [[], new Map(), []]
    for (const cluster of clusters) cluster.on('fault', ({ code }) => void faults.push(code))
    ring.carry({ acquire() {}, release: () => Buffer.of(1) })
    next.carry({
      acquire: ({ slot, signal }) => void ofHook.set(slot, aborted(signal)),
      release: ({ slot, signal }) => ofHook.get(slot).then(() => query(50, signal)),
    })
    next.on('acquire', ({ signal }) => void ofListener.push(aborted(signal)))
    next.on('release', ({ signal }) => Promise.all(ofListener).then(() => query(50, signal)))
    next.each(stopsIn(0))
    clusters[0].setTraits({ weight: 0 })
    await world.sleep(3_000)
    clusters[1].setTraits({ weight: 0 })
    clusters[0].setTraits({ weight: 1 })
    await world.sleep(3_000)
    t.same([ofListener.length > 0, next.owned, faults], [true, [], []])
  })
})

for (const hasWorker of [true, false]) {
  const label = hasWorker ? 'stops before the release hook' : 'continues if the slot has no worker'
  t.test(`the work that a finished run has started ${label}`, async (t) => {
    await withRings(2, { slots: 8 }, async (world, _clusters, rings) => {
      const [{ owned }, contexts, seen] = [rings[0], new Map(), []]
      function release({ slot, signal }) {
        const ofRun = contexts.get(slot)
        seen.push([ofRun.signal.aborted, ofRun.check(), signal.aborted])
      }
      for (const ring of rings) ring.carry({ acquire() {}, release })
      if (hasWorker) rings[0].each(stopsIn(0))
      for (const slot of owned) await rings[0].runSlot(slot, (own) => void contexts.set(slot, own))
      await leaveAndExit(world, 0)
      t.ok(owned.length > 0)
      t.same(
        seen,
        owned.map(() => [hasWorker, true, false]),
      )
    })
  })
}

t.test('the work that invalidate has started stops together with the workers', async (t) => {
  await withRings(3, { slots: 8 }, async (world, clusters, [ring, ...others]) => {
    const signals = []
    const hooks = { acquire() {}, release() {} }
    for (const other of others) other.carry(hooks)
    ring.carry({ ...hooks, invalidate: ({ signal }) => void signals.push(signal) })
    ring.each(stopsIn(5_000))
    const heal = world.partition([[0, 1], [2]])
    await world.sleep(40_000)
    heal()
    await world.sleep(30_000)
    clusters[0].setTraits({ weight: 0 })
    await world.sleep(3_000)
    t.ok(signals.length > 0 && ring.owned.length > 0)
    t.ok(signals.every((signal) => signal.aborted))
  })
})

t.test('a handoff does not abort an acquire hook that replaces another', async (t) => {
  await withRings(2, { slots: 8 }, async (world, clusters, rings) => {
    const faults = []
    for (const cluster of clusters) cluster.on('fault', ({ code }) => void faults.push(code))
    const [removeHooks] = rings.map((ring) => ring.carry({ acquire() {}, release() {} }))
    rings[0].each(stopsIn(0))
    await world.sleep(1_000)
    removeHooks()
    rings[0].carry({ acquire: ({ signal }) => query(2_000, signal), release() {} })
    await leaveAndExit(world, 0)
    t.same(faults, [])
  })
})

t.test('workers that have been removed leave no listeners on their slot', async (t) => {
  await withRings(1, { slots: 1 }, async (world, _clusters, [ring]) => {
    const signal = await ring.runSlot(0, (own) => own.signal)
    for (const _ of range(20)) {
      ring.each(() => {})()
      await world.sleep(10)
    }
    t.ok(getEventListeners(signal, 'abort').length <= 1)
  })
})

t.test('a cancelled handoff leaves one worker and one call of acquire active', async (t) => {
  await withRings(2, { slots: 1 }, async (world, clusters, rings) => {
    const at = rings.findIndex(({ owned }) => owned.length > 0)
    const active = { hooks: 0, workers: 0 }
    const startTimer = (name, signal) => {
      active[name]++
      signal.addEventListener('abort', () => active[name]--)
    }
    for (const ring of rings) {
      ring.carry({
        release: () => query(2_000).then(() => Buffer.of(1)),
        acquire: ({ signal }) => startTimer('hooks', signal),
      })
      ring.each(({ signal }) => startTimer('workers', signal))
    }
    await world.sleep(1_000)
    const reasons = []
    rings[at].on('acquire', ({ reason }) => void reasons.push(reason))
    clusters[at].setTraits({ weight: 0 })
    await world.sleep(1_000)
    clusters[at].setTraits({ weight: 1 })
    await world.sleep(20_000)
    t.same(reasons, ['kept'])
    t.same(active, { hooks: 1, workers: 1 })
  })
})

t.test('without hooks, handlers of 2 s keep their slot until they have finished', async (t) => {
  await withRings(2, {}, async (world, _clusters, rings) => {
    for (const ring of rings) ring.route('ask').handle(({ signal }) => query(2_000, signal))
    const [key] = keysOf(rings[1], 'node-0', 1)
    t.same(await failuresOfLeave(world, rings, key, 200), [])
  })
})

t.test(
  'without hooks, short requests survive a hold for overlapping handlers of 8 s',
  async (t) => {
    await withRings(2, {}, async (world, _clusters, rings) => {
      for (const ring of rings) ring.route('ask').handle(({ body }) => query(body))
      const [key] = keysOf(rings[1], 'node-0', 1)
      const ask = (ms, timeoutMs) => rings[1].route('ask').forward(key, ms, { timeoutMs })
      const left = world.sleep(3_000).then(() => leaveAndExit(world, 0))
      const failures = await Promise.all([
        failuresDuring(left, 2_000, () => ask(8_000, 30_000)),
        failuresDuring(left, 100, () => ask(5, undefined)),
      ])
      t.same(failures, [[], []])
    })
  },
)

t.test('a leave carries the state of 100 busy slots', async (t) => {
  await withRings(2, { slots: 256 }, async (world, _clusters, rings) => {
    const ledger = new StateLedger()
    for (const ring of rings) {
      ledger.carry(ring)
      ring.route('ask').handle(({ signal }) => query(2_000, signal))
    }
    const owned = range(2_000).filter((key) => rings[0].owns(key))
    const keys = [...new Map(owned.map((key) => [rings[0].slotOf(key), key])).values()]
    t.ok(keys.length >= 100)
    const left = world.sleep(3_000).then(() => leaveAndExit(world, 0))
    const ask = (count) => rings[1].route('ask').forward(keys[count % 100], 0)
    t.same(await failuresDuring(left, 5, ask), [])
    t.same([...ledger.lost], [])
  })
})

t.test('the runs of another ring do not delay a replacement of the hooks', async (t) => {
  await withRings(1, { slots: 1 }, async (world, [cluster], [ring]) => {
    const [front, hooks] = [cluster.ring('front'), { release() {}, acquire() {} }]
    const removeHooks = ring.carry(hooks)
    await front.settled()
    const replace = async () => {
      await world.sleep(500)
      removeHooks()
      ring.carry(hooks)
      await world.sleep(2_000)
    }
    const nested = () => ring.run('cart', () => query(50), { timeoutMs: 500 })
    const call = (count) => (count % 2 === 0 ? front.run('page', nested) : nested())
    t.same(await failuresDuring(replace(), 10, call), [])
  })
})

t.test('a replacement of the hooks waits for a handler and for its nested run', async (t) => {
  await withRings(1, { slots: 1 }, async (world, _clusters, [ring]) => {
    const events = []
    const hooks = (name) => ({
      release: () => void events.push(`${name} release`),
      acquire: () => void events.push(`${name} acquire`),
    })
    const removeHooks = ring.carry(hooks('old'))
    const route = ring.route('ask')
    route.handle(async ({ key }) => {
      await query(1_000)
      await ring.run(key, () => query(500).then(() => events.push(key)))
    })
    const first = route.forward('first', 0)
    await world.sleep(100)
    removeHooks()
    ring.carry(hooks('new'))
    await Promise.all([first, route.forward('second', 0)])
    t.same(events, ['old acquire', 'first', 'old release', 'new acquire', 'second'])
  })
})
