import t from 'tap'
import { CallLedger } from '../../../entities/call-ids/call-ledger.js'

function ledgerWith(...outcomes: string[]): CallLedger {
  const ledger = new CallLedger()
  for (const [index, outcome] of outcomes.entries()) {
    const request = { id: `id-${index}`, key: 'a', method: 'record', counter: 'a' } as const
    ledger.requests.push(request)
    ledger.received(request, outcome)
  }
  return ledger
}

t.test('a repetition must have the first outcome', async (t) => {
  const ledger = ledgerWith('1')
  t.doesNotThrow(() => ledger.received(ledger.requests[0], '1'))
  t.throws(() => ledger.received(ledger.requests[0], '2'), /had the outcome 1, and then 2/)
})

t.test('each request must increment its counter exactly once', async (t) => {
  t.doesNotThrow(() => ledgerWith('1', '2').audit('a', 2))
  t.throws(() => ledgerWith('1', '3').audit('a', 3), /has counted 3 for 2 requests/)
  t.throws(() => ledgerWith('1', '1').audit('a', 2), /with 1 receipts/)
})
