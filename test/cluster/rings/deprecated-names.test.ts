import t from 'tap'
import type { Carrier, Own, SlotContext, StateTransferHooks } from '../../../lib/index.js'
import { withRings } from './with-rings.js'

t.test(
  'handler() registers a route with its options, and returns a function that unregisters it',
  async (t) => {
    await withRings(1, {}, async (_world, _clusters, [ring]) => {
      const remove = ring.handler('echo', ({ body }) => body)
      t.equal(String(Buffer.from(await ring.forward('echo', 'k', Buffer.from('hello')))), 'hello')
      remove()
      await t.rejects(ring.forward('echo', 'k', Buffer.of()), { code: 'NO_HANDLER' })
      t.throws(() => ring.handler('other', () => {}, { hedge: true }), { code: 'BAD_OPTION' })
    })
  },
)

t.test('owners() returns the preference list', async (t) => {
  await withRings(3, { replicas: 2 }, async (_world, _clusters, [ring]) => {
    t.equal(ring.owners('k').length, 2)
    t.equal(ring.owners('k', 3).length, 3)
    t.same(ring.owners('k', 3), ring.preferenceList('k', 3))
  })
})

t.test('observe() raises the term of one slot above a stale token', async (t) => {
  await withRings(1, {}, async (world, _clusters, [ring]) => {
    const termOf = (slot: number): Promise<bigint> => ring.runSlot(slot, ({ term }) => term)
    const [seen, other] = [(await termOf(0)) + (60_000n << 20n), await termOf(1)]
    ring.observe(`${seen}`, 0)
    await world.until(async () => (await termOf(0)) > seen, 1_000)
    t.equal(await termOf(1), other)
  })
})

t.test('close() hands off all slots, and isClosed becomes true', async (t) => {
  await withRings(2, {}, async (_world, _clusters, [ring, other]) => {
    t.equal(ring.isClosed, false)
    await ring.close()
    t.same([ring.isClosed, ring.closed, other.owned.length], [true, true, 64])
  })
})

t.test('handler() and close() call handle() and leave(), which the simulator wraps', async (t) => {
  await withRings(1, {}, async (_world, _clusters, [ring]) => {
    const [handled, left] = [t.capture(ring, 'handle'), t.capture(ring, 'leave')]
    ring.handler('echo', () => {})
    await ring.close()
    t.same([handled().length, left().length], [1, 1])
  })
})

t.test('the types Own and Carrier are accepted in place of the current types', async (t) => {
  await withRings(1, {}, async (_world, _clusters, [ring]) => {
    const carrier: Carrier = { release: (_own: Own) => {}, acquire: () => {} }
    ring.carry(carrier satisfies StateTransferHooks)
    t.equal(await ring.runSlot(3, (own: Own) => (own satisfies SlotContext).slot), 3)
  })
})
