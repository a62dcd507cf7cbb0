import t from 'tap'
import { cacheOnRing, type CacheOptions } from '../../lib/cache/index.js'
import type { SimulatedWorld } from '../../sim/index.js'
import { withRings } from '../cluster/rings/with-rings.js'

/** Creates a fake store that counts its loads and has one version number for all keys. */
function store(world: SimulatedWorld) {
  const loads: string[] = []
  const state = { version: 1 }
  const load = async (key: string): Promise<string> => {
    loads.push(key)
    await world.sleep(50)
    if (key === 'bad') throw new Error('no such user')
    return `${key} ${state.version}`
  }
  return { loads, state, load }
}

t.test('a value is loaded once for the whole cluster', async (t) => {
  await withRings(3, {}, async (world, clusters, rings) => {
    const { loads, state, load } = store(world)
    const caches = rings.map((ring) => cacheOnRing(ring, { load }))
    const ask = (): Promise<string[]> => {
      return Promise.all(Array.from({ length: 60 }, (_, i) => caches[i % 3].get(`user:${i % 5}`)))
    }
    t.same(new Set(await ask()).size, 5)
    t.same(loads.toSorted(), ['user:0', 'user:1', 'user:2', 'user:3', 'user:4'])
    await world.sleep(30_000)
    await ask()
    t.equal(loads.length, 5)

    state.version = 2
    await caches[0].delete('user:0')
    t.equal(await caches[0].get('user:0'), 'user:0 2')
    t.equal(await caches[1].get('user:0'), 'user:0 2')
    t.equal(loads.length, 6)
    await world.sleep(60_000)
    t.equal(await caches[2].get('user:1'), 'user:1 2')

    for (const one of clusters) one.on('fault', () => {})
    await t.rejects(caches[0].get('bad'), { code: 'HANDLER_FAILED', message: /no such user/ })
    await t.rejects(caches[1].get('bad'), { code: 'HANDLER_FAILED' }, 'an error is not cached')
    t.equal(loads.filter((key) => key === 'bad').length, 2)
  })
})

t.test('each caller receives its own copy of a value', async (t) => {
  await withRings(2, {}, async (_world, _clusters, rings) => {
    const load = async (): Promise<{ price: number }> => ({ price: 100 })
    for (const cache of rings.map((ring) => cacheOnRing(ring, { load }))) {
      const tea = await cache.get('tea')
      tea.price -= 20
      t.same(await cache.get('tea'), { price: 100 })
    }
  })
})

t.test(
  'a value that another owner has changed is not served from the cache when the slot returns',
  async (t) => {
    await withRings(2, {}, async (world, clusters, rings) => {
      const { state, load } = store(world)
      const caches = rings.map((ring) => cacheOnRing(ring, { load, copyMs: 0, ttlMs: 3_600_000 }))
      const key = Array.from({ length: 100 }, (_, i) => `${i}`).find((one) =>
        rings[0].owns(one),
      ) as string
      t.equal(await caches[1].get(key), `${key} 1`)
      clusters[0].setTraits({ weight: 0 })
      await world.until(() => rings[1].owns(key), 10_000)
      state.version = 2
      await caches[0].delete(key)
      clusters[0].setTraits({ weight: 1 })
      await world.until(() => rings[0].owns(key), 10_000)
      t.equal(await caches[1].get(key), `${key} 2`)
      world.kill(0)
      state.version = 3
      t.equal(
        await caches[1].get(key),
        `${key} 3`,
        'the value is reloaded after its owner has died',
      )
    })
  },
)

t.test('a value that is deleted during its load is loaded again', async (t) => {
  await withRings(2, {}, async (world, _clusters, rings) => {
    const { loads, state, load } = store(world)
    // The store has read the value, but its response is still in flight.
    const slow = async (key: string): Promise<string> => {
      const value = await load(key)
      await world.sleep(100)
      return value
    }
    const caches = rings.map((ring) => cacheOnRing(ring, { load: slow, copyMs: 0 }))
    const asked = [caches[0].get('x'), caches[1].get('x')]
    await world.sleep(100)
    state.version = 2
    await caches[1].delete('x')
    t.same(await Promise.all(asked), ['x 2', 'x 2'])
    t.equal(await caches[0].get('x'), 'x 2')
    t.equal(loads.length, 2)
  })
})

t.test('a cache with more than `max` values keeps the most recently used ones', async (t) => {
  await withRings(1, {}, async (world, _clusters, rings) => {
    const { loads, load } = store(world)
    const cache = cacheOnRing(rings[0], { load, max: 2, copyMs: 0 })
    for (const key of ['a', 'b', 'a', 'c', 'a', 'c']) await cache.get(key)
    t.same(loads, ['a', 'b', 'c'])
    await cache.get('b')
    t.same(loads, ['a', 'b', 'c', 'b'])
  })
})

t.test('the cache stores undefined, uses its codec, and rejects invalid options', async (t) => {
  await withRings(2, {}, async (_world, _clusters, rings) => {
    let loads = 0
    const empty = rings.map((ring) =>
      cacheOnRing(ring, { name: 'empty', load: async () => void loads++ }),
    )
    for (let i = 0; i < 4; i++) t.equal(await empty[i % 2].get('x'), undefined)
    t.equal(loads, 1)
    const codec = {
      encode: (at: Date) => Buffer.from(at.toISOString()),
      decode: (bytes: Uint8Array) => new Date(String(Buffer.from(bytes))),
    }
    const dates = rings.map((ring) =>
      cacheOnRing(ring, { name: 'dates', codec, load: async () => new Date(5) }),
    )
    t.same(await Promise.all(dates.map((one) => one.get('x'))), [new Date(5), new Date(5)])
    const wrong = { load: async () => 1, ttl: 5 } as unknown as CacheOptions<number>
    t.throws(() => cacheOnRing(rings[0], wrong), { code: 'BAD_OPTION', message: /ttl/ })
    t.throws(() => cacheOnRing(rings[0], { load: async () => 1, max: 0 }), { message: /max/ })
  })
})

t.test(
  'a value that was loaded during a handoff is not served when the slot returns',
  async (t) => {
    await withRings(2, {}, async (world, clusters, rings) => {
      const { state, load } = store(world)
      const [a, b] = rings.map((ring) => cacheOnRing(ring, { load, copyMs: 0, ttlMs: 3_600_000 }))
      const keys = Array.from({ length: 100 }, (_, i) => `k${i}`).filter((key) =>
        rings[0].owns(key),
      )
      clusters[0].setTraits({ weight: 0 })
      for (const key of keys) {
        void b.get(key)
        await world.sleep(10)
      }
      await world.until(() => keys.every((key) => rings[1].owns(key)), 20_000)
      state.version = 2
      for (const key of keys) await a.delete(key)
      clusters[0].setTraits({ weight: 1 })
      await world.until(() => keys.every((key) => rings[0].owns(key)), 20_000)
      for (const key of keys) t.equal(await b.get(key), `${key} 2`)
    })
  },
)

t.test(
  'values that the other side of a partition has changed are reloaded after it heals',
  async (t) => {
    await withRings(5, {}, async (world, _clusters, rings) => {
      const { state, load } = store(world)
      const caches = rings.map((ring) => cacheOnRing(ring, { load, copyMs: 0, ttlMs: 3_600_000 }))
      const keys = Array.from({ length: 40 }, (_, i) => `k${i}`).filter(
        (key) => !rings[0].owns(key),
      )
      for (const key of keys) await caches[1].get(key)
      const heal = world.partition([[0], [1, 2, 3, 4]])
      await world.until(() => keys.every((key) => rings[0].owns(key)), 30_000)
      state.version = 2
      for (const key of keys) await caches[0].delete(key)
      t.equal(await caches[1].get(keys[5]), `${keys[5]} 1`)
      heal()
      await world.until(() => rings[0].owned.length < 32, 30_000)
      await world.sleep(5_000)
      for (const key of keys) t.equal(await caches[1].get(key), `${key} 2`)
    })
  },
)

t.test('a load that hangs is reported, and does not block its key', async (t) => {
  await withRings(1, {}, async (world, [cluster], [ring]) => {
    const faults: string[] = []
    cluster.on('fault', ({ message }) => void faults.push(message))
    const loads: ((value: string) => void)[] = []
    const load = (): Promise<string> => new Promise((resolve) => void loads.push(resolve))
    const cache = cacheOnRing(ring, { load, loadTimeoutMs: 10_000, copyMs: 0 })
    await t.rejects(cache.get('a'), { code: 'DEADLINE' })
    await world.sleep(10_000)
    t.match(faults.join(), /loading "a" .* longer than 10000 ms/)
    const retried = cache.get('a')
    await world.until(() => loads.length === 2, 1_000)
    loads[1]('new')
    t.equal(await retried, 'new')
    loads[0]('old')
    await world.sleep(10)
    t.equal(await cache.get('a'), 'new', 'the overtaken load is ignored')

    await t.rejects(cache.get('b'))
    await world.sleep(10_000)
    loads[2]('late')
    await world.sleep(10)
    t.equal(await cache.get('b'), 'late', 'a slow load is still cached')
  })
})

t.test('a cache shrinks to fit into the memory limit, and is freed with its ring', async (t) => {
  await withRings(1, {}, async (_world, [{ memory }], [ring]) => {
    memory.override(100_000)
    const loads: string[] = []
    const load = async (key: string) => (loads.push(key), key.repeat(10_000))
    const cache = cacheOnRing(ring, { load, copyMs: 0 })
    for (const key of 'abcdefgha') t.equal((await cache.get(key)).length, 10_000)
    t.equal(loads.length, 9, 'the first value was evicted')
    t.ok(memory.cacheBytes > 30_000 && memory.cacheBytes <= 50_000)
    await ring.leave()
    t.equal(memory.cacheBytes, 0)
  })
})

t.test('a load that finishes after its ring has closed is not cached', async (t) => {
  await withRings(1, {}, async (world, [cluster], [ring]) => {
    const { loads, load } = store(world)
    const result = cacheOnRing(ring, { load })
      .get('a')
      .catch(() => {})
    await world.sleep(10)
    await cluster.close()
    await Promise.all([result, world.sleep(100)])
    t.same([loads[0], cluster.memory.cacheBytes], ['a', 0])
  })
})

t.test('a key that loads slowly can be read however often it is deleted', async (t) => {
  await withRings(3, {}, async (world, _clusters, rings) => {
    const load = () => world.sleep(4_500).then(() => 'value')
    const caches = rings.map((ring) => cacheOnRing(ring, { load }))
    const durations: Promise<number>[] = []
    for (let step = 0; step < 400; step++) {
      const since = world.now
      durations.push(caches[step % 3].get('hot').then(() => world.now - since))
      await caches[1].delete('hot')
      await world.sleep(50)
    }
    const longest = Math.max(...(await Promise.all(durations)))
    t.ok(longest < 9_100, `the longest read took ${longest} ms, which is at most two loads`)
  })
})

t.test('without copies, simultaneous reads share one request', async (t) => {
  await withRings(2, {}, async (world, _clusters, rings) => {
    const { load } = store(world)
    const caches = rings.map((ring) => cacheOnRing(ring, { load, copyMs: 0 }))
    const reader = rings.findIndex((ring) => !ring.owns('x'))
    const forwards = t.capture(rings[reader], 'forward', rings[reader].forward)
    await Promise.all(Array.from({ length: 50 }, () => caches[reader].get('x')))
    t.equal(forwards().length, 1)
  })
})
