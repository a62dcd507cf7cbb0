import dns from 'node:dns/promises'
import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import net from 'node:net'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import tls from 'node:tls'
import t from 'tap'
import { WebSocketServer } from 'ws'
import { DROP, PASS } from '../../../sim/network/packet.js'
import { simulate } from '../../../sim/simulate/simulate.js'

const codeOf = async (socket) => (await once(socket, 'error'))[0].code

/** Runs `main` with a server on node 1, and a client on node 0 that is still connecting. */
function connecting(main) {
  return simulate({ nodes: 2, limitMs: 1e8 }, async (world) => {
    const server = await world.node(1).run(() => net.createServer().listen(80))
    const client = await world.node(0).run(() => net.connect(80, 'node-1'))
    await main({ world, server, client })
  })
}

t.test('activity postpones an idle timeout', (t) =>
  connecting(async ({ world, client }) => {
    client.setTimeout(1_000)
    await world.sleep(600)
    client.write('x')
    await once(client, 'timeout')
    t.equal(world.now, 1_600)
  }),
)

t.test('by default, keep-alive probes start two hours after the last data', (t) =>
  connecting(async ({ world, server, client }) => {
    const [peer] = await once(server, 'connection')
    client.setKeepAlive(true).resume()
    await world.sleep(60_000)
    peer.write('x')
    await once(client, 'data')
    world.crash(1)
    t.equal(await codeOf(client), 'ETIMEDOUT')
    t.equal(Math.round(world.now / 1_000), 60 + 7_200 + 10)
  }),
)

for (const [name, act] of Object.entries({
  'it has been disabled': (client) => client.setKeepAlive(false),
  'data is being retransmitted': (client) => client.write('x'),
})) {
  t.test(`keep-alive does not close a connection if ${name}`, (t) =>
    connecting(async ({ world, server, client }) => {
      await once(server, 'connection')
      world.crash(1)
      act(client.setKeepAlive(true, 1_000))
      await world.sleep(60_000)
      t.equal(client.readyState, 'open')
    }),
  )
}

t.test('a reset waits until the connection is open', (t) =>
  connecting(async ({ server, client }) => {
    client.resetAndDestroy()
    const [peer] = await once(server, 'connection')
    t.equal(await codeOf(peer), 'ECONNRESET')
  }),
)

for (const [name, act] of Object.entries({
  closes: ({ server }) => server.close(),
  'is killed': ({ world }) => world.kill(1),
})) {
  t.test(`a server that ${name} during the handshake resets the connection`, (t) =>
    connecting(async (parts) => {
      await once(parts.client, 'connect')
      act(parts)
      t.equal(await codeOf(parts.client), 'ECONNRESET')
    }),
  )
}

t.test('a connection attempt outlasts a crash that has lost its first packet', (t) =>
  connecting(async ({ world, client }) => {
    await world.sleep(0.01)
    world.crash(1)
    await world.sleep(500)
    world.start(1)
    await world.node(1).run(() => net.createServer().listen(80))
    await once(client, 'connect')
    t.equal(Math.round(world.now / 1_000), 1)
  }),
)

t.test('a socket that does not read notices a reset when it writes', (t) =>
  connecting(async ({ world, server, client }) => {
    server.pauseOnConnect = true
    const [peer] = await once(server, 'connection')
    client.resetAndDestroy()
    await world.sleep(100)
    peer.write('x')
    t.match(await once(peer, 'error'), [{ code: 'ECONNRESET', syscall: 'write' }])
  }),
)

t.test('an address beyond the last node is unreachable', (t) =>
  connecting(async () => t.equal(await codeOf(net.connect(80, '10.0.0.9')), 'EHOSTUNREACH')),
)

t.test('a rule sees joined writes, and only a write beyond one segment is split', (t) =>
  connecting(async ({ world, server, client }) => {
    await once(server, 'connection')
    const lengths = []
    world.rule({ judge: ({ length }) => (length > 0 && lengths.push(length), PASS) })
    for (const length of [10, 20, 40_000, 40_000, 70_000]) client.write(Buffer.alloc(length))
    await world.sleep(100)
    t.same(lengths, [40_030, 40_000, 65_536, 4_464])
  }),
)

t.test('a burst of small writes passes a link that drops large segments', (t) =>
  connecting(async ({ world, server, client }) => {
    const [peer] = await once(server, 'connection')
    world.rule({ judge: ({ length }) => (length > 1_500 ? DROP : PASS) })
    for (let i = 0; i < 60_000; i++) client.write('x')
    client.end()
    t.equal((await text(peer)).length, 60_000)
  }),
)

t.test('a reset does not overtake a write of the same instant', (t) =>
  connecting(async ({ server, client }) => {
    const [peer] = await once(server, 'connection')
    client.write('last')
    client.resetAndDestroy()
    const [data, code] = await Promise.all([once(peer, 'data'), codeOf(peer)])
    t.same([String(data), code], ['last', 'ECONNRESET'])
  }),
)

t.test('an automatic port is never one that is in use', (t) =>
  simulate({ nodes: 1 }, async () => {
    const listen = (port) => net.createServer().listen(port, 'db.test').address().port
    const taken = listen(listen(0) + 1)
    t.equal(listen(0), taken + 1)
  }),
)

t.test('lookups return addresses before and after the first server starts', (t) =>
  simulate({ nodes: 2 }, async () => {
    t.same(await dns.lookup('::1'), { address: '::1', family: 6 })
    net.createServer().listen(80, 'db.test')
    t.same(await dns.lookup('node-1', { all: true }), [{ address: '10.0.0.1', family: 4 }])
  }),
)

t.test('an HTTPS server has no certificate, and fetch waits five minutes for it', (t) =>
  simulate({ nodes: 1 }, async (world) => {
    net.createServer().listen(443, 'silent.test')
    t.same(tls.connect(443, 'silent.test').getPeerCertificate(), {})
    const { cause } = await fetch('https://silent.test/').catch(Object)
    t.same([cause.code, Math.round(world.now / 1_000)], ['UND_ERR_HEADERS_TIMEOUT', 300])
  }),
)

t.test('the global WebSocket uses the simulated network once a server listens', async (t) => {
  const original = WebSocket
  await simulate({ nodes: 1 }, async () => {
    t.equal(WebSocket, original)
    const server = http.createServer().listen(80, 'feed.test')
    new WebSocketServer({ server }).on('connection', (socket) => socket.send('hello'))
    const [{ data }] = await once(new WebSocket('ws://feed.test'), 'message')
    t.equal(data, 'hello')
  })
  t.equal(WebSocket, original)
})

t.test('the nodes do not affect the random numbers of a test with its own host', async (t) => {
  const drawAfter = (code) =>
    simulate({ nodes: 1, seed: 1 }, async (world) => {
      net.createServer().listen(80, 'db.test')
      await world.node(0).run(code)
      return Math.random()
    })
  t.equal(await drawAfter(() => Math.random()), await drawAfter(() => {}))
})

t.test('data that is in flight during a crash causes a reset after the restart', (t) =>
  connecting(async ({ world, server, client }) => {
    await once(server, 'connection')
    client.write('x')
    await world.sleep(0.01)
    world.crash(1)
    await world.sleep(500)
    t.equal(client.readyState, 'open')
    world.start(1)
    t.equal(await codeOf(client), 'ECONNRESET')
  }),
)

t.test('a TLS socket reports a new session of TLS 1.3', (t) =>
  simulate({ nodes: 1 }, async () => {
    const server = tls.createServer().listen(443, 'db.test')
    const client = tls.connect(443, 'db.test')
    const [peer] = await once(server, 'secureConnection')
    for (const socket of [client, peer]) {
      socket.disableRenegotiation()
      t.same([socket.getProtocol(), socket.getCipher().version], ['TLSv1.3', 'TLSv1.3'])
      t.strictSame(
        [socket.isSessionReused(), socket.getSession(), socket.getCertificate()],
        [false, undefined, {}],
      )
    }
  }),
)

t.test('a plaintext HTTP/2 server can play a host that clients reach with TLS', (t) =>
  simulate({ nodes: 1 }, async () => {
    http2.createServer((_, response) => response.end('hello')).listen(443, 'api.test')
    const session = http2.connect('https://api.test')
    t.same([await text(session.request()), session.alpnProtocol], ['hello', 'h2'])
  }),
)

t.test('an open HTTP/2 stream is destroyed after the run, and calls no listener', async (t) => {
  const events = []
  const stream = await simulate({ nodes: 1 }, async () => {
    http2.createServer((_, response) => response.write('part')).listen(80, 'api.test')
    const request = http2.connect('http://api.test').request()
    await once(request, 'data')
    for (const name of ['aborted', 'error', 'close']) request.on(name, () => events.push(name))
    return request
  })
  await new Promise(setImmediate)
  t.same([stream.destroyed, events], [true, []])
})

t.test('a socket that has a native handle is rejected', async (t) => {
  const server = net.createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = new tls.TLSSocket(undefined)
  t.teardown(() => void (socket.destroy(), server.close()))
  const connect = async () => socket.connect(server.address().port, '127.0.0.1')
  await t.rejects(
    simulate({ nodes: 1 }, connect),
    /native handle.*; use net.connect or tls.connect/,
  )
})

t.test('a program can store its own stream in a property of a socket', (t) =>
  connecting(async ({ client }) => {
    const stream = new PassThrough()
    client.stream = stream
    t.equal({ ...client }.stream, stream)
  }),
)

t.test('a server listens although only Node.js itself can call _listen2', async (t) => {
  await simulate({ nodes: 1 }, async () => {
    const server = net.createServer((socket) => socket.end('hello'))
    const real = Reflect.get(server, '_listen2')
    const get = () => (new Error('caller').stack.split('\n')[2].includes('node:net') ? real : null)
    Object.defineProperty(server, '_listen2', { get }).listen(80, 'api.test')
    t.equal(await text(net.connect(80, 'api.test')), 'hello')
  })
})

t.test('a port that is in use gives the error of Node.js, and a retry succeeds', async (t) => {
  async function collide(wanted) {
    const first = net.createServer().listen(wanted, '127.0.0.1')
    await once(first, 'listening')
    const { port } = first.address()
    const second = net.createServer().listen(port, '127.0.0.1')
    const [error] = await once(second, 'error')
    first.close()
    await once(second.listen(0, '127.0.0.1'), 'listening')
    second.close()
    return { ...error, message: error.message }
  }
  const real = await collide(0)
  const simulated = await simulate({ nodes: 1 }, (world) =>
    world.node(0).run(() => collide(real.port)),
  )
  const address = '10.0.0.0'
  t.same(simulated, { ...real, address, message: real.message.replace(real.address, address) })
})

t.test('a version of Node.js whose sockets cannot be simulated is named', async (t) => {
  const { prototype } = net.Socket
  const symbols = Object.getOwnPropertySymbols(prototype)
  const key = symbols.find(({ description }) => description === 'kReinitializeHandle')
  t.intercept(prototype, key, { value: undefined })
  await t.rejects(
    simulate({ nodes: 1 }, async () => net.connect(80, 'node-0')),
    { code: 'USAGE', message: /connect a socket on Node\.js \d.*upgrade gyre/ },
  )
})
