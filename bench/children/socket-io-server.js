// One Socket.IO server of the socket.io benchmark. The parent process controls it over IPC.
import { createAdapter as createRedisAdapter } from '@socket.io/redis-adapter'
import { joinCluster } from 'gyre'
import { createAdapter } from 'gyre/socket.io'
import Redis from 'ioredis'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Server } from 'socket.io'
import { sleep } from '../report.js'

const [system, address] = process.argv.slice(2)
let endpoint

const ADAPTERS = {
  async gyre() {
    const cluster = await joinCluster({ bind: '127.0.0.1:0', seeds: address ? [address] : [] })
    endpoint = cluster.self.endpoint
    return createAdapter(cluster)
  },
  redis: () => createRedisAdapter(new Redis(address), new Redis(address)),
}

const server = createServer().listen(0, '127.0.0.1')
await once(server, 'listening')
const io = new Server(server, { adapter: await ADAPTERS[system]() })
io.on('connection', (socket) => socket.join('room'))

// The monotonic clock is shared by all processes of a machine, so a client can compute the latency.
const nowMs = () => Number(process.hrtime.bigint()) / 1e6

process.on('message', async ({ first, count, bytes, intervalMs }) => {
  const text = 'x'.repeat(bytes)
  for (let number = first; number < first + count; number++) {
    io.to('room').emit('event', { number, sentAt: nowMs(), text })
    if (intervalMs) await sleep(intervalMs)
  }
})
process.on('disconnect', () => process.exit())
process.send({ port: server.address().port, endpoint })
