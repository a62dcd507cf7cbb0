import type { SlotContext } from '../../../../lib/index.js'
import { counts, withRings } from '../with-rings.js'
import t from 'tap'

// Tests a ring's runs and workers on complete clusters that run in virtual time.

t.test('each slot has one worker at a time, which runs on its owner', async (t) => {
  await withRings(3, {}, async (world, clusters, rings) => {
    const running = new Map<number, number>()
    let most = 0
    const stops = rings.map((ring) => {
      return ring.each(async (own) => {
        running.set(own.slot, (running.get(own.slot) ?? 0) + 1)
        most = Math.max(most, ...running.values())
        while (!own.signal.aborted) await world.sleep(10)
        await world.sleep(30)
        running.set(own.slot, (running.get(own.slot) as number) - 1)
      })
    })
    await world.sleep(100)
    t.equal([...running.values()].filter((count) => count === 1).length, 64)
    await clusters[2].leave()
    await world.sleep(200)
    t.equal([...running.values()].filter((count) => count === 1).length, 64)
    t.equal(most, 1)
    for (const stop of stops) stop()
  })
})

t.test('a worker that throws is reported, and its slot does not move', async (t) => {
  await withRings(2, {}, async (world, [a], [ring]) => {
    const faults: string[] = []
    a.on('fault', (error) => void faults.push(error.message))
    const owned = ring.owned.length
    const [slot] = ring.owned
    const from = world.now
    const began: number[] = []
    ring.each((own) => {
      if (own.slot !== slot) return
      began.push(Math.round(world.now - from))
      throw new Error('no')
    })
    await world.sleep(2_000)
    const shares = began.slice(1).map((time, at) => (time - began[at]) / (100 * 2 ** at))
    t.equal(shares.filter((share) => Math.abs(share - 1) <= 0.26).length, 4, `${began}`)
    const message = `the worker for slot ${slot} of ring "jobs" threw and will be restarted: no`
    t.same(faults.splice(0), [message], 'the failure is reported once')
    ring.each(({ signal }) => {
      return new Promise((_, reject) => void signal.addEventListener('abort', reject))
    })
    ring.each((own) => (own.slot === slot ? Promise.reject('a text') : undefined))
    await world.sleep(10)
    t.match(faults.splice(0), [/restarted: a text$/])
    t.equal(ring.owned.length, owned)
    await a.leave()
    await world.sleep(60_000)
    t.equal(began.length, 5)
    t.same(faults, [], 'an error that a worker throws after its abort is ignored')
  })
})

t.test(
  'a slot that comes back starts its worker after drainMs, and reports the old one',
  async (t) => {
    await withRings(2, { drainMs: 100 }, async (world, [a], [ring]) => {
      let [running, most, loops] = [0, 0, 0]
      const reported: number[] = []
      a.on('fault', ({ slots = [] }) => void reported.push(...slots))
      ring.each(async ({ slot }) => {
        if (slot !== 5) return
        loops++
        most = Math.max(most, ++running)
        await world.sleep(10_000)
        running--
      })
      for (let i = 0; i < 3; i++) {
        a.setTraits({ weight: 0.001 })
        await world.sleep(1_500)
        a.setTraits({ weight: 1_000 })
        await world.sleep(1_500)
      }
      await world.sleep(20_000)
      t.equal(most, loops)
      t.ok(loops > 1, `${loops} workers have started`)
      t.same(new Set(reported), new Set([5]))
    })
  },
)

t.test(
  'a listener that fails during a handoff is reported and does not stop the handoff',
  async (t) => {
    await withRings(2, {}, async (_world, clusters, rings) => {
      const faults: string[] = []
      clusters[1].on('fault', (error) => void faults.push(error.message))
      rings[1].on('prepare', () => Promise.reject(new Error('not ready')))
      rings[1].on('prepare', () => {
        throw new Error('nor I')
      })
      await clusters[0].leave()
      const threw = 'a listener of "prepare" threw'
      t.same(faults.toSorted(), [`${threw}: nor I`, `${threw}: not ready`])
      t.equal(rings[1].owned.length, 64)
    })
  },
)

t.test('a fault listener that throws does no harm', async (t) => {
  await withRings(1, {}, async (world, [a], [ring]) => {
    let told = 0
    a.on('fault', async () => {
      told++
      throw new Error('in the listener')
    })
    ring.each(() => {
      throw new Error('no')
    })
    await world.sleep(10)
    t.equal(told, 64)
  })
})

t.test('a run has a deadline, and can be aborted', async (t) => {
  await withRings(2, {}, async (world, [a], [ring]) => {
    const faults: string[] = []
    a.on('fault', (error) => void faults.push(error.message))
    const [slot] = ring.owned
    let aborted = false
    const never = (own: SlotContext): Promise<void> => {
      own.signal.addEventListener('abort', () => void (aborted = true))
      return new Promise(() => {})
    }
    await t.rejects(ring.runSlot(slot, never, { timeoutMs: 100 }), { code: 'DEADLINE' })
    t.ok(aborted)
    t.match(faults, [/did not finish within 100 ms/])
    t.ok(ring.owned.includes(slot), 'the member keeps the slot')
    const control = new AbortController()
    const waiting = ring.runSlot(slot, never, { signal: control.signal })
    control.abort(new Error('enough'))
    await t.rejects(waiting, { code: 'ABORTED', cause: { message: 'enough' } })
    await t.rejects(ring.runSlot(slot, never, { signal: control.signal }), { code: 'ABORTED' })
    const quick = { signal: new AbortController().signal, timeoutMs: 50 }
    t.ok(await ring.runSlot(slot, ({ term, token }) => term > 0n && token === `${term}`, quick))
    await t.rejects(ring.runSlot(slot, never, { timeoutMs: 0 }), { code: 'BAD_OPTION' })
    await t.rejects(
      ring.runSlot(slot, () => Promise.reject(new Error('mine'))),
      { message: 'mine' },
    )
    await world.sleep(1)
  })
})

t.test('a run that never finishes is aborted after drainMs, and its slot moves', async (t) => {
  await withRings(2, { drainMs: 400 }, async (world, clusters, [ring, other]) => {
    const [slot] = ring.owned
    let signal: AbortSignal | undefined
    const run = ring.runSlot(slot, async (own) => {
      signal = own.signal
      await new Promise((resolve) => own.signal.addEventListener('abort', resolve))
      return own.check()
    })
    const left = clusters[0].leave()
    await world.sleep(250)
    t.equal(await ring.runSlot(slot, () => 'here'), 'here', 'other runs are served meanwhile')
    await left
    t.equal(await run, false)
    t.equal(signal?.aborted, true)
    t.ok(other.owned.includes(slot))
  })
})

t.test('a slot whose handoff is cancelled stays, and its worker restarts', async (t) => {
  await withRings(2, {}, async (world, clusters, rings) => {
    let starts = 0
    rings[0].each(async (own) => {
      starts++
      while (!own.signal.aborted) await world.sleep(5)
      await world.sleep(400)
    })
    const before = rings[0].owned.length
    clusters[0].setTraits({ weight: 0.1 })
    await world.sleep(400)
    clusters[0].setTraits({ weight: 1 })
    await world.sleep(2_000)
    await Promise.all(rings.map((ring) => ring.settled()))
    t.equal(rings[0].owned.length, before)
    t.ok(starts > before, `${starts} starts for ${before} slots`)
    t.same([...counts(rings)], [1])
  })
})

t.test('exclusive runs for one key run one after the other', async (t) => {
  await withRings(1, {}, async (world, _clusters, [ring]) => {
    let [running, most] = [0, 0]
    const work = async (): Promise<void> => {
      most = Math.max(most, ++running)
      await world.sleep(100)
      running--
    }
    await Promise.all([ring.run('k', work), ring.run('k', work)])
    t.equal(most, 2, 'runs that are not exclusive overlap')
    t.ok(await ring.run('k', ({ term, token }) => token === String(term)))
    most = 0
    const alone = { exclusive: true }
    const fails = ring.run('k', () => Promise.reject(new Error('mine')), alone)
    const late = ring.run('k', work, { ...alone, timeoutMs: 150 })
    const others = [ring.run(Buffer.from('k'), work, alone), ring.run('k', work, alone)]
    await t.rejects(fails, { message: 'mine' })
    const never = ring.run('k', work, { ...alone, timeoutMs: 50 })
    await t.rejects(never, { code: 'DEADLINE' }, 'the timeout includes the wait for the lock')
    await Promise.all([late, ...others])
    t.equal(most, 1)
    most = 0
    const slot = ring.slotOf('k')
    await Promise.all([ring.run(7, work, alone), ring.runSlot(slot, work, alone)])
    t.equal(most, 2, 'runs for different keys overlap')
  })
})

t.test('a handoff waits for a run even if its caller has given up', async (t) => {
  await withRings(2, { drainMs: 5_000 }, async (world, clusters, rings) => {
    const slot = rings[0].owned[0]
    let ended = false
    const work = async (): Promise<void> => {
      await world.sleep(1_000)
      ended = true
    }
    await t.rejects(rings[0].runSlot(slot, work, { timeoutMs: 20 }), { code: 'DEADLINE' })
    const began = world.now
    const leaving = clusters[0].leave()
    await world.until(() => rings[1].owned.includes(slot), 3_000)
    t.ok(ended && world.now - began > 900, 'the handoff has waited for the run')
    await leaving
  })
})

t.test('the timeout of a run includes the wait for a handoff', async (t) => {
  await withRings(2, { drainMs: 5_000 }, async (world, clusters, rings) => {
    const [ring] = rings
    const [slot] = ring.owned
    ring.finalize(() => world.sleep(100))
    const long = ring.runSlot(slot, () => world.sleep(1_000))
    const leaving = clusters[0].leave()
    const outcomes = new Set<string>()
    while (ring.owned.includes(slot)) {
      const began = world.now
      const served = ring.runSlot(slot, ({ token }) => token, { timeoutMs: 5 })
      outcomes.add(
        await served.then(
          () => 'served',
          ({ code }) => code,
        ),
      )
      t.ok(world.now - began < 7, `after ${world.now - began} ms`)
      const control = new AbortController()
      const stopped = ring.runSlot(slot, () => 'served', { signal: control.signal })
      control.abort()
      outcomes.add(await stopped.catch(({ code }) => code))
      await world.sleep(1)
    }
    t.ok(outcomes.has('served') && outcomes.has('DEADLINE') && outcomes.has('ABORTED'))
    await Promise.all([long, leaving])
  })
})

t.test('each slot moves as soon as its own work has finished', async (t) => {
  await withRings(2, { drainMs: 5_000 }, async (world, clusters, [ring, other]) => {
    const [busy, ...free] = ring.owned
    const long = ring.runSlot(busy, () => world.sleep(3_000))
    const leaving = clusters[0].leave()
    await world.until(() => free.every((slot) => other.owned.includes(slot)), 500)
    t.same(ring.owned, [busy])
    await long
    await world.until(() => other.owned.includes(busy), 100)
    await leaving
  })
})

t.test('slots with long runs do not delay the state transfer of other slots', async (t) => {
  await withRings(2, { drainMs: 5_000 }, async (world, clusters, [ring, other]) => {
    for (const one of [ring, other]) one.carry({ release: () => Buffer.of(1), acquire: () => {} })
    const [busy, free] = [ring.owned.slice(0, 9), ring.owned.slice(9)]
    const load = { over: false }
    // Each of these slots always has a run in flight.
    const long = [...busy, ...busy].map(async (slot, i) => {
      while (!load.over)
        await ring.runSlot(slot, () => world.sleep(900 + 20 * i)).catch(() => world.sleep(100))
    })
    await world.sleep(100)
    const leaving = clusters[0].leave()
    await world.until(() => free.every((slot) => other.owned.includes(slot)), 1_000)
    await world.sleep(2_500)
    load.over = true
    await leaving
    t.equal(other.owned.length, 64)
    await Promise.all(long)
  })
})

t.test(
  'a handler that is re-entered through another member finishes during a handoff',
  async (t) => {
    await withRings(3, { drainMs: 5_000 }, async (world, clusters, rings) => {
      const [key, other] = [0, 1].map((owner) => {
        return Array.from({ length: 99 }, (_, i) => i).find((one) =>
          rings[owner].owns(one),
        ) as number
      })
      for (const ring of rings) {
        ring.handle('inner', () => world.sleep(5))
        ring.handle('back', async () => void (await ring.forward('inner', key, Buffer.of())))
        ring.handle('outer', async () => {
          await world.sleep(20)
          await ring.forward('back', other, Buffer.of())
        })
      }
      let slowest = 0
      const load = Array.from({ length: 100 }, async (_, i) => {
        await world.sleep(10 * i)
        const began = world.now
        await rings[2].forward('outer', key, Buffer.of())
        slowest = Math.max(slowest, world.now - began)
      })
      await world.sleep(200)
      clusters[0].setTraits({ weight: 0 })
      await Promise.all(load)
      t.ok(slowest < 200, `${slowest} ms`)
      t.notOk(rings[0].owns(key))
    })
  },
)

t.test('handlers that forward to each other finish while their slots move', async (t) => {
  await withRings(2, { drainMs: 5_000 }, async (world, clusters, rings) => {
    for (const ring of rings) {
      ring.handle('leaf', () => world.sleep(5))
      ring.handle('tree', async ({ key }) => {
        await world.sleep(50)
        await ring.forward('leaf', `${key}'s leaf`, Buffer.of())
      })
    }
    let slowest = 0
    const load = Array.from({ length: 200 }, async (_, i) => {
      await world.sleep(5 * i)
      const began = world.now
      await rings[i % 2].forward('tree', i, Buffer.of())
      slowest = Math.max(slowest, world.now - began)
    })
    await world.sleep(300)
    clusters[0].setTraits({ weight: 0.1 })
    await Promise.all(load)
    t.ok(slowest < 200, `${slowest} ms`)
    await Promise.all(rings.map((ring) => ring.settled()))
    t.ok(rings[0].owned.length < 20)
  })
})

t.test(
  'a run that started before a cancelled handoff is notified of the next handoff',
  async (t) => {
    await withRings(2, { drainMs: 3_000 }, async (world, [a], [ring, other]) => {
      const [slot] = ring.owned
      const owns: SlotContext[] = []
      const begin = (): void => {
        void ring.runSlot(slot, (own) => {
          owns.push(own)
          return world.sleep(60_000)
        })
      }
      begin()
      await world.sleep(10)
      for (let move = 0; move < 2; move++) {
        a.setTraits({ weight: 0 })
        await world.sleep(1_500)
        a.setTraits({ weight: 1 })
        await world.sleep(4_000)
      }
      begin()
      t.same(
        owns.map((own) => [own.check(), own.signal.aborted, own.token]),
        [0, 1].map(() => [true, false, owns[1].token]),
      )
      a.setTraits({ weight: 0 })
      await world.until(() => other.owned.includes(slot), 20_000)
      t.same(
        owns.map((own) => [own.check(), own.signal.aborted]),
        [0, 1].map(() => [false, true]),
      )
    })
  },
)

t.test(
  'runs with a timeout get a complete slot context, and fail when the ring closes',
  async (t) => {
    await withRings(2, {}, async (_world, [a], [ring]) => {
      const [slot] = ring.owned
      const { signal } = new AbortController()
      const seen = await ring.runSlot(
        slot,
        (own) => [JSON.parse(JSON.stringify(own)), own.term, own.moving.aborted, own.check()],
        { signal },
      )
      const { token } = await ring.runSlot(slot, (own) => own)
      t.same(seen, [{ slot, token }, BigInt(token), false, true])
      const never = ring.runSlot(slot, () => new Promise(() => {}), { timeoutMs: 60_000 })
      const closing = t.rejects(never, { code: 'CLOSED' })
      await a.close()
      await closing
    })
  },
)
