// A leader reads the waiting orders and the next invoice number from an entity, and then issues the invoices.
// BUG: the entity trusts the number, so a leader that has paused after its read issues a number again.
// Check: unique items
import { setTimeout as sleep } from 'node:timers/promises'
import { Entity, entities } from 'gyre/entities'
import { BUG, cluster, options, serve } from '../order-kit.js'

class Ledger extends Entity {
  state = { waiting: [], numbers: [] }

  submit(order) {
    this.state.waiting.push(order)
  }

  inspect() {
    return { orders: this.state.waiting, last: this.state.numbers.at(-1) ?? 0 }
  }

  issue(order, number) {
    const { waiting, numbers } = this.state
    if (!BUG && number !== numbers.length + 1) return
    this.state = { waiting: waiting.filter((one) => one !== order), numbers: [...numbers, number] }
  }

  read() {
    return this.state.numbers
  }
}

const ledgers = entities(cluster, 'ledgers', Ledger, options)
async function issueInvoices() {
  const { orders, last } = await ledgers.get('shop').inspect()
  for (const [at, order] of orders.entries()) await ledgers.get('shop').issue(order, last + at + 1)
}
const voters = ['node-0', 'node-1', 'node-2']
cluster.ring('leader', { slots: 1, mode: 'majority', voters }).each(async ({ signal }) => {
  for (; !signal.aborted; await sleep(2_000)) await issueInvoices().catch(() => {})
})
serve({
  order: (order) => ledgers.get('shop').submit(order),
  read: () => ledgers.get('shop').read(),
})
