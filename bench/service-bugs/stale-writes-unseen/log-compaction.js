// Requests append to a log. Every 3 s, a leader merges the log into a snapshot, and removes the merged entries.
// BUG: the transaction has no fencing token, so an old snapshot can replace a newer one.
import { BUG, HOSTS, db, join, log, serve, sleep, stamp, tokenOf } from '../service-kit.js'

const ring = (await join()).ring('compaction', { slots: 1, mode: 'majority', voters: HOSTS })
const load = () => db('transaction', ['get', 'snapshot'], ['get', 'log'])
async function compact(token) {
  const snapshot = await db('get', 'snapshot', token)
  const entries = await db('get', 'log')
  if (entries.length === 0) return
  const removals = entries.map((entry) => ['remove', 'log', entry])
  const merged = [...new Set([...snapshot, ...entries])]
  await db('transaction', ['set', 'snapshot', merged, token], ...removals)
}
ring.each(async ({ slot, signal, token }) => {
  for (; !signal.aborted; await sleep(3_000)) {
    await compact(BUG ? null : stamp(token)).catch((error) =>
      error.seen ? ring.reportStaleToken(tokenOf(error.seen), slot) : log(error),
    )
  }
})
async function read(key) {
  const entries = [...new Set((await load()).flat())].map((entry) => entry.split(' '))
  return entries.filter(([name]) => name === key).map(([, id]) => Number(id))
}
serve({ add: (key, id) => db('pushOnce', 'log', `${key} ${id}`), read })
