// An entity charges its order, and then commits that fact. BUG: each attempt has a new idempotency key.
// Check: unique effects
import { randomUUID } from 'node:crypto'
import { Entity, entities } from 'gyre/entities'
import { BUG, cluster, options, performEffect, serve } from '../order-kit.js'

class Order extends Entity {
  state = { isPaid: false }

  async pay() {
    if (!this.state.isPaid) await performEffect(this.key, BUG ? randomUUID() : this.key)
    this.state.isPaid = true
  }
}

const orders = entities(cluster, 'orders', Order, options)
serve({ order: (order) => orders.get(order).pay() })
