// An order moves money between two accounts. BUG: it makes two calls, so a crash between them loses money.
// Check: total balance
import { Entity, entities } from 'gyre/entities'
import { BUG, cluster, options, serve } from '../order-kit.js'

class Account extends Entity {
  state = { balance: 100 }

  change(amount) {
    return (this.state.balance += amount)
  }

  transfer(to) {
    this.state.balance--
    this.send(accounts, to).change(1)
  }
}

const accounts = entities(cluster, 'accounts', Account, options)
async function order(id) {
  const [from, to] = [String(id % 4), String((Number(id) + 1) % 4)]
  if (!BUG) return accounts.get(from).transfer(to)
  await accounts.get(from).change(-1)
  await accounts.get(to).change(1)
}
serve({ order, read: (key) => accounts.get(key).change(0) })
