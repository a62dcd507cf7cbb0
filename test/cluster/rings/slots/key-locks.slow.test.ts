import t from 'tap'
import type { Cluster, GyreError } from '../../../../lib/index.js'
import { cacheOnRing } from '../../../../lib/cache/index.js'
import { LazyAbortSignal } from '../../../../lib/runtime/index.js'
import { NOTHING, gate, keysOf, outcomeOf } from '../requests.js'
import { withRings } from '../with-rings.js'

const EXCLUSIVE = { exclusive: true }

function faultsOf(cluster: Cluster): GyreError[] {
  const faults: GyreError[] = []
  cluster.on('fault', (error) => void faults.push(error))
  return faults
}

t.test('a run that is started before the first await of the lock holder waits', async (t) => {
  await withRings(1, {}, async (world, _clusters, [ring]) => {
    let balance = 0
    let nested: Promise<void> | undefined
    const deposit = async (): Promise<void> => {
      const before = balance
      await world.sleep(10)
      balance = before + 1
    }
    const outer = (): Promise<void> => {
      nested = ring.run('ann', deposit, EXCLUSIVE)
      return deposit()
    }
    await ring.run('ann', outer, EXCLUSIVE)
    await nested
    t.equal(balance, 2)
  })
})

t.test('an awaited nested run fails at the outer deadline and never runs', async (t) => {
  await withRings(1, {}, async (world, [cluster], [ring]) => {
    faultsOf(cluster)
    // With 200 ms, the nested run is requested after the deadline has passed.
    for (const delayMs of [1, 200]) {
      let nested: Promise<unknown> | undefined
      const outer = async (): Promise<void> => {
        await world.sleep(delayMs)
        nested = ring.run(Buffer.from('ann'), () => t.fail('the nested run has started'), EXCLUSIVE)
        await nested
      }
      await t.rejects(ring.run('ann', outer, { ...EXCLUSIVE, timeoutMs: 100 }), {
        code: 'DEADLINE',
      })
      await world.sleep(200)
      const slots = [ring.slotOf('ann')]
      const message = /key "ann" of ring "jobs".*not reentrant/
      await t.rejects(nested as Promise<unknown>, {
        code: 'DEADLINE',
        message,
        ring: 'jobs',
        slots,
      })
      t.equal(await ring.run('ann', () => 'free', EXCLUSIVE), 'free')
    }
  })
})

t.test('a deadlock without a deadline is reported once, after drainMs', async (t) => {
  await withRings(1, { drainMs: 500 }, async (world, [cluster], [ring]) => {
    const faults = faultsOf(cluster)
    const nested = (): Promise<void> => ring.runSlot(3, () => {}, EXCLUSIVE)
    const outer = outcomeOf(ring.runSlot(3, nested, EXCLUSIVE))
    await world.sleep(450)
    t.equal(faults.length, 0)
    await world.sleep(5_000)
    t.equal(faults.length, 1)
    t.match(faults[0], { code: 'DEADLINE', message: /slot 3 of ring "jobs".*nested/, slots: [3] })
    await cluster.close()
    t.equal(await outer, 'NOT_OWNER', 'closing the ring ends the wait')
  })
})

t.test('a long queue that makes progress is not reported', async (t) => {
  await withRings(1, { drainMs: 500 }, async (world, [cluster], [ring]) => {
    const faults = faultsOf(cluster)
    await Promise.all(
      Array.from({ length: 9 }, () => ring.run(1, () => world.sleep(300), EXCLUSIVE)),
    )
    await world.sleep(1_000)
    t.same(faults, [])
  })
})

t.test(
  'a cycle of requests fails wherever its keys live, and its last request never runs',
  async (t) => {
    await withRings(2, {}, async (world, clusters, rings) => {
      const faults = clusters.map(faultsOf)
      let finished = 0
      const routes = rings.map((ring) => ring.route<string[], void>('call'))
      for (const route of routes) {
        route.handle(async ({ body: [next, ...rest] }) => {
          if (next === undefined) finished++
          else await route.forward(next, rest, { timeoutMs: 60_000 })
        }, EXCLUSIVE)
      }
      const [first, near] = keysOf(rings[0], 'node-0', 2)
      const [far] = keysOf(rings[0], 'node-1', 1)
      for (const [owner, second] of [near, far].entries()) {
        const cycle = routes[0].forward(first, [second, first], { timeoutMs: 500 })
        t.equal(await outcomeOf(cycle), 'DEADLINE')
        await world.sleep(100)
        const isNamed = faults[owner].some(({ message }) => message.includes('not reentrant'))
        t.ok(isNamed, 'a fault names the cause')
        t.equal(finished, owner)
        await routes[0].forward(first, [], { timeoutMs: 100 })
      }
    })
  },
)

for (const style of ['the route option', 'a run inside the handler']) {
  t.test(`with ${style}, abandoned requests never run and block no other key`, async (t) => {
    await withRings(2, {}, async (world, clusters, rings) => {
      const faults = faultsOf(clusters[1])
      const [stuck, other] = keysOf(rings[0], 'node-1', 2)
      const { opened, open } = gate()
      let runs = 0
      for (const ring of rings) {
        const work = async (key: unknown): Promise<void> => {
          if (key === stuck && ++runs === 1) await opened
        }
        const options = { inFlightMax: 20, exclusive: style === 'the route option' }
        ring.handle(
          'write',
          ({ key }) => (options.exclusive ? work(key) : ring.run(key, () => work(key), EXCLUSIVE)),
          options,
        )
      }
      for (const ring of [...rings, ...rings]) {
        const calls = Array.from({ length: 10 }, () => {
          return outcomeOf(ring.forward('write', stuck, NOTHING, { timeoutMs: 100 }))
        })
        t.same(new Set(await Promise.all(calls)), new Set(['DEADLINE']))
        await world.sleep(10)
      }
      t.equal(await outcomeOf(rings[0].forward('write', other, NOTHING)), 'ok')
      open()
      await world.sleep(100)
      t.equal(runs, 1)
      t.notOk(faults.some(({ code }) => code === 'HANDLER_FAILED'))
    })
  })
}

t.test('a key with a full queue is busy, and other keys are served', async (t) => {
  await withRings(2, {}, async (world, _clusters, rings) => {
    const [hot, other] = keysOf(rings[0], 'node-1', 2)
    const { opened, open } = gate()
    const options = { exclusive: true, queueMax: 3, inFlightMax: 2 }
    for (const ring of rings) {
      ring.handle('write', ({ key }) => (key === hot ? opened : undefined), options)
    }
    const accepted = Array.from({ length: 4 }, () => rings[0].forward('write', hot, NOTHING))
    await world.sleep(10)
    const reasons = [/earlier requests for the same key/, /3 requests are already waiting/]
    for (const [i, ring] of rings.entries()) {
      const rejected = ring.forward('write', hot, NOTHING, { timeoutMs: 200 })
      await t.rejects(rejected, { code: 'BUSY', message: reasons[i] })
      t.equal(await outcomeOf(ring.forward('write', other, NOTHING)), 'ok')
    }
    open()
    await Promise.all(accepted)
    const hedged = { exclusive: true, hedge: true, idempotent: true }
    t.throws(() => rings[0].handle('x', () => {}, hedged), { code: 'BAD_OPTION' })
  })
})

t.test('a run whose caller gives up just as it gets the lock does not start', async (t) => {
  await withRings(1, {}, async (_world, _clusters, [ring]) => {
    // Vary the timing of the abort, to cover every microtask just before and after the lock passes
    // to the next waiter.
    for (let ticks = 0; ticks < 15; ticks++) {
      const control = new AbortController()
      const { signal } = control
      const first = ring.run('ann', () => {}, EXCLUSIVE)
      const second = outcomeOf(
        ring.run('ann', () => t.notOk(signal.aborted), { ...EXCLUSIVE, signal }),
      )
      for (let i = 0; i < ticks; i++) await Promise.resolve()
      control.abort()
      await Promise.all([first, second])
    }
  })
})

t.test('requests that wait behind a stuck run follow the slot to its next owner', async (t) => {
  await withRings(2, { drainMs: 300 }, async (_world, clusters, rings) => {
    clusters.map(faultsOf)
    const [key] = keysOf(rings[0], 'node-1', 1)
    for (const [i, ring] of rings.entries()) {
      ring.route('who').handle(() => i, EXCLUSIVE)
    }
    void rings[1].run(key, () => gate().opened, EXCLUSIVE)
    const answers = rings.map((ring) => ring.route('who').forward(key, 0))
    clusters[1].setTraits({ weight: 0 })
    t.same(await Promise.all(answers), [0, 0])
    await t.rejects(
      rings[1].run(key, () => {}, EXCLUSIVE),
      { code: 'NOT_OWNER' },
    )
  })
})

t.test('a cache load that hangs blocks no other key', async (t) => {
  await withRings(2, {}, async (world, clusters, rings) => {
    clusters.map(faultsOf)
    const [stuck, other] = keysOf(rings[0], 'node-1', 2)
    const load = async (key: string): Promise<string> => {
      if (key === stuck) await gate().opened
      return key
    }
    const [cache] = rings.map((ring) => cacheOnRing(ring, { load }))
    const abandoned = Array.from({ length: 1_024 }, () => {
      return outcomeOf(rings[0].forward('cache-get', stuck, NOTHING, { timeoutMs: 100 }))
    })
    await Promise.all(abandoned)
    await world.sleep(10)
    t.equal(await cache.get(other), other)
  })
})

t.test('an exclusive request creates no abort controller unless it waits', async (t) => {
  await withRings(2, {}, async (_world, clusters, rings) => {
    for (const ring of rings) ring.handle('add', () => NOTHING, EXCLUSIVE)
    const keys = clusters.flatMap(({ self }) => keysOf(rings[0], self.id, 1))
    const forwardAll = () => Promise.all(keys.map((key) => rings[0].forward('add', key, NOTHING)))
    await forwardAll()
    const signals = t.intercept(LazyAbortSignal.prototype, 'signal', {
      get: Object.getOwnPropertyDescriptor(LazyAbortSignal.prototype, 'signal').get,
    })
    await forwardAll()
    t.equal(signals().length, 0, 'neither for a local nor for a remote caller')
  })
})
