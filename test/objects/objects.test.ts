import { PassThrough } from 'node:stream'
import t from 'tap'
import { withdrawUpgrade } from '../../lib/base/upgrade-withdrawal.js'
import {
  type ObjectContext,
  type ObjectsOnRingOptions,
  objectsOnRing,
} from '../../lib/objects/index.js'
import type { Cluster, ClusterRing, GyreError } from '../../lib/index.js'
import type { SimulatedWorld } from '../../sim/index.js'
import { withRings } from '../cluster/rings/with-rings.js'

// Tests the life cycle of the objects of `objectsOnRing`.

const SMALL = { slots: 4 }
const MAJORITY = { slots: 8, mode: 'majority', voters: ['node-0', 'node-1', 'node-2'] } as const

interface Hooks extends Pick<ObjectsOnRingOptions<unknown>, 'idleMs' | 'max' | 'timeoutMs'> {
  opening?: (() => unknown) | undefined
  closing?: (() => unknown) | undefined
}

/** Creates objects that consist of their context, and that record their life cycle in `log`. */
function track(cluster: Cluster, ring: ClusterRing, hooks: Hooks = {}, log: string[] = []) {
  const { idleMs, max, timeoutMs } = hooks
  const faults: GyreError[] = []
  cluster.on('fault', (fault) => void faults.push(fault))
  const objects = objectsOnRing(ring, {
    idleMs,
    max,
    timeoutMs,
    async open(_key, context) {
      log.push('open')
      await hooks.opening?.()
      return context
    },
    async close(_object, reason, { check }) {
      log.push(`close ${reason} ${check()}`)
      await hooks.closing?.()
      log.push('closed')
    },
  })
  const get = (key: string): Promise<ObjectContext> => objects.use(key, (object) => object)
  return { objects, get, log, faults, hooks }
}

function keyOf(ring: ClusterRing): string {
  for (let i = 0; ; i++) if (ring.owns(`k${i}`)) return `k${i}`
}

/** Partitions node-0 until `isDone` returns true. */
async function isolate(world: SimulatedWorld, isDone: () => boolean, moreMs = 0): Promise<void> {
  const heal = world.partition([[0], [1, 2]])
  await world.until(isDone, 60_000)
  await world.sleep(moreMs)
  heal()
}

t.test('an object is opened once, stays open while in use, and closes when idle', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const opening = (): Promise<void> => world.sleep(100)
    const { objects, get, log } = track(cluster, ring, { idleMs: 1_000, opening })
    const [first, second] = await Promise.all([get('a'), get('a')])
    t.equal(first, second)
    t.match(first, { key: 'a', token: await ring.run('a', ({ token }) => token) })
    await objects.use('a', () => world.sleep(5_000))
    await world.sleep(900)
    t.same([log, objects.size], [['open'], 1])
    await world.sleep(200)
    t.same([log, objects.size], [['open', 'close idle true', 'closed'], 0])
    t.same([first.check(), first.signal.aborted], [false, true])
  })
})

t.test('entries lists the objects that are open, and does not keep them open', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const opening = (): Promise<void> => world.sleep(100)
    const { objects, get } = track(cluster, ring, { idleMs: 1_000, opening })
    const first = get('a')
    await world.sleep(50)
    t.same([objects.size, objects.entries()], [1, []], 'an object is omitted while it opens')
    const object = await first
    await world.sleep(900)
    t.same(objects.entries(), [['a', object]])
    await world.sleep(200)
    t.same(objects.entries(), [])
  })
})

t.test('exclusive calls take turns', async (t) => {
  await withRings(1, SMALL, async (world, _clusters, [ring]) => {
    const objects = objectsOnRing(ring, { open: () => ({ count: 0 }) })
    const increment = async (counter: { count: number }): Promise<number> => {
      const { count } = counter
      await world.sleep(10)
      return (counter.count = count + 1)
    }
    const calls = [1, 2, 3].map(() => objects.use('a', increment, { exclusive: true }))
    t.same(await Promise.all(calls), [1, 2, 3])
  })
})

t.test('a key is opened again only after its idle close has finished', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const { get, log } = track(cluster, ring, { idleMs: 100, closing: () => world.sleep(1_000) })
    const first = await get('a')
    await world.until(() => log.length === 2, 1_000)
    t.not(await get('a'), first)
    t.same(log, ['open', 'close idle true', 'closed', 'open'])
  })
})

t.test('an open function that throws fails its callers, and is called again', async (t) => {
  await withRings(1, SMALL, async (_world, [cluster], [ring]) => {
    const { objects, get, log, hooks } = track(cluster, ring)
    hooks.opening = () => Promise.reject(new Error('the store is down'))
    await Promise.all([get('a'), get('a')].map((call) => t.rejects(call, /the store is down/)))
    t.equal(objects.size, 0)
    hooks.opening = undefined
    await get('a')
    t.same(log, ['open', 'open'])
  })
})

t.test('an open function that hangs times out, and its late object is closed', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const { get, log, hooks } = track(cluster, ring, { timeoutMs: 1_000 })
    hooks.opening = () => world.sleep(2_500)
    await t.rejects(get('a'), { code: 'DEADLINE', message: /"a" of ring "jobs": the open func/ })
    hooks.opening = undefined
    await t.rejects(get('a'), { code: 'DEADLINE' })
    await get('a')
    t.same(log, ['open', 'close lost false', 'closed', 'open'])
  })
})

t.test('a handoff does not wait for an open function that has already timed out', async (t) => {
  await withRings(2, SMALL, async (world, [cluster], [ring, other]) => {
    const { get } = track(cluster, ring, { timeoutMs: 2_000, opening: () => new Promise(() => {}) })
    const key = keyOf(ring)
    await t.rejects(get(key), { code: 'DEADLINE' })
    cluster.setTraits({ weight: 0 })
    await t.resolves(world.until(() => other.owns(key), 1_000))
  })
})

t.test('a close function that throws or hangs is reported, and the slot moves', async (t) => {
  for (const [closing, code] of [
    [() => Promise.reject(new Error('no')), 'HANDLER_FAILED'],
    [() => new Promise(() => {}), 'DEADLINE'],
  ] as const) {
    await withRings(2, SMALL, async (world, [cluster], [ring, other]) => {
      const { get, faults } = track(cluster, ring, { closing, timeoutMs: 1_000 })
      const key = keyOf(ring)
      const { signal } = await get(key)
      cluster.setTraits({ weight: 0 })
      await world.until(() => other.owns(key), 3_000)
      t.same([faults.map((fault) => fault.code), signal.aborted], [[code], true])
      cluster.setTraits({ weight: 1 })
      await world.until(() => ring.owns(key), 3_000)
      if (code === 'DEADLINE') await t.rejects(get(key), /an earlier open or close function/)
      else await get(key)
    })
  }
})

t.test('a handoff waits for open, for the work and for close, in that order', async (t) => {
  await withRings(2, SMALL, async (world, clusters, rings) => {
    const log: string[] = []
    const slow = (): Promise<void> => world.sleep(1_000)
    const [a, b] = [0, 1].map((i) => {
      return track(clusters[i], rings[i], { opening: slow, closing: slow }, log)
    })
    const key = keyOf(rings[0])
    await t.rejects(b.get(key), { code: 'NOT_OWNER' })
    void a.objects.use(key, () => slow().then(() => log.push('work')))
    void clusters[0].leave()
    await world.until(() => rings[1].owns(key), 10_000)
    await b.get(key)
    t.same(log, ['open', 'work', 'close moved true', 'closed', 'open'])
  })
})

t.test('a handoff waits for an idle close that has already started', async (t) => {
  await withRings(2, SMALL, async (world, [cluster], [ring, other]) => {
    const { get, log } = track(cluster, ring, { idleMs: 0, closing: () => world.sleep(3_000) })
    const key = keyOf(ring)
    await get(key)
    await world.until(() => log.length === 2, 1_000)
    cluster.setTraits({ weight: 0 })
    await world.until(() => other.owns(key), 10_000)
    t.same(log, ['open', 'close idle true', 'closed'])
  })
})

t.test('an object survives a handoff that is cancelled before it is closed', async (t) => {
  await withRings(2, SMALL, async (world, [cluster], [ring]) => {
    const { objects, log } = track(cluster, ring, { idleMs: 5_000 })
    const key = keyOf(ring)
    const working = objects.use(key, (object) => world.sleep(3_000).then(() => object))
    cluster.setTraits({ weight: 0 })
    await world.sleep(1_000)
    cluster.setTraits({ weight: 1 })
    const { check, signal } = await working
    await world.sleep(1_000)
    t.same([log, check(), signal.aborted], [['open'], true, false])
    await world.sleep(5_000)
    t.same(log, ['open', 'close idle true', 'closed'])
  })
})

t.test('an object is opened again if the handoff is cancelled during close', async (t) => {
  await withRings(2, SMALL, async (world, [cluster], [ring]) => {
    const { get, log } = track(cluster, ring, { closing: () => world.sleep(3_000) })
    const key = keyOf(ring)
    await get(key)
    cluster.setTraits({ weight: 0 })
    await world.until(() => log.length === 2, 5_000)
    cluster.setTraits({ weight: 1 })
    t.ok((await get(key)).check())
    t.same(log, ['open', 'close moved true', 'closed', 'open'])
  })
})

t.test('leave() of the last member waits for close, and close() loses the objects', async (t) => {
  for (const [stop, close] of [
    ['leave', 'close shutdown true'],
    ['close', 'close lost false'],
  ] as const) {
    await withRings(1, SMALL, async (world, [cluster], [ring]) => {
      const { get, log } = track(cluster, ring, { closing: () => world.sleep(1_000) })
      await get('a')
      await cluster[stop]()
      if (stop === 'close') await world.sleep(2_000)
      t.same(log, ['open', close, 'closed'])
    })
  }
})

t.test('an object survives a lapsed lease, but is lost if the slot is taken over', async (t) => {
  await withRings(3, MAJORITY, async (world, [cluster], rings) => {
    const [ring] = rings
    const { objects, get, log } = track(cluster, ring, { idleMs: 60_000 })
    const key = keyOf(ring)
    const object = await get(key)
    await isolate(world, () => ring.owned.length === 0)
    t.notOk(object.check())
    await world.until(() => object.check(), 20_000)
    t.equal(object.token, await ring.run(key, ({ token }) => token))
    t.equal(await get(key), object)
    await isolate(world, () => rings[1].owns(key) || rings[2].owns(key))
    await world.until(() => ring.owns(key), 60_000)
    t.same([log, objects.size], [['open', 'close lost false', 'closed'], 0])
  })
})

t.test('an object is not closed as idle while its lease has lapsed', async (t) => {
  await withRings(3, MAJORITY, async (world, [cluster], [ring]) => {
    const { objects, log } = track(cluster, ring, { idleMs: 0 })
    const key = keyOf(ring)
    void objects.use(key, () => world.until(() => ring.owned.length === 0, 60_000))
    await isolate(world, () => ring.owned.length === 0, 100)
    await world.until(() => log.length === 3, 20_000)
    t.same(log, ['open', 'close idle true', 'closed'])
  })
})

t.test('a superseded object is closed as lost after its work, and is replaced', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const { objects, get, log } = track(cluster, ring)
    const [first, unused] = [await get('a'), await get('b')]
    void objects.use('a', () => world.sleep(1_000).then(() => log.push('work')))
    await world.sleep(1)
    log.length = 0
    ring.reportStaleToken(`${BigInt(first.token) + 1_000_000n}`)
    const second = await get('a')
    t.same(log, ['close lost false', 'closed', 'work', 'close lost false', 'closed', 'open'])
    t.same([first.check(), unused.check(), second.check()], [false, false, true])
    t.ok(BigInt(second.token) > BigInt(first.token))
  })
})

t.test('an object is not opened if its slot is lost while it waits', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const { get, log } = track(cluster, ring, { idleMs: 0, closing: () => world.sleep(1_000) })
    await get('a')
    await world.until(() => log.length === 2, 1_000)
    const rejected = t.rejects(get('a'), { code: 'NOT_OWNER' })
    await world.sleep(1)
    await cluster.close()
    await rejected
    t.same(log, ['open', 'close idle true', 'closed'])
  })
})

t.test('an object is not reused if its slot has moved without closing it', async (t) => {
  await withRings(2, { ...SMALL, drainMs: 200 }, async (world, [cluster], [ring, other]) => {
    const { get, hooks, log } = track(cluster, ring, { timeoutMs: 60_000 })
    const key = keyOf(ring)
    const moveAndReturn = async (): Promise<void> => {
      cluster.setTraits({ weight: 0 })
      await world.until(() => other.owns(key), 5_000)
      cluster.setTraits({ weight: 1 })
      await world.until(() => ring.owns(key), 5_000)
    }
    await get(key)
    // The ring skips a finalize hook while its previous call for the slot is still running.
    hooks.closing = () => new Promise(() => {})
    await moveAndReturn()
    hooks.closing = undefined
    let neighbour = 'n'
    while (ring.slotOf(neighbour) !== ring.slotOf(key)) neighbour += 'n'
    const stale = await get(neighbour)
    await moveAndReturn()
    t.not(await get(neighbour), stale)
    t.same(log.slice(2), ['open', 'close lost false', 'closed', 'open'])
  })
})

t.test('max evicts the least recently used object, and limits the rest', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const { objects, get } = track(cluster, ring, { max: 2, closing: () => world.sleep(1_000) })
    const [a, b] = [await get('a'), await get('b'), await get('a'), await get('c')]
    await world.sleep(1_100)
    t.same([a.check(), b.check(), objects.size], [true, false, 2])
    const busy = ['a', 'c'].map((key) => objects.use(key, () => world.sleep(100)))
    await t.rejects(get('d'), { code: 'BUSY', message: /max \(2\) objects are in use/ })
    await Promise.all(busy)
    await Promise.all([get('d'), get('e')])
    await t.rejects(get('f'), { code: 'BUSY', message: /max \(2\) objects are still closing/ })
  })
})

t.test('a socket that nobody closes is destroyed before its object is closed', async (t) => {
  await withRings(1, { ...SMALL, drainMs: 500 }, async (world, [cluster], [ring]) => {
    const socket = new PassThrough()
    const closing = (): unknown => log.push(`destroyed ${socket.destroyed}`)
    const { objects, log } = track(cluster, ring, { idleMs: 0, closing })
    await objects.attach('b', new PassThrough().end(), () => t.fail('the socket has ended'))
    await world.sleep(10)
    log.length = 0
    void objects.attach('a', socket, () => {})
    await world.sleep(5_000)
    await cluster.leave()
    t.same(log, ['open', 'close shutdown true', 'destroyed true', 'closed'])
  })
})

t.test('a socket keeps its object open until the socket has closed', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const { objects, log } = track(cluster, ring, { idleMs: 100 })
    const socket = new PassThrough()
    void objects.attach('a', socket, () => {}).then(() => log.push('detached'))
    await world.sleep(5_000)
    t.same(log, ['open'])
    socket.destroy()
    await world.sleep(200)
    t.same(log, ['open', 'detached', 'close idle true', 'closed'])
  })
})

t.test('a withdrawn upgrade does not wait for its object, and its work is skipped', async (t) => {
  await withRings(1, SMALL, async (world, [cluster], [ring]) => {
    const opening = (): Promise<void> => world.sleep(1_000)
    const { objects, log } = track(cluster, ring, { idleMs: 0, opening })
    const socket = new PassThrough()
    void objects.attach('a', socket, () => log.push('work')).then(() => log.push('withdrawn'))
    await world.sleep(100)
    t.ok(withdrawUpgrade(socket))
    await world.sleep(100)
    t.same(log, ['open', 'withdrawn'])
    await world.sleep(2_000)
    t.same([log.slice(2), socket.destroyed], [['close idle true', 'closed'], false])
  })
})

t.test('invalid options and keys are rejected', async (t) => {
  await withRings(1, SMALL, async (_world, _clusters, [ring]) => {
    const open = (): number => 1
    for (const wrong of [{ open: undefined }, { close: 1 }, { max: 0 }, { idleMS: 1 }])
      t.throws(() => objectsOnRing(ring, { open, ...wrong } as never), { code: 'BAD_OPTION' })
    await t.rejects(objectsOnRing(ring, { open }).use(42 as never, open), { code: 'BAD_KEY' })
  })
})
