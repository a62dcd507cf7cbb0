// A member process for the `broadcast` benchmark. It counts the broadcasts that it receives. On
// request, it also sends broadcasts as fast as the cluster accepts them.
import { joinCluster } from 'gyre'

const [id, ...seeds] = process.argv.slice(2)
const cluster = await joinCluster({ id, seeds, profile: 'lan' })
let [count, bytes] = [0, 0]
cluster.handle('load', ({ body }) => {
  count++
  bytes += body.length
})
process.on('message', async ({ send, seconds }) => {
  if (send === undefined) return process.send({ count, bytes, id })
  const body = Buffer.alloc(send, 1)
  const end = performance.now() + seconds * 1_000
  let sent = 0
  while (performance.now() < end) {
    await cluster.broadcast('load', body)
    sent++
  }
  process.send({ sent })
})
process.once('SIGTERM', () => process.exit())
process.send({ endpoint: cluster.self.endpoint })
