// A member process for the soak test. It continuously sends requests, broadcasts and state updates,
// and reports failures and its resource use to the parent process.
import { readdirSync } from 'node:fs'
import { joinCluster } from 'gyre'

const [id, profile, reportMs, ...seeds] = process.argv.slice(2)
const cluster = await joinCluster({ id, profile, seeds, thread: true })
const ring = cluster.ring('soak', { slots: 64, replicas: 2 })
let requests = 0

ring.handle('add', ({ key, body }) => Buffer.concat([Buffer.from(String(key)), body]))
cluster.handle('news', () => {})
cluster.on('member', ({ id: dead, state }) => {
  if (state === 'faulty') process.send({ dead })
})
cluster.on('fault', ({ code }) => process.send({ fault: code }))

const workTimer = setInterval(async () => {
  requests++
  await ring
    .forward('add', `key ${requests % 1_000}`, Buffer.alloc(100), { timeoutMs: 5_000 })
    .catch(({ code }) => process.send({ failed: code }))
  if (requests % 50 === 0 && !cluster.closed) {
    cluster.state.set('asked', Buffer.from(String(requests)))
    cluster.broadcast('news', Buffer.from(String(requests)))
  }
}, 100)

process.once('SIGTERM', () => {
  clearInterval(workTimer)
  void cluster.leave()
})
const reportTimer = setInterval(() => {
  globalThis.gc()
  const { heapUsed, external, rss } = process.memoryUsage()
  const mb = (bytes) => bytes / 2 ** 20
  const { owned } = ring
  const descriptors = readdirSync('/proc/self/fd').length
  process.send({ heapMb: mb(heapUsed + external), rssMb: mb(rss), descriptors, owned, requests })
}, Number(reportMs))
cluster.on('closed', () => {
  clearInterval(reportTimer)
  process.disconnect()
})
process.send({ endpoint: cluster.self.endpoint })
