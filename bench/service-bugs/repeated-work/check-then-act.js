// A job skips an order that is marked as done. BUG: a crash between the effect and the mark repeats the effect.
// Check: unique items
import { entities, queue } from 'gyre/entities'
import { BUG, List, cluster, options, serve } from '../order-kit.js'

const lists = entities(cluster, 'lists', List, options)
async function record(order, { id }) {
  if (await lists.get('done').has(id)) return
  await lists.get('all', { callId: BUG ? undefined : id }).append(order)
  await lists.get('done').append(id)
}
const jobs = queue(cluster, 'jobs', record, options)
serve({
  order: (order) => jobs.get(`tenant-${order % 3}`).add(order),
  read: () => lists.get('all').read(),
})
