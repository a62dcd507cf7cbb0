import { setTimeout as sleep } from 'node:timers/promises'
import type { Test } from 'tap'
import type { LeaseStore } from '../../lib/index.js'

/**
 * Checks that a lease expires on time even if the store's clock is set back. `storeAt` returns a
 * client of the store, for which the store's clock stands still at the given Unix time in seconds.
 */
export async function checkClockSetBack(
  t: Test,
  storeAt: (seconds: number) => LeaseStore,
): Promise<void> {
  const start = 1_800_000_000
  const request = { ring: 'c/clock', giver: '', slots: [1, 2], ttlMs: 10_000 }
  const first = { ...request, holder: 'a/1', token: 5n }
  const next = { ...request, holder: 'b/1', token: 9n }
  t.same((await storeAt(start + 3_600).acquire(first)).slots, [1, 2])
  for (const store of [storeAt(start), storeAt(start + 9)]) {
    t.same(
      await store.acquire(next),
      { slots: [], seen: 5n },
      'a lease that has not expired is denied to others',
    )
    t.same(
      (await store.acquire({ ...first, slots: [2] })).slots,
      [2],
      'the holder renews its lease',
    )
  }
  t.same(await storeAt(start + 11).acquire(next), { slots: [1], seen: 5n })
}

/** Checks the behaviour that every lease store must have. */
export async function checkLeaseContract(t: Test, leases: LeaseStore): Promise<void> {
  const ask = (holder: string, token: bigint, giver = '', ttlMs = 60_000) => {
    return leases.acquire({ ring: 'c/r', holder, giver, slots: [7, 3], token, ttlMs })
  }
  const slots = async (asked: ReturnType<typeof ask>): Promise<number[]> => {
    return [...(await asked).slots].sort((a, b) => a - b)
  }
  t.same(await slots(ask('a/1', 5n)), [3, 7])
  t.same(await slots(ask('a/1', 5n)), [3, 7], 'the holder renews its leases')
  t.same(await ask('b/1', 9n), { slots: [], seen: 5n })
  t.same(await slots(ask('a/1', 6n)), [], 'the same holder is denied under another token')
  t.same(await slots(ask('b/1', 10n, 'a/1', 50)), [3, 7], 'a lease that was handed off is granted')
  await sleep(100)
  t.same(await ask('c/1', 9n), { slots: [], seen: 10n }, 'a lower token is always denied')
  t.same(
    await slots(ask('c/1', 2n ** 62n)),
    [3, 7],
    'an expired lease is granted to another member',
  )
  const one = { ring: 'c/r', holder: 'd/1', giver: '', slots: [3, 4], token: 1n, ttlMs: 9 }
  t.same(await leases.acquire(one), { slots: [4], seen: 2n ** 62n })
  const other = { ...one, ring: 'c/other', slots: [3] }
  t.same(await leases.acquire(other), { slots: [3], seen: 0n }, 'each ring has its own leases')
}

/** Checks that a store decides each slot of a batch by the token and the giver of its own term. */
export async function checkLeaseBatches(t: Test, leases: Required<LeaseStore>): Promise<void> {
  const ring = 'c/batches'
  const holder = 'self/1'
  const holders = [holder, 'NULL', 'a "b", {c}\\ é/2']
  const tokens = [9n, 10n, 2n ** 62n]
  const stored = holders.flatMap((owner) => {
    return [1, 60_000].map((ttlMs) => ({ holder: owner, token: 10n, ttlMs }))
  })
  const requested = ['', ...holders].flatMap((giver) => tokens.map((token) => ({ giver, token })))
  // Each term meets each stored lease, and one slot without a lease. The slots of the terms interleave.
  const slotOf = (lease: number, term: number): number => (lease + 1) * requested.length - term
  for (const [at, lease] of stored.entries()) {
    const slots = requested.map((_, term) => slotOf(at, term))
    await leases.acquire({ ring, giver: '', slots, ...lease })
  }
  await sleep(10)
  const terms = requested.map(({ giver, token }, term) => {
    return { giver, token, slots: [...stored, undefined].map((_, at) => slotOf(at, term)) }
  })
  const expected = terms.map(({ giver, token, slots }) => {
    return slots.filter((_, at) => {
      const lease = stored[at]
      if (lease === undefined || (lease.holder === holder && lease.token === token)) return true
      return lease.holder === giver
        ? token >= lease.token
        : lease.ttlMs === 1 && token > lease.token
    })
  })

  const grant = await leases.acquireBatch({ ring, holder, ttlMs: 60_000, terms })
  t.strictSame(new Set(grant.slots), new Set(expected.flat()))
  t.equal(await grant.seen, 10n)
  for (const [term, slots] of expected.entries()) {
    const { token } = terms[term]
    const renewed = await leases.acquire({ ring, holder, giver: '', token, slots, ttlMs: 60_000 })
    t.same(renewed.slots, slots, `the leases of term ${term} have its token`)
  }
}
