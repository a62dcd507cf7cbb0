import t from 'tap'
import { OrderLedger } from '../../../entities/orders/order-ledger.js'

const VIOLATION = /money is not conserved/

t.test(
  'the wallets must have paid what the shop has booked, unless the turn was lost',
  async (t) => {
    const ledger = new OrderLedger()
    t.doesNotThrow(() => ledger.audit([{ a: 10, b: 0 }, { a: 10 }], { a: 20 }))
    t.throws(() => ledger.audit([{ a: 10 }], {}), VIOLATION)
    t.throws(() => ledger.audit([{}], { a: 10 }), VIOLATION)
    ledger.lost.add('a')
    t.doesNotThrow(() => ledger.audit([{ a: 10 }], {}))
  },
)

t.test('the result of a client must agree with the books', async (t) => {
  const ledger = new OrderLedger()
  ledger.results.set('a', 'bought')
  t.throws(() => ledger.audit([], {}), VIOLATION)
  ledger.results.set('a', 'sold out')
  t.throws(() => ledger.audit([{ a: 10 }], { a: 10 }), VIOLATION)
})

t.test('a message is pending until a shop has handled or lost it', async (t) => {
  const ledger = new OrderLedger()
  for (const id of ['a', 'b', 'c']) ledger.sent.add(id)
  ledger.lost.add('b')
  t.same([ledger.findUnhandled({ a: 0 }), ledger.findUnhandled({ a: 0, c: 10 })], ['c', undefined])
})
