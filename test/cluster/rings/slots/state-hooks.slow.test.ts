import t from 'tap'
import type { Cluster, ClusterRing } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import { withRings } from '../with-rings.js'

/**
 * Counts the calls for each key, and keeps each count in memory on the key's owner. `slowly` sets
 * how long the state transfer hooks take.
 */
function counting(
  ring: ClusterRing,
  slowly: () => Promise<void> | void = () => {},
): Map<number, Record<string, number>> {
  const counts = new Map<number, Record<string, number>>()
  ring.carry({
    release: async ({ slot }) => {
      const packed = Buffer.from(JSON.stringify(counts.get(slot)))
      counts.delete(slot)
      await slowly()
      return packed
    },
    acquire: async ({ slot }, state) => {
      await slowly()
      counts.set(slot, state === undefined ? {} : JSON.parse(String(state)))
    },
  })
  ring.handle('count', ({ key, own }) => {
    const bySlot = counts.get(own!.slot) as Record<string, number>
    bySlot[`${key}`] = (bySlot[`${key}`] ?? 0) + 1
    return Buffer.from(`${bySlot[`${key}`]}`)
  })
  return counts
}

function faultsOf(clusters: readonly Cluster[]): string[] {
  const faults: string[] = []
  for (const one of clusters) one.on('fault', ({ message }) => void faults.push(message))
  return faults
}

t.test('in-memory state moves with its slot, and no update is lost', async (t) => {
  await withRings(3, {}, async (world, clusters, rings) => {
    const faults = faultsOf(clusters)
    for (const ring of rings) counting(ring)
    const highest = new Map<number, number>()
    const load = Array.from({ length: 1_500 }, async (_, i) => {
      await world.sleep(2 * i)
      const count = Number(String(await rings[2].forward('count', i % 30, Buffer.of())))
      highest.set(i % 30, Math.max(count, highest.get(i % 30) ?? 0))
    })
    await world.sleep(500)
    clusters[1].setTraits({ weight: 0.2 })
    await world.sleep(800)
    await clusters[0].leave()
    clusters[1].setTraits({ weight: 3 })
    await Promise.all(load)
    t.same(
      [...highest.values()],
      Array.from({ length: 30 }, () => 50),
    )
    t.same(faults, [])
  })
})

t.test('if the next owner leaves, its slots and their state move on immediately', async (t) => {
  await withRings(4, {}, async (world, clusters, rings) => {
    const faults = faultsOf(clusters)
    for (const ring of rings) counting(ring, () => world.sleep(600))
    await world.sleep(700)
    const wrong: string[] = []
    const ask = async (key: number): Promise<void> => {
      for (let wanted = 1; wanted <= 100; wanted++) {
        const from = Date.now()
        const count = String(await rings[wanted % 2].forward('count', key, Buffer.of()))
        if (count !== `${wanted}`) wrong.push(`${key}: ${count}, not ${wanted}`)
        if (Date.now() - from > 3_000) wrong.push(`${key}: took ${Date.now() - from} ms`)
        await world.sleep(20)
      }
    }
    const asked = Promise.all(Array.from({ length: 30 }, (_, key) => ask(key)))
    clusters[2].setTraits({ weight: 0 })
    await world.until(() => rings[2].owned.length === 0, 5_000)
    let packed = 0
    for (const ring of rings) ring.on('release', () => void packed++)
    clusters[2].setTraits({ weight: 5 })
    await world.until(() => packed > 0, 5_000)
    clusters[3].setTraits({ weight: 20 })
    await clusters[2].leave()
    await asked
    t.same(wrong, [])
    t.same(faults, [])
  })
})

t.test('a state of many chunks arrives complete before the first run', async (t) => {
  await withRings(2, {}, async (world, clusters, rings) => {
    const large = Buffer.alloc(3_000_000, 'abcdefg')
    const got = new Map<number, Uint8Array | undefined>()
    const [busy] = rings[0].owned
    rings.forEach((ring, i) => {
      ring.carry({
        release: ({ slot }) => (slot === busy ? large : undefined),
        acquire: async ({ slot }, state) => {
          await world.sleep(200)
          if (i === 1) got.set(slot, state)
        },
      })
      ring.each(({ slot }) => {
        if (i === 1 && slot === busy)
          t.ok(got.has(slot), 'the worker starts after the state has arrived')
      })
    })
    const left = clusters[0].leave()
    await world.until(() => rings[1].owned.includes(busy), 3_000)
    await rings[1].runSlot(busy, () => t.ok(large.equals(got.get(busy) ?? Buffer.of())))
    await left
    t.equal(got.get(rings[1].owned.find((slot) => slot !== busy) as number), undefined)
  })
})

t.test('the state of an owner that dies is lost', async (t) => {
  await withRings(2, {}, async (world, clusters, rings) => {
    const counts = rings.map((ring) => counting(ring))
    const slot = rings[0].owned[0]
    counts[0].set(slot, { k: 5 })
    world.crash(0)
    await world.until(() => rings[1].owned.includes(slot), 40_000)
    await rings[1].runSlot(slot, () => t.same(counts[1].get(slot), {}))
    t.equal(clusters[1].members.length, 1)
  })
})

t.test('a cancelled handoff restores the state', async (t) => {
  await withRings(2, {}, async (world, clusters, rings) => {
    const counts = rings.map((ring) => counting(ring, () => world.sleep(50)))
    await world.sleep(100)
    const mine = rings[0].owned
    for (const slot of mine) counts[0].set(slot, { slot })
    clusters[0].setTraits({ weight: 0.1 })
    await world.until(() => counts[0].size < mine.length, 3_000)
    const gone = mine.filter((slot) => !counts[0].has(slot))
    world.crash(1)
    await world.until(() => rings[0].owned.length === 64, 40_000)
    for (const slot of gone) await rings[0].runSlot(slot, () => {})
    const back = gone.filter((slot) => counts[0].get(slot)?.slot === slot)
    t.ok(back.length > 0, `${back.length} of ${gone.length}`)
    for (const slot of mine) t.ok(counts[0].has(slot))
  })
})

t.test('a run that never finishes delays the handoff but does not lose the state', async (t) => {
  await withRings(2, { drainMs: 300 }, async (world, clusters, rings) => {
    const faults = faultsOf(clusters)
    const counts = rings.map((ring) => counting(ring))
    const [slot] = rings[0].owned
    const ended = new Set<string>()
    void rings[0].runSlot(slot, async ({ signal }) => {
      counts[0].set(slot, { k: 5 })
      signal.addEventListener('abort', () => {
        ended.add(`with ${JSON.stringify(counts[0].get(slot))}`)
      })
      await world.sleep(500)
      // This run is nested in another run of this member, but starts after the state has been sent.
      await rings[0]
        .runSlot(slot, () => void ended.add('late'))
        .catch(({ code }) => ended.add(code))
      await new Promise(() => {})
    })
    await clusters[0].leave()
    t.same(ended, new Set(['with {"k":5}', 'NOT_OWNER']))
    await rings[1].runSlot(slot, () => t.same(counts[1].get(slot), { k: 5 }))
    t.match(faults, [
      `a run for slot ${slot} of ring "jobs" did not finish in time for the handoff; stop the run when own.moving is aborted, or raise drainMs`,
    ])
    t.equal(faults.length, 1)
  })
})

t.test('runs started by an acquire listener wait for the state of their slot', async (t) => {
  await withRings(2, {}, async (world, clusters, rings) => {
    const counts = rings.map((ring) => counting(ring, () => world.sleep(20)))
    await world.sleep(100)
    for (const slot of rings[0].owned) counts[0].set(slot, { slot })
    const found: (number | undefined)[] = []
    rings[1].on('acquire', ({ slots }) => {
      for (const slot of slots) {
        void rings[1].runSlot(slot, () => void found.push(counts[1].get(slot)?.slot))
      }
    })
    const expected = rings[0].owned
    await clusters[0].leave()
    await world.sleep(100)
    t.same(found.sort(), [...expected].sort())
  })
})

t.test('the state transfer hooks for one slot never overlap', async (t) => {
  // With leases, a paused owner loses its slots even in a short pause.
  const voters = ['node-0', 'node-1', 'node-2']
  await withRings(
    3,
    { drainMs: 15_000, hangMs: 3_000, mode: 'majority', voters },
    async (world, clusters, rings) => {
      const [{ owned }] = rings
      const calls: string[] = []
      const carry = (name: string, ms: number) => async (own: { readonly slot: number }) => {
        if (own.slot !== owned[0]) return
        calls.push(`${name} begins`)
        await world.sleep(ms)
        calls.push(`${name} ends`)
      }
      const release = carry('release', 400)
      for (const ring of rings.slice(1)) ring.carry({ release: () => {}, acquire: () => {} })
      rings[0].carry({
        release: (own) => release(own).then(() => {}),
        acquire: carry('acquire', 12_000),
      })
      await world.sleep(1_000)
      // Other members take over the slots, and the slots move back while their `acquire` calls are
      // still running.
      world.stall(0, 7_000)
      await world.until(() => rings[1].owned.length + rings[2].owned.length === 64, 8_000)
      await world.until(() => rings[0].owned.includes(owned[0]), 8_000)
      t.same(calls, ['acquire begins'])
      await world.sleep(20_000)
      clusters[0].setTraits({ weight: 0 })
      await world.until(() => calls.length === 5, 8_000)
      // The handoff is cancelled, so the state is restored.
      clusters[0].setTraits({ weight: 1 })
      await world.sleep(20_000)
      const names = ['acquire', 'acquire', 'release', 'acquire']
      t.same(
        calls,
        names.flatMap((name) => [`${name} begins`, `${name} ends`]),
      )
    },
  )
})

t.test(
  'a slot keeps its state when gossip about the new owner overtakes the handoff',
  async (t) => {
    for (let seed = 1; seed <= 12; seed++) {
      // With high and variable latency, gossip from a third member can overtake the handoff message.
      const network = { latency: { kind: 'lognormal', medianMs: 20, sigma: 0.8 } } as const
      await simulate({ nodes: 3, seed, network }, async (world) => {
        const clusters = await world.joinAll()
        const faults = faultsOf(clusters)
        const rings = clusters.map((one) => one.ring('jobs', { slots: 64 }))
        const states = rings.map((ring) => {
          const own = new Map<number, string | undefined>()
          ring.carry({
            release: ({ slot }) => Buffer.from(own.get(slot) ?? ''),
            acquire: ({ slot }, state) =>
              void own.set(slot, state && Buffer.from(state).toString()),
          })
          return own
        })
        await Promise.all(rings.map((ring) => ring.settled()))
        rings.forEach((ring, i) => ring.owned.forEach((slot) => states[i].set(slot, `of ${slot}`)))
        clusters[1].setTraits({ weight: 3 })
        await world.sleep(2_000)
        await clusters[0].leave()
        await rings[2].settled()
        const kept = rings.flatMap((ring, i) =>
          ring.owned.map((slot) => states[i].get(slot) === `of ${slot}`),
        )
        t.same([kept.length, new Set(kept)], [64, new Set([true])], `seed ${seed}`)
        t.same(faults, [])
      })
    }
  },
)

t.test('nested runs also wait while the state of their slot is being transferred', async (t) => {
  await withRings(2, {}, async (world, clusters, rings) => {
    const [giver] = rings
    for (const ring of rings) counting(ring, () => world.sleep(50))
    await world.sleep(100)
    const highest = new Map<number, number>()
    const countWithin = async (i: number): Promise<void> => {
      await world.sleep(2 * i)
      const key = i % 30
      const run = { hasBegun: false }
      const work = async (): Promise<void> => {
        run.hasBegun = true
        const count = Number(String(await giver.forward('count', key, Buffer.of())))
        highest.set(key, Math.max(count, highest.get(key) ?? 0))
      }
      while (!run.hasBegun) {
        const slot = giver.owned[i % giver.owned.length]
        // The slot may move before the run can start.
        await giver.runSlot(slot, work).catch((error: unknown) => {
          if (run.hasBegun) throw error
        })
      }
    }
    const load = Promise.all(Array.from({ length: 900 }, (_, i) => countWithin(i)))
    await world.sleep(500)
    clusters[0].setTraits({ weight: 0.2 })
    await load
    t.same(new Set(highest.values()), new Set([30]))
  })
})
