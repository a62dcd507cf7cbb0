// A member that works for as long as it lives, and tells the process that started it how it fares.
import { readdirSync } from 'node:fs'
import { joinCluster } from 'gyre'

const [id, profile, tellMs, ...seeds] = process.argv.slice(2)
const cluster = await joinCluster({ id, profile, seeds, thread: true })
const ring = cluster.ring('soak', { slots: 64, replicas: 2 })
let asked = 0

ring.handle('add', ({ key, body }) => Buffer.concat([Buffer.from(String(key)), body]))
cluster.handle('news', () => {})
cluster.on('member', ({ id: dead, state }) => {
  if (state === 'faulty') process.send({ dead })
})
cluster.on('fault', ({ code }) => process.send({ fault: code }))

const work = setInterval(async () => {
  asked++
  await ring
    .forward('add', `key ${asked % 1_000}`, Buffer.alloc(100), { timeoutMs: 5_000 })
    .catch(({ code }) => process.send({ failed: code }))
  if (asked % 50 === 0 && !cluster.closed) {
    cluster.state.set('asked', Buffer.from(String(asked)))
    cluster.broadcast('news', Buffer.from(String(asked)))
  }
}, 100)

process.once('SIGTERM', () => {
  clearInterval(work)
  void cluster.leave()
})
const telling = setInterval(() => {
  globalThis.gc()
  const { heapUsed, external, rss } = process.memoryUsage()
  const mb = (bytes) => bytes / 2 ** 20
  const { owned } = ring
  const descriptors = readdirSync('/proc/self/fd').length
  process.send({ heapMb: mb(heapUsed + external), rssMb: mb(rss), descriptors, owned, asked })
}, Number(tellMs))
cluster.on('closed', () => {
  clearInterval(telling)
  process.disconnect()
})
process.send({ endpoint: cluster.self.endpoint })
