import t from 'tap'
import type { GyreError } from '../../../../lib/base/error.js'
import { StaleTokenError } from '../../../../lib/databases/guards.js'
import type { ClusterRingOptions, SlotContext } from '../../../../lib/index.js'
import { OwnershipTermGenerator, termMs } from '../../../../lib/rings/ownership/model/term.js'
import { withRings } from '../with-rings.js'

// Tests how fencing tokens behave after a clock has been set to the wrong time.

const MINUTE_MS = 60_000
const VOTERS = ['node-0', 'node-1', 'node-2']

for (const options of [{ mode: 'available' }, { mode: 'majority', voters: VOTERS }] as const) {
  t.test(
    `${options.mode}: after reportStaleToken, a store that has seen higher tokens accepts writes`,
    async (t) => {
      await withRings(3, options satisfies ClusterRingOptions, async (world, _clusters, [ring]) => {
        const [slot, other] = ring.owned
        // The clocks were ten minutes ahead, and all members have restarted since.
        let highest = await ring.runSlot(slot, ({ term }) => term + (BigInt(10 * MINUTE_MS) << 20n))
        const write = ({ token }: { readonly token: string }): void => {
          if (BigInt(token) < highest) throw new StaleTokenError('row', token, `${highest}`)
          highest = BigInt(token)
        }
        const refusal = await ring.runSlot(slot, write).catch((error: unknown) => error)
        if (!(refusal instanceof StaleTokenError)) throw refusal
        ring.reportStaleToken(refusal.seen)
        t.ok(ring.owned.includes(slot), 'the member keeps the slot meanwhile')
        const isAbove = (): Promise<boolean> => ring.runSlot(slot, ({ term }) => term >= highest)
        await world.until(isAbove, 1_000)
        await ring.runSlot(slot, write)
        await ring.runSlot(other, write)
        await ring.settled()
        for (const wrong of ['x', '', `${2n ** 62n}`, 5 as never]) {
          t.throws(() => ring.reportStaleToken(wrong), { code: 'BAD_OPTION', message: /token/ })
        }
      })
    },
  )
}

t.test('terms stay above those of an earlier process that was up to a day ahead', async (t) => {
  const now = 1_800_000_000_000
  const later = now + 10 * MINUTE_MS
  t.equal(termMs(new OwnershipTermGenerator('a', () => now, 0, later).mint()), later + 1)
  t.equal(termMs(new OwnershipTermGenerator('a', () => now, 0).mint()), now)
  const wrong = new OwnershipTermGenerator('a', () => now, 0, 2 * now)
  t.equal(
    termMs(wrong.mint()),
    now + 22 * 60 * MINUTE_MS + 1,
    'a snapshot that is a year ahead is ignored',
  )
})

t.test('a leave that breaks the quorum of voters reports a fault', async (t) => {
  const options = { mode: 'majority', voters: VOTERS } as const
  await withRings(3, options, async (_world, clusters) => {
    const faults: string[] = []
    for (const one of clusters) one.on('fault', ({ message }) => void faults.push(message))
    const codes = new Set<string>()
    clusters[1].on('fault', (error) => void codes.add((error as GyreError).code))
    await clusters[0].leave()
    t.same(faults, [])
    await clusters[1].leave()
    t.match(faults, [
      /^ring "jobs" will lose its quorum when this member leaves \(1 of 3 voters ready\)/,
    ])
    t.same([...codes], ['VOTERS_LOST'])
  })
})

t.test(
  'state is kept after a lease expires, and reported as lost once another member takes over',
  async (t) => {
    const options = { mode: 'majority', voters: VOTERS } as const
    await withRings(3, options, async (world, clusters, rings) => {
      const faults: string[] = []
      clusters[0].on('fault', ({ message }) => void faults.push(message))
      const lost: number[] = []
      clusters[0].on('fault', ({ message, slots = [] }) => {
        if (/is lost: .*superseded/.test(message)) lost.push(...slots)
      })
      const acquired: (Uint8Array | undefined)[] = []
      const acquire = (_own: SlotContext, state: Uint8Array | undefined): void =>
        void acquired.push(state)
      rings[0].carry({ release: () => Buffer.from('state'), acquire })
      const { owned } = rings[0]
      await world.sleep(1)
      t.equal(
        acquired.splice(0).length,
        owned.length,
        'the member acquires the slots that it owned before',
      )
      const reasons = new Set<string>()
      rings[0].on('acquire', ({ reason }) => void reasons.add(reason))

      // The partition lasts long enough for the lease to expire, but not for others to take over.
      let heal = world.partition([[0], [1, 2]])
      await world.until(() => rings[0].owned.length === 0, 20_000)
      heal()
      await world.until(() => rings[0].owned.length === owned.length, 20_000)
      t.same([acquired, reasons], [[], new Set(['kept'])], 'the in-memory state is kept')
      t.same(
        faults.filter((fault) => fault.includes('state')),
        [],
      )

      heal = world.partition([[0], [1, 2]])
      await world.until(() => rings[1].owned.length + rings[2].owned.length === 64, 60_000)
      heal()
      await world.until(() => rings[0].owned.length > 0, 60_000)
      t.same(
        lost.toSorted((a, b) => a - b),
        owned,
      )
    })
  },
)
