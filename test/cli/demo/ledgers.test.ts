import t from 'tap'
import { OwnershipLedger } from '../../../lib/cli/demo/ownership-ledger.js'
import { WriteLedger } from '../../../lib/cli/demo/write-ledger.js'

t.test('the ownership ledger measures a gap from reports that arrive out of order', async (t) => {
  const ledger = new OwnershipLedger(2)
  ledger.record({ t: 0, member: 'a', gained: [0, 1], lost: [] })
  ledger.record({ t: 130, member: 'b', gained: [0, 1], lost: [] })
  t.same([ledger.doublyOwned(), ledger.settled()], [2, false])
  ledger.record({ t: 100, member: 'a', gained: [], lost: 'all' })
  t.same([ledger.doublyOwned(), ledger.settled()], [0, true])
  t.same([...ledger.loads()], [['b', 2]])
  t.same(ledger.gapsSince(90), { unownedMs: 30, allOwnedMs: 40 })
})

t.test('the write ledger counts lost, duplicated and failed writes', async (t) => {
  const ledger = new WriteLedger()
  for (const isAcknowledged of [true, true, true, false]) ledger.record('a', 'key', isAcknowledged)
  const check = ledger.checkpoint()
  ledger.record('a', 'key', true)
  t.same(check({ key: { a: { applied: 2, duplicated: 1, latest: 3 } } }), {
    acknowledged: 3,
    lost: 1,
    duplicated: 1,
    failed: 1,
  })
})
