import t from 'tap'
import { CopyInvalidator } from '../../lib/cache/copy-invalidator.js'
import { cacheOnRing } from '../../lib/cache/index.js'
import { simulate } from '../../sim/index.js'
import { keysOf } from '../cluster/rings/requests.js'
import { withRings } from '../cluster/rings/with-rings.js'

/** Runs a test with four members. The first member owns `key`. */
function withCaches(test, options = {}) {
  return withRings(4, {}, async (world, clusters, rings) => {
    const store = { version: 1, loads: [] }
    const load = async (key) => (store.loads.push(key), store.version)
    const caches = rings.map((ring) => cacheOnRing(ring, { load, ...options }))
    for (const cluster of clusters) cluster.on('fault', () => {})
    const readAll = (key) => Promise.all(caches.map((cache) => cache.get(key)))
    /** Changes the stored value, and resolves with the duration of the deletion. */
    async function change(key, at = 1) {
      const startedAt = world.now
      store.version++
      await caches[at].delete(key)
      return world.now - startedAt
    }
    await world.sleep(11_000)
    const [key, other] = keysOf(rings[0], 'node-0', 2)
    await test({ world, clusters, rings, caches, store, key, other, readAll, change })
  })
}

t.test('no member returns the old value after a deletion by any member', (t) =>
  withCaches(async ({ store, key, readAll, change }) => {
    for (const name of [key, '', 'é\ud83d\ude00']) {
      for (const at of [0, 1, 2, 3]) {
        await readAll(name)
        t.ok((await change(name, at)) < 50)
        t.same(await readAll(name), Array(4).fill(store.version))
      }
    }
  }),
)

t.test('a number and its string name the same entry', (t) =>
  withCaches(async ({ caches, store, readAll, change }) => {
    for (let id = 0; id < 10; id++) {
      for (const [read, deleted] of [
        [id, `${id}`],
        [`${id}`, id],
      ]) {
        await readAll(read)
        await change(deleted)
        store.loads.length = 0
        const values = [await caches[2].get(deleted), ...(await readAll(read))]
        t.strictSame([values, store.loads], [Array(5).fill(store.version), [`${id}`]])
      }
    }
    for (const key of [1.5, NaN, undefined])
      await t.rejects(caches[0].get(key), { code: 'BAD_KEY' })
  }),
)

t.test('a deletion waits only for the unexpired copies of its own key', (t) =>
  withCaches(
    async ({ world, caches, store, key, other, change }) => {
      await caches[3].get(key)
      const heal = world.partition([[0, 1, 2], [3]])
      await world.sleep(400)
      t.ok((await change(other)) < 50)
      const waitedMs = await change(key)
      t.ok(waitedMs > 500 && waitedMs < 650, `${waitedMs} ms`)
      t.ok((await change(key)) < 50)
      const read = caches[3].get(key)
      heal()
      t.equal(await read, store.version)
    },
    { copyMs: 1_000 },
  ),
)

t.test('a burst of deletions does not wait for the copies to expire', (t) =>
  withCaches(
    async ({ world, caches, store, key, other }) => {
      const read = () => Promise.all([caches[3].get(key), caches[3].get(other)])
      await read()
      store.version++
      const startedAt = world.now
      // A connection has room for fewer calls than this.
      const keys = [...Array(1_400).fill(key), other]
      await Promise.all(keys.map((one) => caches[0].delete(one)))
      t.ok(world.now - startedAt < 50, `${world.now - startedAt} ms`)
      t.same(await read(), [store.version, store.version])
    },
    { copyMs: 10_000 },
  ),
)

t.test('a deletion reaches the copies that a former owner has given out', (t) =>
  withCaches(
    async ({ world, clusters, rings, store, key, readAll, change }) => {
      await readAll(key)
      clusters[0].setTraits({ weight: 0 })
      await world.until(() => rings.slice(1).some((ring) => ring.owns(key)), 5_000)
      t.ok((await change(key)) < 200)
      t.same(await readAll(key), Array(4).fill(store.version))
    },
    { copyMs: 10_000 },
  ),
)

t.test('a deletion does not wait for a member that has left', (t) =>
  withCaches(
    async ({ world, clusters, key, readAll, change }) => {
      await readAll(key)
      await clusters[3].leave()
      await world.sleep(1_000)
      t.ok((await change(key)) < 50)
    },
    { copyMs: 10_000 },
  ),
)

for (const [what, end, expected] of [
  ['does not wait for a killed reader', (world) => world.kill(3), (ms) => ms < 1_500],
  ['waits for a reader whose host is lost', (world) => world.crash(3), (ms) => ms > 19_000],
]) {
  t.test(`a deletion ${what}`, (t) =>
    withCaches(
      async ({ world, key, other, readAll, change }) => {
        await Promise.all([key, other].map(readAll))
        end(world)
        const [first, later] = [change(key), world.sleep(500).then(() => change(other))]
        for (const ms of [await first, await later]) t.ok(expected(ms), `${ms} ms`)
      },
      { copyMs: 20_000 },
    ),
  )
}

t.test('a new member does not wait for a reader that has left before its arrival', (t) =>
  simulate({ nodes: 3, seed: 1 }, async (world) => {
    const open = async (at, role) => {
      const cluster = await world.join(at, { roles: [role] })
      const ring = cluster.ring('a', { role: 'host' })
      return { cluster, cache: cacheOnRing(ring, { load: async () => 1, copyMs: 10_000 }) }
    }
    const [, reader] = [await open(0, 'host'), await open(1, 'client')]
    await world.sleep(11_000)
    await reader.cache.get('key')
    await reader.cluster.leave()
    const { cache } = await open(2, 'client')
    await cache.get('key')
    const startedAt = world.now
    await cache.delete('key')
    t.ok(world.now - startedAt < 50)
  }),
)

t.test('a deletion reaches a reader whose arrival the deleting member has not seen yet', (t) =>
  simulate({ nodes: 3, seed: 1 }, async (world) => {
    let version = 1
    const open = (cluster) =>
      cacheOnRing(cluster.ring('a', { role: 'host' }), { load: async () => version })
    const clusters = await Promise.all(
      ['host', 'client', 'client'].map((role, at) => world.join(at, { roles: [role] })),
    )
    const [, deleter] = clusters.slice(0, 2).map(open)
    await world.sleep(10_000)
    const reader = open(clusters[2])
    t.equal(await reader.get('key'), 1)
    t.same(clusters[1].member('node-2').rings, [])
    version = 2
    await deleter.delete('key')
    t.equal(await reader.get('key'), 2)
  }),
)

t.test('a deletion does not wait for a member that has no cache', (t) =>
  withRings(2, {}, async (world, _clusters, [ring]) => {
    // A new cache assumes that every member holds a copy.
    const cache = cacheOnRing(ring, { load: async () => 1, copyMs: 10_000 })
    const startedAt = world.now
    await cache.delete(keysOf(ring, 'node-0', 1)[0])
    t.ok(world.now - startedAt < 50, `${world.now - startedAt} ms`)
  }),
)

t.test('bytes and their text name the same entry', (t) =>
  withCaches(async ({ store, readAll, change }) => {
    const bytes = new TextEncoder().encode('café')
    await readAll(bytes)
    await readAll('café')
    t.strictSame(store.loads, ['café'])
    await change(bytes)
    t.same(await readAll('café'), Array(4).fill(store.version))
  }),
)

t.test('a holder whose process is unknown is awaited until it has left', async (t) => {
  let now = 0
  const clock = {
    now: () => now,
    soon: queueMicrotask,
    after: (ms, callback) => ((now += ms), callback()),
  }
  const request = () => Promise.reject(new Error('unreachable'))
  const peers = { clock, request, self: { id: 'a' }, hasLeft: () => now >= 2_000 }
  const response = Buffer.from(JSON.stringify([['b', 60_000, undefined]]))
  await new CopyInvalidator(peers, 'cache', 60_000).invalidate('key', response)
  t.ok(now >= 2_000 && now < 4_000, `${now} ms`)
})
