import { EventEmitter } from 'node:events'
import t from 'tap'
import { allowWithdrawal, withdrawUpgrade } from '../../lib/base/upgrade-withdrawal.js'

t.test('an upgrade can be withdrawn once, and only while its handler allows it', async (t) => {
  const socket = new EventEmitter()
  let withdrawals = 0
  const forbid = allowWithdrawal(socket, () => withdrawals++)
  forbid()
  t.notOk(withdrawUpgrade(socket))
  allowWithdrawal(socket, () => withdrawals++)
  t.same([withdrawUpgrade(socket), withdrawUpgrade(socket), withdrawals], [true, false, 1])
})
