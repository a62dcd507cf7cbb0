// BUG: the route is declared idempotent, but its entity call has no id.
// Check: unique items
import { entities } from 'gyre/entities'
import { BUG, List, cluster, options, serve } from '../order-kit.js'

const lists = entities(cluster, 'lists', List, options)
const route = cluster.ring('shop', { slots: 16 }).route('order')
route.handle(({ body }) => lists.get('all', { callId: BUG ? undefined : body }).append(body), {
  idempotent: true,
})
serve({
  order: (order) => route.forward(order, order, { timeoutMs: 10_000 }),
  read: () => lists.get('all').read(),
})
