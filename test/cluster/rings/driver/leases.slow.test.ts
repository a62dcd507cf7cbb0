import t from 'tap'
import type { GyreError } from '../../../../lib/base/error.js'
import { LeaseClient } from '../../../../lib/cluster/rings/driver/lease-client.js'
import type { ClusterRing, LeaseGrant, LeaseStore } from '../../../../lib/index.js'
import type { Grant } from '../../../../lib/rings/ownership/index.js'
import { systemRuntime, type Runtime } from '../../../../lib/runtime/index.js'
import { simulate } from '../../../../sim/index.js'

// Tests rings whose lease store fails.

/** Keeps a counter for each slot in memory, and transfers the counters with their slots. */
function sumsOf(ring: ClusterRing): Map<number, number> {
  const sums = new Map<number, number>()
  ring.carry({
    release: ({ slot }) => Buffer.from([sums.get(slot) ?? 0]),
    acquire: ({ slot }, state) => void sums.set(slot, state?.[0] ?? 0),
  })
  return sums
}

t.test('in-memory state survives an outage of the lease store', async (t) => {
  await simulate({ nodes: 4, seed: 3 }, async (world) => {
    const clusters = await world.joinAll()
    const faults: string[] = []
    let isAway = false
    const open = (index: number): ClusterRing => {
      clusters[index].on('fault', (error) => void faults.push((error as GyreError).code))
      const { leases } = world.node(index).store
      const acquire: LeaseStore['acquire'] = (request) => {
        return isAway ? Promise.reject(new Error('away')) : leases.acquire(request)
      }
      const options = { slots: 32, mode: 'lease', leases: { acquire }, drainMs: 1_000 } as const
      return clusters[index].ring('jobs', options)
    }
    const rings = [0, 1, 2].map(open)
    const sums = rings.map(sumsOf)
    await Promise.all(rings.map((ring) => ring.settled()))
    const loops = new Set<string>()
    rings[0].each(({ slot, signal }) => {
      loops.add(`${slot}`)
      return new Promise((resolve) => {
        signal.addEventListener('abort', () => resolve(loops.delete(`${slot}`)))
      })
    })
    const checks = rings[0].owned.map((slot) => rings[0].runSlot(slot, ({ check }) => check))
    const count = async (): Promise<number[]> => {
      const counted = rings.flatMap((ring, i) => {
        return ring.owned.map((slot) => {
          return ring.runSlot(slot, () => {
            sums[i].set(slot, (sums[i].get(slot) as number) + 1)
            return sums[i].get(slot) as number
          })
        })
      })
      return Promise.all(counted)
    }
    const each = (sum: number): number[] => Array.from({ length: 32 }, () => sum)
    t.same(await count(), each(1))
    t.equal(loops.size, rings[0].owned.length)

    isAway = true
    await world.sleep(4_000)
    t.same(
      [rings.flatMap((ring) => ring.owned), loops.size],
      [[], 0],
      'no member owns a slot or runs a worker',
    )
    for (const check of checks) t.notOk((await check)())
    const troubles = clusters[0].status().troubles.map(({ code }) => code)
    t.same(troubles, ['SLOTS_UNOWNED', 'STORE_DOWN'], 'the status reports the cause')
    // During the outage, one member joins and another starts to leave. Their slots move once the
    // store recovers.
    rings.push(open(3))
    sums.push(sumsOf(rings[3]))
    const left = clusters[1].leave()
    // The leaving member waits 5 s for its leases, and the backoff can delay a retry by up to 2 s.
    await world.sleep(3_000)
    isAway = false
    const backAt = world.now
    await world.until(() => loops.size > 0, 2_000)
    await left
    await world.until(() => rings.flatMap((ring) => ring.owned).length === 32, 5_000)
    t.ok(world.now - backAt < 5_000)
    await Promise.all([0, 2, 3].map((index) => rings[index].settled()))
    t.ok(rings[3].owned.length > 0)
    t.same(clusters[0].status().troubles, [])
    t.same(await count(), each(2), 'no slot loses its state')
    t.same(new Set(faults), new Set(['LEASES_DOWN']))

    // A member that leaves while the store is down loses its in-memory state and reports the loss.
    isAway = true
    await world.sleep(4_000)
    await clusters[2].leave()
    t.ok(faults.includes('STATE_LOST'))
  })
})

t.test(
  'a hanging store is reported once and retried with backoff, and its recovery is logged',
  async (t) => {
    await simulate({ nodes: 1 }, async (world) => {
      const told: string[] = []
      const state = { hangs: true }
      let [asked, under, most] = [0, 0, 0]
      const store = {
        async acquire({ slots }: { readonly slots: readonly number[] }): Promise<LeaseGrant> {
          asked++
          most = Math.max(most, ++under)
          do await world.sleep(50)
          while (state.hangs)
          under--
          return { slots, seen: 3n }
        },
      }
      const notifier = {
        fault: (error: unknown) =>
          void told.push(`${(error as GyreError).code} ${(error as Error).message}`),
        log: (_level: string, _fields: object, message: string) => void told.push(message),
      }
      const runtime: Runtime = {
        ...systemRuntime,
        now: () => world.now,
        after: (ms, callback) => world.node(0).after(ms, callback),
      }
      const options = { ring: 'gyre/jobs', ttlMs: 1_500, answerMs: 1_000 }
      const client = new LeaseClient({ store, runtime, notifier, ...options })
      const grants: Grant[] = []
      const ask = (round: number): void => {
        const wants = [{ term: 5n, slots: [round] }]
        client.ask({ kind: 'ask', round, wants, asker: 'a/1', giver: '', voters: 0 }, (grant) => {
          grants.push(grant)
        })
      }
      for (let round = 0; round < 100; round++) {
        ask(round)
        await world.sleep(200)
      }
      t.match(told, [
        /^LEASES_DOWN cannot acquire or renew leases for ring "gyre\/jobs" because the lease store is unavailable: no response within 1000 ms$/,
      ])
      t.ok(asked < 15, `${asked} requests in 20 s`)
      state.hangs = false
      await world.sleep(6_000)
      grants.length = 0
      // With many slots, several requests are in flight concurrently.
      most = 0
      for (const first of [200, 300, 400, 500]) {
        for (let i = 0; i < 12; i++) ask(first + i)
        await world.sleep(10)
      }
      await world.sleep(300)
      t.same(
        grants.map(({ round, seen }) => [round, seen]),
        [200, 500].flatMap((first) => Array.from({ length: 12 }, (_, i) => [first + i, 3n])),
        'only the latest of the waiting rounds is sent',
      )
      t.equal(most, 8)
      t.equal(told.length, 2)
      t.match(told[1], /is available again/)
    })
  },
)

for (const mode of ['majority', 'lease'] as const) {
  t.test(`in ${mode} mode, a failover takes at most 100 ms longer than takeAfterMs`, async (t) => {
    const excessMs: number[] = []
    // The kills are spread over one renewal interval.
    for (let offsetMs = 0; offsetMs < 400; offsetMs += 50) {
      await simulate({ nodes: 3, seed: 1 }, async (world) => {
        const rings = (await world.joinAll()).map((cluster, index) => {
          const voters = ['node-0', 'node-1', 'node-2']
          const grantors =
            mode === 'lease' ? { leases: world.node(index).store.leases } : { voters }
          return cluster.ring('jobs', { slots: 8, mode, ...grantors })
        })
        for (const ring of rings) ring.handle('ping', () => Buffer.of())
        await world.sleep(6_000 + offsetMs)
        const key = [...'abcdefghijklmnopqrstuvwxyz'].find((one) => rings[2].owns(one))!
        const killedAt = world.now
        world.kill(2)
        await rings[0].forward('ping', key, Buffer.of(), { idempotent: true })
        excessMs.push(world.now - killedAt - 3_000)
      })
    }
    t.ok(Math.max(...excessMs) <= 100, `the excess in virtual milliseconds is ${excessMs}`)
    t.ok(Math.min(...excessMs) >= -450, 'the lease is not shortened')
  })
}
