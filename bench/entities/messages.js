// The part of the entities benchmark that compares messages with calls.
import { formatNumber, median, table } from '../report.js'
import { withServers } from './servers.js'
import { withService } from './service.js'

const [COUNT, BYTES] = [1_000, 500]
/** The messages may take at most this many times as long as the calls. */
const MAX_RATIO = 5

/**
 * Sends the same work to one receiver on PostgreSQL, as concurrent calls and as the messages of one
 * turn. The sender and the receiver have different owners, and the first round only warms up.
 */
export function measureMessages({ messageRounds }) {
  return withServers(['postgres'], ([server]) => {
    if (server === undefined) throw new Error('PostgreSQL is not installed')
    return withService({ ...server, workload: 'mailbox' }, 3, async ({ members }) => {
      const times = { calls: [], messages: [] }
      for (let round = 0; round <= messageRounds; round++) {
        for (const [how, list] of Object.entries(times)) {
          const ms = await members[0].call('deliver', { how, count: COUNT, bytes: BYTES })
          if (round > 0) list.push(ms)
        }
      }
      const [callsMs, messagesMs] = [median(times.calls), median(times.messages)]
      if (messagesMs > MAX_RATIO * callsMs) {
        const [slow, fast] = [messagesMs, callsMs].map(Math.round)
        throw new Error(
          `the messages took ${slow} ms, over ${MAX_RATIO} times the ${fast} ms of the calls`,
        )
      }
      return { count: COUNT, bytes: BYTES, callsMs, messagesMs }
    })
  })
}

export function describeMessages({ count, bytes, callsMs, messagesMs }) {
  const work = `${formatNumber(count)} operations of ${bytes} bytes`
  return table(`Time for ${work} on one receiver, with the PostgreSQL store`, [
    ['Calls (ms)', 'Messages (ms)', 'Messages ÷ calls'],
    [formatNumber(callsMs), formatNumber(messagesMs), formatNumber(messagesMs / callsMs, 2)],
  ])
}
