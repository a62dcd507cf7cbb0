import { EventEmitter, once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import t from 'tap'
import { InboundConnectionLimiter } from '../../../lib/network/transport/inbound-connection-limiter.js'
import { TcpStream } from '../../../lib/network/transport/tcp-stream.js'

const PLACES = 100

t.test('at the limit, a new connection evicts the least valuable connection', async (t) => {
  const limiter = new InboundConnectionLimiter(PLACES)
  const gone: number[] = []
  const streams = Array.from({ length: PLACES + 4 }, (_, i) => {
    const socket = Object.assign(new EventEmitter(), { remoteAddress: i % 4 === 0 ? 'a' : 'b' })
    const destroy = (): void => {
      gone.push(i)
      socket.emit('close')
    }
    return {
      socket: socket as unknown as Socket,
      stream: {
        receivedCount: 2,
        lastReceivedAt: i,
        inUse: i < 2,
        destroy,
      } as unknown as TcpStream,
    }
  })
  const admit = (i: number): void => void limiter.admit(streams[i].stream, streams[i].socket)
  streams[7].stream.receivedCount = 0
  streams[8].stream.receivedCount = 1
  streams[9].stream.receivedCount = 1
  streams[PLACES + 3].stream.receivedCount = 0
  for (let i = 0; i < PLACES; i++) admit(i)
  t.same(gone, [])
  for (let i = PLACES; i < PLACES + 4; i++) admit(i)
  t.same(
    gone,
    [7, 9, 8, 2],
    'the silent connection is evicted first, then those with one message, then an idle one of the busiest address',
  )
  for (const { socket } of streams) socket.emit('close')
})

t.test('a cleanly closed connection is distinguished from one that was reset', async (t) => {
  const server = createServer({ allowHalfOpen: true }).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  for (const isFinished of [true, false]) {
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    const [other] = (await once(server, 'connection')) as [Socket]
    const stream = new TcpStream(socket)
    const next = stream.receive(5_000)
    t.equal(stream.isFinished, false)
    if (isFinished) other.end()
    else other.resetAndDestroy()
    t.equal(await next, undefined)
    t.equal(stream.isFinished, isFinished)
    stream.destroy()
    other.destroy()
  }
})
