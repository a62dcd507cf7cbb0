import { spawn } from 'node:child_process'
import { createSocket, type Socket as DgramSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer, type AddressInfo } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { bindSockets } from '../../../lib/network/transport/internal.js'
import t, { type Test } from 'tap'
import {
  endpointOf,
  parseEndpoint,
  splitEndpoint,
  type Endpoint,
} from '../../../lib/base/endpoint.js'
import { GyreError } from '../../../lib/base/error.js'
import { InboundConnectionLimiter } from '../../../lib/network/transport/inbound-connection-limiter.js'
import { frame, FrameReader } from '../../../lib/network/transport/frames.js'
import {
  bindUdp,
  NetworkAllowlist,
  StreamRefused,
  StreamUnanswered,
  type Stream,
  type Transport,
} from '../../../lib/network/transport/index.js'
import { SendBufferPool, openServer } from '../../../lib/network/transport/udp-transport.js'
import '../../support/children.js'
import { onWindows, several } from '../../support/systems.js'
import { until } from '../../support/until.js'

const ANY = parseEndpoint('127.0.0.1:0')

async function bound(t: Test, bind = ANY): Promise<Transport> {
  const transport = await bindUdp(bind)
  t.teardown(() => transport.close())
  return transport
}

async function isFreeForStreams(port: number): Promise<boolean> {
  try {
    const { server } = await openServer('127.0.0.1', port)
    server.close()
    return true
  } catch {
    return false
  }
}

/** Binds a UDP socket to a port that is still free for TCP. */
async function takenForDatagrams(): Promise<DgramSocket> {
  const socket = createSocket('udp4')
  socket.bind(0, '127.0.0.1')
  await once(socket, 'listening')
  if (await isFreeForStreams(socket.address().port)) return socket
  socket.close()
  return takenForDatagrams()
}

/** Limit on inbound connections in these tests. */
const MAX_INBOUND = 100

t.test('datagrams arrive with their source address and contents', async (t) => {
  for (const bind of ['127.0.0.1:0', '[::1]:0']) {
    const [one, other] = [await bound(t, parseEndpoint(bind)), await bound(t, parseEndpoint(bind))]
    const got: { from: Endpoint; text: string }[] = []
    const all = new Promise<void>((resolve) => {
      const datagram = (from: Endpoint, bytes: Uint8Array): void => {
        got.push({ from, text: Buffer.from(bytes).toString() })
        if (got.length === 50) resolve()
      }
      other.start({ datagram, stream: () => {} })
    })
    const shared = Buffer.alloc(8)
    for (let i = 0; i < 50; i++) {
      shared.fill(0).write(`n${i}`)
      one.send(other.endpoint, shared, `n${i}`.length)
    }
    await all
    t.same(
      got.map(({ text }) => text),
      Array.from({ length: 50 }, (_, i) => `n${i}`),
    )
    t.ok(
      got.every(({ from }) => from === one.endpoint),
      `${got[0].from} is ${one.endpoint}`,
    )
  }
})

t.test('a connection carries small and large messages in both directions', async (t) => {
  const [one, other] = [await bound(t), await bound(t)]
  one.start({ datagram: () => {}, stream: () => {} })
  const accepted = new Promise<Stream>((stream) => other.start({ datagram: () => {}, stream }))
  const opened = await one.connect(other.endpoint, 1_000)
  const there = await accepted
  const large = Buffer.alloc(3_000_000, 'x')
  opened.send(Buffer.from('hello'))
  opened.send(large)
  t.equal(Buffer.from((await there.receive(10_000)) ?? []).toString(), 'hello')
  t.ok(large.equals((await there.receive(5_000)) ?? new Uint8Array(0)))
  there.send(Buffer.from('back'))
  t.equal(Buffer.from((await opened.receive(10_000)) ?? []).toString(), 'back')
  t.equal(await opened.receive(20), undefined, 'receive() times out')
  for (const text of ['1', '2', '3']) there.send(Buffer.from(text))
  await sleep(50)
  for (const text of ['1', '2', '3']) {
    t.equal(
      Buffer.from((await opened.receive(10_000)) ?? []).toString(),
      text,
      'a message is buffered until it is read',
    )
  }
  // These messages exceed the amount that is batched into one write.
  const some = Array.from({ length: 50 }, (_, i) => Buffer.alloc(1_000, i))
  for (const one of some) there.send(one)
  for (const one of some) t.ok(one.equals((await opened.receive(10_000)) ?? new Uint8Array(0)))
  there.close()
  t.equal(await opened.receive(1_000), undefined, 'receive() reports the closed connection')
  t.equal(await opened.receive(1_000), undefined, 'the connection stays closed')
  opened.close()
  await sleep(50)
  opened.send(Buffer.from('into the void'))
})

t.test('a sender can wait until a slow peer has read the buffered data', async (t) => {
  const [one, other] = [await bound(t), await bound(t)]
  one.start({ datagram: () => {}, stream: () => {} })
  const accepted = new Promise<Stream>((stream) => other.start({ datagram: () => {}, stream }))
  const opened = await one.connect(other.endpoint, 1_000)
  const there = await accepted
  t.equal(opened.taken?.(), undefined, 'there is no wait while nothing is buffered')
  // The first message on a connection must be short.
  opened.send(Buffer.from('hello'))
  await there.receive(10_000)
  const part = Buffer.alloc(1_000_000)
  for (let i = 0; i < 40; i++) opened.send(part)
  let isTaken = false
  const taken = opened.taken?.()?.then(() => (isTaken = true))
  await sleep(100)
  t.notOk(isTaken)
  for (let i = 0; i < 40; i++) t.equal((await there.receive(5_000))?.length, part.length)
  await taken
  for (let i = 0; i < 40; i++) opened.send(part)
  // The connection is eventually closed, so that its send buffer cannot exhaust the memory.
  const gone = opened.taken?.()
  // Send more than the buffer limit of 128 MB plus what the kernel buffers.
  for (let i = 0; i < 150; i++) opened.send(part)
  await gone
  opened.send(part)
  t.equal(opened.taken?.(), undefined)
})

t.test('a connection closes even if the peer never closes its side', async (t) => {
  const server = createServer(
    { allowHalfOpen: true },
    (socket) => void socket.on('error', () => {}),
  )
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => server.close())
  const one = await bound(t)
  const { port } = server.address() as AddressInfo
  const stream = await one.connect(endpointOf('127.0.0.1', port), 1_000)
  stream.close()
  t.equal(await stream.receive(5_000), undefined)
})

t.test('a message that exceeds the maximum length closes the connection', async (t) => {
  const one = await bound(t)
  const accepted = new Promise<Stream>((stream) => one.start({ datagram: () => {}, stream }))
  const { ip, port } = splitEndpoint(one.endpoint)
  const socket = connect(port, ip)
  socket.on('error', () => {})
  const closed = once(socket, 'close')
  socket.write(Uint8Array.of(255, 255, 255, 255, 1))
  t.equal(await (await accepted).receive(1_000), undefined)
  await closed
})

t.test('frames are reassembled regardless of chunk boundaries', async (t) => {
  const whole = Buffer.concat([
    frame(Buffer.from('one')),
    frame(new Uint8Array(0)),
    frame(Buffer.from('two')),
  ])
  for (const size of [1, 2, 3, 5, 100]) {
    const reader = new FrameReader()
    const got: string[] = []
    for (let at = 0; at < whole.length; at += size) {
      reader.push(whole.subarray(at, at + size))
      for (let next = reader.next(); next; next = reader.next())
        got.push(Buffer.from(next).toString())
    }
    t.same(got, ['one', '', 'two'], `${size} bytes at a time`)
  }
})

t.test('connecting to a port without a listener is refused', async (t) => {
  const one = await bound(t)
  const gone = await bindUdp(ANY)
  await gone.close()
  const refused = await one.connect(gone.endpoint, 500).catch((error: unknown) => error)
  t.ok(refused instanceof StreamRefused)
  await t.rejects(one.connect(gone.endpoint, 0), 'a connection with a timeout of 0 also fails')
  const elsewhere = parseEndpoint('255.255.255.255:9')
  const unreachable = await one.connect(elsewhere, 500).catch((error: unknown) => error)
  t.notOk(unreachable instanceof StreamRefused || unreachable instanceof StreamUnanswered)
})

t.test(
  'the kernel accepts connections for a frozen process until the backlog is full',
  async (t) => {
    const one = await bound(t)
    const program =
      "const server = require('node:net').createServer().listen({ host: '127.0.0.1', port: 0, backlog: 1 }, () => {" +
      'process.send(server.address().port, () => { for (;;); }) })'
    const still = spawn(process.execPath, ['-e', program], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    })
    t.teardown(() => void still.kill('SIGKILL'))
    const [port] = await once(still, 'message')
    const results: unknown[] = []
    const end = parseEndpoint(`127.0.0.1:${port}`)
    for (let i = 0; i < 4; i++)
      results.push(await one.connect(end, 200).catch((error: unknown) => error))
    t.notOk(
      results[0] instanceof Error,
      'the connection opens although the process never accepts it',
    )
    t.ok(results[3] instanceof StreamUnanswered, 'a connection beyond the backlog gets no response')
  },
)

t.test('a closed transport neither sends nor connects, and can be closed again', async (t) => {
  const one = await bindUdp(ANY)
  await Promise.all([one.close(), one.close()])
  one.send(ANY, new Uint8Array(5), 5)
  t.equal(one.failures.sendsDropped, 1)
  await t.rejects(one.connect(ANY, 500))
  t.equal(one.failures.streamsRefused, 1)
})

t.test('datagrams that the operating system fails to send are counted', async (t) => {
  const one = await bound(t)
  one.send(parseEndpoint('127.0.0.1:9'), new Uint8Array(65_508), 65_508)
  one.send(parseEndpoint('[::1]:9'), new Uint8Array(5), 5)
  await until(() => one.failures.sendsFailed >= 2)
  t.equal(one.failures.sendsFailed, 2)
})

t.test('binding fails with a clear error if the UDP or TCP port is in use', async (t) => {
  const one = await bound(t)
  await t.rejects(bindUdp(one.endpoint), { code: 'BIND_FAILED', message: /in use \(EADDRINUSE\)/ })
  const socket = await takenForDatagrams()
  t.teardown(() => socket.close())
  const taken = endpointOf('127.0.0.1', socket.address().port)
  await t.rejects(bindUdp(taken), { code: 'BIND_FAILED', message: /EADDRINUSE/ })
  t.ok(await isFreeForStreams(socket.address().port), 'the failed bind leaves no port open')
  await t.rejects(bindUdp(parseEndpoint('192.0.2.1:0')), {
    code: 'BIND_FAILED',
    message: /no network interface has this address/,
  })
})

t.test('send buffers are limited in number and reused', async (t) => {
  const pool = new SendBufferPool()
  const bytes = Buffer.from('abc')
  const taken = Array.from({ length: 1_024 }, () => pool.take(bytes, 3) as Buffer)
  t.equal(pool.take(bytes, 3), undefined)
  t.equal(taken[5].subarray(0, 3).toString(), 'abc')
  pool.release(taken[5])
  t.equal(pool.take(bytes, 2), taken[5])
  pool.release(taken[6])
  t.ok(
    (pool.take(new Uint8Array(5_000), 5_000) as Buffer).length >= 5_000,
    'a larger buffer is allocated when needed',
  )
})

t.test('an ephemeral port that is free only for TCP is replaced by another port', async (t) => {
  let calls = 0
  const taken = (): Promise<never> => {
    calls++
    return Promise.reject(Object.assign(new Error('taken'), { code: 'EADDRINUSE' }))
  }
  await t.rejects(bindSockets(ANY, taken), { code: 'BIND_FAILED' })
  t.equal(calls, 16)
  const kept = (): Promise<never> => {
    calls++
    return Promise.reject(Object.assign(new Error('kept'), { code: 'EACCES' }))
  }
  await t.rejects(bindSockets(ANY, kept), { code: 'BIND_FAILED' })
  t.equal(calls, 32, 'ports that Windows reserves are replaced too')
  const fixed = parseEndpoint('127.0.0.1:5')
  await onWindows(() =>
    t.rejects(bindSockets(fixed, kept), { message: /excludedportrange.*EACCES/ }),
  )
  await t.rejects(bindSockets(fixed, kept), { message: /permission denied \(EACCES\)/ })
  calls = 16
  await t.rejects(bindSockets(parseEndpoint('127.0.0.1:5'), taken), { code: 'BIND_FAILED' })
  t.equal(calls, 17, 'an explicit port is not replaced')
  const explained = new GyreError('BAD_OPTION', 'the cause is already known')
  const reported = await bindSockets(ANY, () => Promise.reject(explained)).catch((error) => error)
  t.equal(reported, explained, 'an error from gyre itself is passed on unchanged')
  await t.rejects(
    bindSockets(ANY, () => Promise.reject(new Error('odd'))),
    {
      message: /the operating system reported an error \(unknown\)/,
    },
  )
})

t.test('socket errors and connections over the limit are counted', async (t) => {
  const one = await bound(t)
  const { socket } = (one as unknown as { socket: { socket: NodeJS.EventEmitter } }).socket
  socket.emit('error', new Error('ENOBUFS'))
  t.equal(one.failures.socketErrors, 1)
  const { ip, port } = splitEndpoint(one.endpoint)
  one.start({ datagram: () => {}, stream: () => {} })
  Object.assign(one, { limiter: new InboundConnectionLimiter(MAX_INBOUND) })
  const silent = Array.from({ length: MAX_INBOUND + 5 }, () => connect(port, ip))
  t.teardown(() => silent.forEach((one) => one.destroy()))
  let closed = 0
  for (const one of silent) one.on('close', () => void closed++)
  await until(() => closed >= 5)
  t.equal(one.failures.streamsRefused, 5, 'the oldest connections are evicted')
  await until(() => closed === silent.length - Math.floor(MAX_INBOUND / 8))
  t.equal(one.failures.streamsRefused, 5, 'connections that time out are not counted as evicted')
})

t.test('closeStreams waits until a slow reader has received all data', async (t) => {
  const [one, other] = [await bound(t), await bound(t)]
  const opened: Stream[] = []
  one.start({ datagram: () => {}, stream: (stream) => void opened.push(stream) })
  other.start({ datagram: () => {}, stream: () => {} })
  const reading = await other.connect(one.endpoint, 1_000)
  reading.send(Buffer.from('the first message'))
  await until(() => opened.length === 1)
  t.ok(await opened[0].receive(10_000), 'the first message is read before the connection closes')
  for (let i = 0; i < 10; i++) opened[0].send(new Uint8Array(2_000_000))
  let isClosed = false
  const closing = one.closeStreams?.().then(() => (isClosed = true))
  await sleep(100)
  t.equal(isClosed, false)
  let got = 0
  while ((await reading.receive(10_000)) !== undefined) got++
  t.equal(got, 10)
  await closing
  await t.rejects(other.connect(one.endpoint, 1_000), { message: /refused the connection/ })
})

t.test('a datagram from port 0 is ignored, because no response can be sent to it', async (t) => {
  const one = await bound(t)
  const got: Endpoint[] = []
  one.start({ datagram: (from) => void got.push(from), stream: () => {} })
  const { socket } = (one as unknown as { socket: { socket: NodeJS.EventEmitter } }).socket
  const source = { address: '127.0.0.1', family: 'IPv4', size: 1 }
  socket.emit('message', Buffer.from('x'), { ...source, port: 0 })
  socket.emit('message', Buffer.from('x'), { ...source, port: 5 })
  t.same(got, ['127.0.0.1:5'])
  one.send(parseEndpoint('127.0.0.1:0'), new Uint8Array(1), 1)
  t.equal(one.failures.sendsFailed, 1)
})

t.test(
  'the first message on an inbound connection must be short, but later ones may be long',
  async (t) => {
    const one = await bound(t)
    const accepted: Stream[] = []
    one.start({ datagram: () => {}, stream: (stream) => void accepted.push(stream) })
    const { ip, port } = splitEndpoint(one.endpoint)
    const long = frame(Buffer.alloc(70_000))
    const pushy = connect({ port, host: ip })
    pushy.on('error', () => {})
    pushy.write(long)
    await new Promise((closed) => pushy.once('close', closed))
    t.equal(await accepted[0].receive(1_000), undefined)
    const polite = connect({ port, host: ip })
    polite.write(frame(Buffer.alloc(10)))
    polite.write(long)
    await until(() => accepted.length === 2)
    t.equal((await accepted[1].receive(10_000))?.length, 10)
    t.equal((await accepted[1].receive(10_000))?.length, 70_000)
    polite.destroy()
  },
)

t.test(
  'a peer that floods a connection gets backpressure, and is disconnected on close',
  async (t) => {
    const one = await bound(t)
    const accepted = new Promise<Stream>((stream) => one.start({ datagram: () => {}, stream }))
    const { ip, port } = splitEndpoint(one.endpoint)
    const flood = connect({ port, host: ip, allowHalfOpen: true })
    flood.on('error', () => {})
    const message = frame(Buffer.alloc(50_000))
    for (let i = 0; i < 1_000; i++) flood.write(message)
    const stream = await accepted
    await sleep(200)
    t.ok(
      flood.writableLength > 25_000_000,
      `${flood.writableLength} of 50,000,000 bytes wait at the sender`,
    )
    t.equal((await stream.receive(10_000))?.length, 50_000)
    flood.resume()
    stream.close()
    await once(flood, 'end')
    flood.destroy()
  },
)

t.test('traffic from networks that are not allowed is dropped and counted', several, async (t) => {
  const one = await bound(t)
  const friend = await bound(t, parseEndpoint('127.0.0.2:0'))
  const stranger = await bound(t, parseEndpoint('127.0.0.3:0'))
  one.admitOnly?.(new NetworkAllowlist(['127.0.0.2', 'fd00::/8']))
  const heard: string[] = []
  one.start({
    datagram: (from) => void heard.push(from),
    stream: (stream) => void stream.receive(1_000).then((bytes) => heard.push(`${bytes?.length}`)),
  })
  for (const other of [stranger, friend]) other.send(one.endpoint, Buffer.from('hi'), 2)
  // Connections use the source address that the kernel chooses, which is 127.0.0.1.
  const stream = await stranger.connect(one.endpoint, 1_000)
  t.equal(await stream.receive(1_000), undefined)
  await until(() => heard.length > 0)
  t.same(heard, [friend.endpoint])
  t.equal(one.failures.droppedNetwork, 2)
})
