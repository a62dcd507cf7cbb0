import t from 'tap'
import { cacheOnRing } from '../../../../lib/cache/index.js'
import type { ClusterRing, SlotContext } from '../../../../lib/index.js'
import { simulate } from '../../../../sim/index.js'
import { withRings } from '../with-rings.js'

// Tests handoffs and workers when events occur in an unusual order.

const VOTERS = ['node-0', 'node-1', 'node-2']
const MAJORITY = { mode: 'majority', voters: VOTERS } as const

t.test('state is transferred even if a lease expires during the handoff', async (t) => {
  await withRings(3, { ...MAJORITY, slots: 8 }, async (world, clusters, rings) => {
    const lost: number[] = []
    const kept = new Map<number, string>()
    const carry = (ring: ClusterRing): void => {
      ring.carry({
        // The hook is still running when the next owner's lease expires.
        release: async ({ slot }) => {
          await world.sleep(4_000)
          return Buffer.from(`${slot}`)
        },
        acquire: ({ slot }, state) => {
          if (state === undefined) lost.push(slot)
          else kept.set(slot, String(state))
        },
      })
    }
    for (const ring of rings) carry(ring)
    await world.sleep(100)
    lost.length = 0
    const moving = rings[0].owned
    t.ok(moving.length > 0)
    await clusters[0].leave()
    await world.until(() => moving.every((slot) => kept.has(slot)), 20_000)
    t.same(lost, [])
  })
})

t.test('reporting a stale token does not lose any slot', async (t) => {
  await withRings(3, MAJORITY, async (world, _clusters, [ring]) => {
    const released: unknown[] = []
    ring.on('release', (share) => void released.push(share))
    const [slot] = ring.owned
    const token = await ring.runSlot(slot, (own) => own.token)
    // Report the token repeatedly, as a program would for each rejected write.
    for (let i = 0; i < 600; i++) {
      ring.reportStaleToken(`${BigInt(token) + 5n}`)
      await world.sleep(5)
    }
    const isHigher = (): Promise<boolean> => ring.runSlot(slot, (own) => own.token > token)
    await world.until(isHigher, 1_000)
    t.same(released, [])
  })
})

t.test('a leaving member does not wait for batchMs', async (t) => {
  const options = { batchMs: 5_000, drainMs: 500 }
  await withRings(3, options, async (world, clusters, rings) => {
    const faults: string[] = []
    clusters[0].on('fault', ({ code }) => void faults.push(code))
    const from = world.now
    await clusters[0].leave()
    t.ok(world.now - from < 3_000, `${world.now - from} ms`)
    t.same(faults, [])
    t.equal(rings[1].owned.length + rings[2].owned.length, 64)
  })
})

t.test('a cached value is reloaded if both sides of a partition had an owner', async (t) => {
  await withRings(4, {}, async (world, clusters, rings) => {
    const state = { version: 1 }
    const load = (): Promise<string> => Promise.resolve(`version ${state.version}`)
    const caches = rings.map((ring) => cacheOnRing(ring, { load, copyMs: 0, ttlMs: 3_600_000 }))
    const keys = Array.from({ length: 40 }, (_, i) => `${i}`)
    // Let some time pass first, because a member that has only just started yields its slots to
    // other members.
    await world.sleep(70_000)
    for (const key of keys) await caches[0].get(key)
    const heal = world.partition([[0, 1, 2], [3]])
    const all = keys.filter((key) => !rings[3].owns(key))
    await world.until(() => all.every((key) => rings[3].owns(key)), 60_000)
    state.version = 2
    for (const key of all) await caches[3].delete(key)
    let acquired = 0
    for (const ring of rings.slice(0, 3)) ring.on('acquire', () => void acquired++)
    heal()
    await world.until(() => clusters.every(({ members }) => members.length === 4), 60_000)
    await Promise.all(rings.map((ring) => ring.settled({ timeoutMs: 60_000 })))
    t.equal(acquired, 0, 'the owners in the majority do not acquire their slots again')
    for (const key of all) t.equal(await caches[3].get(key), 'version 2')
  })
})

t.test('a worker starts once per slot, after the state of the slot has arrived', async (t) => {
  await withRings(1, { slots: 4 }, async (world, _clusters, [ring]) => {
    const ready = new Set<number>()
    const begun: string[] = []
    const note =
      (name: string) =>
      ({ slot }: SlotContext): void =>
        void begun.push(`${name} ${slot} ${ready.has(slot)}`)
    ring.carry({
      release: () => {},
      acquire: async ({ slot }) => {
        await world.sleep(100)
        ready.add(slot)
      },
    })
    ring.each(note('each'))
    await world.sleep(1_000)
    t.same(begun.splice(0).toSorted(), ['each 0 true', 'each 1 true', 'each 2 true', 'each 3 true'])
  })
  const begun: number[] = []
  await simulate({ nodes: 1 }, async (world) => {
    const ring = (await world.join(0)).ring('jobs', { slots: 2 })
    ring.on('acquire', () => void ring.each(({ slot }) => void begun.push(slot)))
    await ring.settled()
    await world.sleep(100)
  })
  t.same(begun.toSorted(), [0, 1])
})

t.test('a worker that keeps failing does not leak abort listeners', async (t) => {
  await withRings(1, { slots: 1 }, async (world, [cluster], [ring]) => {
    cluster.on('fault', () => {})
    let listening = 0
    let failed = 0
    ring.each(({ signal }) => {
      if (failed++ === 0) {
        const [add, remove] = [signal.addEventListener, signal.removeEventListener]
        signal.addEventListener = (...args: Parameters<typeof add>) => {
          listening++
          add.apply(signal, args)
        }
        signal.removeEventListener = (...args: Parameters<typeof remove>) => {
          listening--
          remove.apply(signal, args)
        }
      }
      throw new Error('the database is down')
    })
    await world.sleep(60_000)
    t.ok(failed > 5)
    t.ok(listening <= 1, `${listening} listeners after ${failed} attempts`)
  })
})
