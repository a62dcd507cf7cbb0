import t from 'tap'
import { cacheOnRing } from '../../../lib/cache/index.js'
import { Entity, entities } from '../../../lib/entities/index.js'
import { keysOf, outcomeOf } from './requests.js'
import { failuresDuring, leaveAndExit, query } from './slow-code.js'
import { withRings } from './with-rings.js'

// Tests what a leaving member does for the handlers that it has started.

class Counter extends Entity {
  state = 0
  add() {
    return ++this.state
  }
}

/** Each entry opens another ring, and returns a function that uses that ring. */
const NEIGHBOURS = {
  nothing: () => () => {},
  'a cache': (cluster) => cacheOnRing(cluster.ring('profiles'), { load: () => 1, copyMs: 0 }).get,
  'an entity': (cluster, node) => {
    const counters = entities(cluster, 'counters', Counter, { store: node.store.entities })
    return (key) => counters.get(key).add()
  },
}

for (const [name, open] of Object.entries(NEIGHBOURS)) {
  t.test(`a leaving member responds to each slow request that then uses ${name}`, async (t) => {
    for (const handlerMs of [1_000, 4_000, 9_500]) {
      await withRings(2, {}, async (world, clusters, rings) => {
        for (const [at, ring] of rings.entries()) {
          const use = open(clusters[at], world.node(at))
          ring.route('ask').handle(({ key }) => query(handlerMs).then(() => use(key)))
        }
        await world.sleep(3_000)
        const [key] = keysOf(rings[1], 'node-0', 1)
        const ask = () => rings[1].route('ask').forward(key, 0, { timeoutMs: 30_000 })
        const left = world.sleep(3_000).then(() => leaveAndExit(world, 0))
        t.same(await failuresDuring(left, 200, ask), [], `${handlerMs} ms`)
      })
    }
  })
}

t.test('a member that leaves one ring responds to its own late request', async (t) => {
  await withRings(2, {}, async (world, _clusters, [ring]) => {
    const route = ring.route('ask')
    route.handle(({ body }) => query(body))
    const [key] = keysOf(ring, 'node-0', 1)
    const ask = (ms) => outcomeOf(route.forward(key, ms, { timeoutMs: 30_000 }))
    const [early, left] = [ask(9_000), ring.leave()]
    await world.sleep(8_000)
    t.same(await Promise.all([early, ask(9_000)]), ['ok', 'ok'])
    await left
  })
})

t.test('a hook can await the leave of another ring while the member leaves', async (t) => {
  await withRings(2, {}, async (world, clusters, [ring]) => {
    const [other] = clusters.map((cluster) => cluster.ring('other'))
    await other.settled()
    ring.finalize(() => other.leave())
    t.ok((await leaveAndExit(world, 0)) < 2_000)
  })
})

t.test('a drainMs that is set limits each run from its own start', async (t) => {
  for (const [startMs, leaveS] of [
    [0, 11],
    [4_000, 15],
  ]) {
    await withRings(2, { drainMs: 10_000 }, async (world, _clusters, [ring]) => {
      const [slot] = ring.owned
      const hang = () => void ring.runSlot(slot, () => query(60_000))
      hang()
      void world.sleep(startMs).then(hang)
      t.equal(Math.ceil((await leaveAndExit(world, 0)) / 1_000), leaveS)
    })
  }
})

t.test('a leave waits for runs only until leaveMs', async (t) => {
  await withRings(2, { drainMs: 20_000 }, async (world, _clusters, [ring]) => {
    const [slot] = ring.owned
    const hang = () => void ring.runSlot(slot, () => query(60_000))
    hang()
    void world.sleep(15_000).then(hang)
    t.equal(Math.ceil((await leaveAndExit(world, 0)) / 1_000), 26)
  })
})
