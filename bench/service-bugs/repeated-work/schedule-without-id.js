// A scheduled run bills each period of 10 s. BUG: its call has no id, so a repeated run bills twice.
// Check: unique items
import { schedule } from 'gyre/cron'
import { entities } from 'gyre/entities'
import { BUG, List, cluster, options, serve, store } from '../order-kit.js'

const lists = entities(cluster, 'lists', List, options)
const bill = ({ dueAt }) =>
  lists.get('all', { callId: BUG ? undefined : String(dueAt) }).append(dueAt)
schedule(cluster, 'billing', '*/10 * * * * *', bill, { store, missed: 'latest' })
serve({ order() {}, read: () => lists.get('all').read() })
