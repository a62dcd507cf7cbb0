import t from 'tap'
import type { ClusterRing, GyreError, KeyContext, RingOptions } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import { withRings } from '../with-rings.js'

const keysUpTo = (count: number): string[] => Array.from({ length: count }, (_, i) => `feed-${i}`)
const untilAborted = ({ signal }: KeyContext): Promise<unknown> => {
  return new Promise((resolve) => signal.addEventListener('abort', resolve))
}
const forever = (): Promise<never> => new Promise(() => {})

/** Registers a worker on each ring, and records the context of every start. */
function follow(rings: readonly ClusterRing[], work: (own: KeyContext) => unknown = untilAborted) {
  const starts: { readonly ring: ClusterRing; readonly own: KeyContext }[] = []
  const lists = rings.map((ring) => ring.eachKey((own) => (starts.push({ ring, own }), work(own))))
  return {
    starts,
    set: (keys: Iterable<string>) => lists.forEach((list) => list.set(keys)),
    running: () => starts.filter(({ own }) => !own.signal.aborted),
    acting: () => starts.filter(({ own }) => own.check()).map(({ own }) => own.key),
  }
}

t.test('each key has one worker on its owner, and a change affects only its keys', async (t) => {
  await withRings(3, {}, async (world, clusters, rings) => {
    const { starts, set, running, acting } = follow(rings)
    set(keysUpTo(100))
    await world.sleep(1)
    t.same(acting().toSorted(), keysUpTo(100).toSorted())
    set([...keysUpTo(110).slice(5), 'feed-7'])
    await world.sleep(1)
    t.equal(starts.length, 110)
    const stopped = starts.filter(({ own }) => own.signal.reason === 'removed')
    t.same(stopped.map(({ own }) => own.key).toSorted(), keysUpTo(5))
    await clusters[0].leave()
    world.kill(1)
    await world.sleep(10_000)
    const left = running().filter(({ ring }) => ring === rings[2])
    t.same(left.map(({ own }) => own.key).toSorted(), keysUpTo(110).slice(5).toSorted())
    const { own } = left[0]
    const { slot, term } = rings[2].owner(own.key) ?? {}
    t.same([own.term, own.moving.aborted], [term, false])
    t.same(JSON.parse(JSON.stringify(own)), { key: own.key, slot, token: `${term}` })
  })
})

t.test('a handoff waits for a stopping worker, and starts no worker meanwhile', async (t) => {
  await withRings(2, { slots: 1 }, async (world, clusters, rings) => {
    const slow = (own: KeyContext) => untilAborted(own).then(() => world.sleep(3_000))
    const { starts, set, acting } = follow(rings, slow)
    set(['a'])
    clusters[rings.indexOf(starts[0].ring)].setTraits({ weight: 0 })
    await world.sleep(2_000)
    set(['a', 'b'])
    t.same([starts.length, starts[0].own.signal.reason, acting()], [1, 'moved', ['a']])
    await world.sleep(3_000)
    t.same([starts.length, acting()], [3, ['a', 'b']])
    t.ok(starts[1].own.term > starts[0].own.term)
  })
})

t.test('a key that returns waits for its previous worker, for at most drainMs', async (t) => {
  await withRings(1, { drainMs: 1_000 }, async (world, [cluster], rings) => {
    const faults: GyreError[] = []
    cluster.on('fault', (error) => void faults.push(error))
    const { starts, set } = follow(rings, forever)
    for (const keys of [['a'], [], ['a'], [], ['a']]) set(keys)
    const checks = (): boolean[] => starts.map(({ own }) => own.check())
    await world.sleep(900)
    t.same(checks(), [true])
    await world.sleep(200)
    t.same(checks(), [false, true])
    t.match(faults, [{ code: 'HANDLER_FAILED', message: /still running/ }])
  })
})

t.test('a worker that throws is reported once and restarted, and the others run on', async (t) => {
  await withRings(1, { slots: 1 }, async (world, [cluster], rings) => {
    const faults: string[] = []
    cluster.on('fault', ({ message }) => void faults.push(message))
    const { starts, set } = follow(rings, async (own) => {
      if (own.key === 'bad' && starts.length < 5) throw new Error('no such feed')
      await untilAborted(own)
    })
    set(['good', 'bad'])
    await world.sleep(5_000)
    t.equal(starts.map(({ own }) => own.key).join(' '), 'good bad bad bad bad')
    t.same(faults, [
      'the worker for key "bad" of ring "jobs" threw and will be restarted: no such feed',
    ])
  })
})

t.test('a worker may change the list, and a higher token restarts the workers', async (t) => {
  await withRings(1, { slots: 1 }, async (world, _, rings) => {
    const { starts, set, acting } = follow(rings, (own) => {
      if (starts.length === 1) for (const keys of [[], ['a', 'c']]) set(keys)
      return own.signal.aborted || untilAborted(own)
    })
    set(['a', 'b'])
    await world.sleep(1)
    t.same(acting(), ['c', 'a'])
    rings[0].reportStaleToken(`${starts[0].own.term + 1_000n}`)
    await world.sleep(100)
    t.same([starts.length, starts[1].own.signal.reason], [5, 'superseded'])
    t.same(acting().toSorted(), ['a', 'c'])
  })
})

t.test('a key that an abort listener restores gets one new worker', async (t) => {
  await withRings(1, { slots: 1 }, async (world, _, rings) => {
    const { starts, set, acting } = follow(rings)
    set(['a', 'b', 'c'])
    await world.sleep(1)
    starts[0].own.signal.addEventListener('abort', () => set(['b', 'd']))
    set(['c', 'e'])
    await world.sleep(1)
    t.same([starts.length, acting().toSorted()], [5, ['b', 'd']])
  })
})

t.test('a member that a listener closes acquires nothing more, and starts no worker', async (t) => {
  await simulate({ nodes: 1, seed: 1 }, async (world) => {
    const [cluster] = await world.joinAll()
    const ring = cluster.ring('jobs', { slots: 4 })
    let acquisitions = 0
    ring.on('acquire', () => {
      acquisitions++
      void cluster.close()
    })
    const { set, starts } = follow([ring])
    set(keysUpTo(10))
    await world.sleep(3_000)
    set(keysUpTo(20))
    await world.sleep(1)
    t.same([acquisitions, starts.length], [1, 0])
  })
})

t.test('the list survives a new generation with another number of slots', async (t) => {
  await withRings(2, {}, async (world, clusters, [first, second]) => {
    await second.leave()
    const next = clusters[1].ring('jobs', { slots: 4, generation: 1 })
    const { set, acting } = follow([next])
    set(keysUpTo(20))
    await world.sleep(3_000)
    await first.leave()
    await world.sleep(10_000)
    set(keysUpTo(21).slice(1))
    await world.sleep(1)
    t.same([next.slots, acting().toSorted()], [4, keysUpTo(21).slice(1).toSorted()])
  })
})

t.test('an invalid worker or list is rejected, and changes nothing', async (t) => {
  await withRings(1, { slots: 1 }, async (_world, _clusters, rings) => {
    t.throws(() => rings[0].eachKey(undefined as never), { code: 'BAD_OPTION' })
    const { set, acting } = follow(rings)
    set(['a'])
    for (const list of ['abc', null, Promise.resolve([]), ['b', Buffer.of(1)]]) {
      t.throws(() => set(list as never), { code: 'BAD_OPTION' })
    }
    for (const key of [undefined, 0.5])
      t.throws(() => set(['b', key as never]), { code: 'BAD_KEY' })
    t.same(acting(), ['a'])
  })
})

t.test('with leases, a key never has two workers whose check is true', async (t) => {
  for (const seed of [1, 2, 3]) {
    await simulate({ nodes: 3, seed }, async (world) => {
      const clusters = await world.joinAll()
      const voters = clusters.map(({ id }) => id)
      const rings = clusters.map((cluster, index) => {
        const { leases } = world.node(index).store
        const mode: RingOptions =
          seed === 2 ? { mode: 'lease', leases } : { mode: 'majority', voters }
        cluster.on('fault', () => {})
        return cluster.ring('feeds', { ...mode, slots: 8, drainMs: 300 })
      })
      // Some workers ignore their signal, and some return early, as if they had started a timer.
      const kinds = [untilAborted, forever, () => {}]
      const { set, acting } = follow(rings, (own) => kinds[Number(own.key.slice(5)) % 3](own))
      let duplicates = 0
      let heal: (() => void) | undefined
      for (let step = 0; step < 1_500; step++) {
        if (step % 10 === 0) set(keysUpTo(12).filter(() => Math.random() < 0.9))
        if (step % 70 === 0) clusters[seed % 3].setTraits({ weight: step % 140 === 0 ? 1 : 0 })
        if (step === 500) heal = world.partition([[0], [1, 2]])
        if (step === 1_000) heal?.()
        if (step === 1_200) world.stall(seed % 3, 4_000)
        await world.sleep(20)
        const keys = acting()
        duplicates += keys.length - new Set(keys).size
      }
      set(keysUpTo(12))
      await world.sleep(10_000)
      t.same([duplicates, acting().toSorted()], [0, keysUpTo(12).toSorted()])
    })
  }
})
