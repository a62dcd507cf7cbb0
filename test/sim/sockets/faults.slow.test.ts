import dns from 'node:dns'
import { once } from 'node:events'
import http from 'node:http'
import https from 'node:https'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import tls from 'node:tls'
import t from 'tap'
import { simulate } from '../../../sim/simulate/simulate.js'
import { SOCKET_CASES } from './socket-cases.js'

const hello = () => http.createServer((_, response) => response.end('hello'))
const codeOf = async (socket) => (await once(socket, 'error'))[0].code
const outcome = (request) =>
  request.then(
    (response) => response.text(),
    (error) => error.cause?.code ?? error.cause?.message ?? error.name,
  )

/** Runs a test with a connection from node 0 to node 1. */
function connected(main, options = {}) {
  return simulate({ nodes: 2, ...options }, async (world) => {
    const server = world.node(1).run(() => net.createServer().listen(80))
    const client = world.node(0).run(() => net.connect(80, 'node-1'))
    const [peer] = await once(server, 'connection')
    return main(world, client, peer)
  })
}

t.test("the socket cases also hold on the test's own host", async (t) => {
  for (const [name, run] of Object.entries(SOCKET_CASES)) {
    t.strictSame(await simulate({ nodes: 1 }, run), await run(), name)
  }
})

t.test('a stream stays complete and ordered through loss and a partition', async (t) => {
  const parts = Array.from({ length: 40 }, (_, at) => `${at},`.repeat(20_000))
  for (let seed = 1; seed <= 30; seed++) {
    const send = async (world, client, peer) => {
      world.lose(0.2)
      world.at(5_000, world.partition([[0], [1]]))
      for (const part of parts) client.write(part)
      client.end()
      return (await text(peer)) === parts.join('') && world.now > 5_000
    }
    t.ok(await connected(send, { seed }))
  }
})

t.test('the host of a killed process delivers its data, and refuses connections', (t) =>
  connected(async (world, client, peer) => {
    world.at(1_000, world.partition([[0], [1]]))
    peer.write('last words')
    world.kill(1)
    peer.write(' from a dead process')
    t.equal(await text(client), 'last words')
    t.equal(await codeOf(net.connect(80, 'node-1')), 'ECONNREFUSED')
  }),
)

t.test('a crashed host is silent, and resets old connections after its restart', (t) =>
  connected(async (world, client) => {
    client.write('in flight')
    const attempt = net.connect(80, 'node-1')
    world.crash(1)
    t.equal(await codeOf(attempt), 'ETIMEDOUT')
    t.notOk(client.destroyed)
    world.start(1)
    t.equal(await codeOf(client), 'ECONNRESET')
  }),
)

t.test('a crash discards the unsent data of a closed socket', (t) =>
  connected(async (world, client, peer) => {
    world.at(1_000, world.partition([[0], [1]]))
    peer.write('lost')
    peer.destroy()
    world.crash(1)
    world.start(1)
    await world.sleep(60_000)
    t.equal(client.bytesRead, 0)
  }),
)

t.test('keep-alive probes and retransmissions detect a lost peer', async (t) => {
  const after = (act) =>
    connected(async (world, client) => {
      world.crash(1)
      act(client, world)
      return `${await codeOf(client)} ${Math.round(world.now / 1_000)}`
    })
  t.equal(await after((client) => client.setKeepAlive(true, 5_000)), 'ETIMEDOUT 15')
  t.equal(
    await after((client, world) => (client.setKeepAlive(true, 5_000), world.start(1))),
    'ECONNRESET 5',
  )
  t.equal(await after((client) => client.write('x')), 'ETIMEDOUT 925')
})

t.test('a paused process reads nothing, but its host answers keep-alive probes', (t) =>
  connected(async (world, client, peer) => {
    world.stall(1, 60_000)
    client.setKeepAlive(true, 1_000).write(Buffer.alloc(2 ** 21))
    peer.resume()
    await once(client, 'drain')
    t.equal(Math.round(world.now / 1_000), 60)
  }),
)

t.test('a firewall resets and refuses connections between nodes', (t) =>
  connected(
    async (world, client) => {
      await world.sleep(2_000)
      client.write('x')
      t.equal(await codeOf(client), 'ECONNRESET')
      t.equal(await outcome(world.node(0).fetch('http://node-1')), 'ECONNREFUSED')
    },
    { faults: [{ kind: 'refuse', atMs: 1_000, forMs: 9_000, nodes: [1] }] },
  ),
)

t.test('the store fault affects external hosts, but not the requests of the test', async (t) => {
  const faults = [
    { kind: 'store', atMs: 0, forMs: 20_000, nodes: [0] },
    { kind: 'store', atMs: 0, forMs: 20_000, nodes: [1], with: { how: 'slow', ms: 500 } },
  ]
  await simulate({ nodes: 2, faults, program: () => void hello().listen(80) }, async (world) => {
    hello().listen(80, 'api.test')
    await world.sleep(1)
    const from = (index) => outcome(world.node(index).fetch('http://api.test'))
    t.same([await from(1), Math.round(world.now / 1_000)], ['hello', 2])
    t.equal(await from(0), 'UND_ERR_CONNECT_TIMEOUT')
    t.equal(await outcome(fetch('http://node-0')), 'hello')
    await world.sleep(10_000)
    t.equal(await from(0), 'hello')
  })
})

t.test('names resolve within the simulation, and a real server is out of reach', async (t) => {
  const real = hello().listen(0, '127.0.0.1')
  await once(real, 'listening')
  t.teardown(() => real.close().closeAllConnections())
  const url = `http://127.0.0.1:${real.address().port}`
  await text((await once(http.get(url), 'response'))[0])
  await simulate({ nodes: 1 }, async () => {
    hello().listen(80, 'a.test')
    hello().listen(81, 'b.test')
    t.equal(await codeOf(http.get(url)), 'ECONNREFUSED', 'a pooled connection is not reused')
    t.equal(await outcome(fetch(url)), 'ECONNREFUSED')
    t.equal(await outcome(fetch('http://b.test')), 'ECONNREFUSED')
    const { address } = await dns.promises.lookup('a.test')
    t.equal(await outcome(fetch(`http://${address}`)), 'hello')
    await t.rejects(dns.promises.lookup('c.test'), { code: 'ENOTFOUND' })
  })
})

t.test('TLS clients and servers communicate in plaintext', (t) =>
  connected(async (_, client, peer) => {
    https.createServer((_, response) => response.end('secret')).listen(443, 'api.test')
    const [reply] = await once(https.get('https://api.test'), 'response')
    t.same([await text(reply), reply.headers.date], ['secret', new Date().toUTCString()])
    t.throws(() => new tls.TLSSocket(client), { code: 'USAGE' })
    const upgraded = tls.connect({ socket: client }, () => upgraded.end('upgraded'))
    t.equal(await text(peer), 'upgraded')
  }),
)

t.test("the test's fetch never hangs with node 0", async (t) => {
  const program = (node) => node.serve(() => new Response('hello'))
  await simulate({ nodes: 2, program }, async (world) => {
    await world.sleep(1)
    const signals = [undefined, AbortSignal.timeout(1_000), new AbortController().signal]
    const pending = signals.map((signal) => outcome(fetch('http://node-1', { signal })))
    // Nothing handles the failure of this request.
    void fetch('http://node-1').then(String)
    world.crash(0)
    t.same(await Promise.all(pending), ['ECONNRESET node-0', 'TimeoutError', 'ECONNRESET node-0'])
    t.equal(await outcome(fetch('http://node-1')), 'hello')
  })
})

t.test('the test shares the links and the clock of node 0 until something listens', (t) =>
  simulate({ nodes: 2 }, async (world) => {
    world.node(1).serve(() => new Response('hello'))
    world.partition([[0], [1]])
    world.stepClock(0, 600)
    const look = async () => [
      await outcome(fetch('http://node-1')),
      Date.now() - world.node(1).now(),
    ]
    t.same(await look(), ['ETIMEDOUT node-1', 600_000])
    hello().listen(80)
    t.same(await look(), ['hello', 0])
  }),
)
