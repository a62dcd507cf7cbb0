import t from 'tap'
import type { OwnedSlot } from '../../../../lib/cluster/rings/slots/owned-slot.js'
import { OwnedSlotTable } from '../../../../lib/cluster/rings/slots/owned-slot-table.js'
import type { RingInstance } from '../../../../lib/cluster/rings/slots/ring-instance.js'
import type { ClusterRing, Share } from '../../../../lib/index.js'
import { withRings } from '../with-rings.js'

function countRecords(ring: ClusterRing): number {
  return (ring as unknown as { ringInstance: RingInstance }).ringInstance.ownedSlots['owned'][
    'records'
  ].size
}

t.test('a slot gets a record only when it is used, also after a takeover', async (t) => {
  await withRings(2, {}, async (world, _clusters, [ring]) => {
    const shares: Share[] = []
    ring.on('acquire', (share) => void shares.push(share))
    world.kill(1)
    await world.until(() => ring.owned.length === ring.slots, 20_000)
    t.equal(countRecords(ring), 0)
    await ring.run('ann', () => {})
    t.equal(countRecords(ring), 1)
    const [share] = shares
    t.same([share.check(), share.signal.aborted], [true, false])
    t.equal(share.token, await ring.runSlot(share.slots[0], ({ token }) => token))
  })
})

t.test('an acquisition keeps describing its own periods of ownership', async (t) => {
  const table = new OwnedSlotTable(5, {} as never)
  const describe = (owns: OwnedSlot[]) => owns.map(({ slot, term }) => `${slot}@${term}`).sort()
  const release = (slot: number): void => table.delete(table.get(slot) as OwnedSlot)
  const first = table.add([0, 1, 2, 3], 5n)
  table.get(0)?.raise(6n)
  const stale = table.get(0) as OwnedSlot
  for (const slot of [0, 1]) release(slot)
  table.delete(stale)
  const second = table.add([0, 1], 7n)
  const kept = table.add([2], 8n)
  t.same(describe(first()), ['0@6', '2@8', '3@5'], 'one record represents the released slots')
  t.same(describe(second()), ['0@7', '1@7'])
  t.equal(kept()[0].runs, first().find(({ slot }) => slot === 2)?.runs)
  t.same([table.size, table.keys(), table.get(4)], [4, [0, 1, 2, 3], undefined])
})

t.test('the cache of owners keeps its entries when it grows', async (t) => {
  await withRings(1, { slots: 2_048 }, async (_world, _clusters, [ring]) => {
    const slots = [3, 19, 35]
    const owners = slots.map((slot) => ring.ownerOfSlot(slot))
    t.ok(slots.every((slot, at) => ring.ownerOfSlot(slot) === owners[at]))
    t.equal(ring.ownerOfSlot(1_027)?.slot, 1_027)
    t.equal(ring.ownerOfSlot(19), owners[1])
  })
})
