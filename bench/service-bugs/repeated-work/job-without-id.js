// A job appends an order to a list. BUG: its call has no id, so a repeated job appends the order again.
// Check: unique items
import { entities, queue } from 'gyre/entities'
import { BUG, List, cluster, options, serve } from '../order-kit.js'

const lists = entities(cluster, 'lists', List, options)
const record = (order, { id }) => lists.get('all', { callId: BUG ? undefined : id }).append(order)
const jobs = queue(cluster, 'jobs', record, options)
serve({
  order: (order) => jobs.get(`tenant-${order % 3}`).add(order),
  read: () => lists.get('all').read(),
})
