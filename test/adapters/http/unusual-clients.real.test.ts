import { once } from 'node:events'
import { createServer, request, type IncomingMessage } from 'node:http'
import { connect, type AddressInfo } from 'node:net'
import { Duplex } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { OwnerSearch } from '../../../lib/adapters/http/owner-search.js'
import { joinSockets } from '../../../lib/adapters/http/upgrade-router.js'
import { LocalServiceHttpClient } from '../../../lib/adapters/sidecar/local-service-http-client.js'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import { pathOf, webNodes } from '../../support/web-nodes.js'

// Tests what happens when a client or an owner disconnects or rejects a request at an
// unexpected moment.

t.test('pipelined requests are cancelled when their connection closes', async (t) => {
  const began: string[] = []
  const all = await webNodes(
    t,
    2,
    () =>
      ({ url = '' }) =>
        void began.push(url),
    { drainMs: 20_000 },
  )
  const path = pathOf(all[0].ring, 'm0')
  const client = connect(all[0].port, '127.0.0.1')
  client.write(`GET ${path} HTTP/1.1\r\nhost: x\r\n\r\n`.repeat(3))
  await until(() => began.length === 1)
  client.destroy()
  all[0].cluster.setTraits({ weight: 0 })
  // If the queued requests were not cancelled, they would block the handoff for the whole of
  // `drainMs`.
  await until(() => all[0].ring.owned.length === 0, 10_000)
  t.equal(began.length, 1)
})

t.test("the client's IP address can be used as the routing key", async (t) => {
  const all = await webNodes(t, 3, (id) => (_asked, response) => void response.end(id), {
    keyOf: ({ socket }) => String(socket.remoteAddress),
  })
  const ask = async (port: number, localAddress: string): Promise<string> => {
    const [answer] = (await once(request({ port, localAddress }).end(), 'response')) as [
      IncomingMessage,
    ]
    return String((await answer.toArray()).join(''))
  }
  for (let i = 2; i < 12; i++) {
    const address = `127.0.0.${i}`
    const owner = all[0].ring.owner(address)?.member.id
    const said = await Promise.all(all.map(({ port }) => ask(port, address)))
    t.same(said, [owner, owner, owner])
  }
})

t.test(
  'an upgrade is closed when the owner rejects it or the client has disconnected',
  async (t) => {
    const all = await webNodes(t, 2, () => () => {}, {
      upgrade: (_asked, socket) => {
        socket.write('HTTP/1.1 403 Forbidden\r\ncontent-length: 100\r\n\r\nhalf')
        setTimeout(() => socket.destroy(), 100)
      },
    })
    const head = `GET ${pathOf(all[0].ring, 'm1')} HTTP/1.1\r\nhost: x\r\n`
    const answer = await raw(
      all[0].port,
      `${head}connection: upgrade\r\nupgrade: websocket\r\n\r\n`,
    )
    t.match(
      answer,
      /403 Forbidden[^]*half$/,
      'the client receives the truncated response as the owner sent it',
    )
    const [gone, far] = [0, 1].map(() => new Duplex({ read() {}, write() {} }))
    gone.destroy()
    joinSockets({ socket: gone, head: Buffer.of(), upgrade: 'websocket' }, far, 101, {})
    t.ok(far.destroyed)
    // HTTP requires a 101 response to name the new protocol. If the service does not name one, gyre
    // uses the protocol that the client requested.
    const said: string[] = []
    const write = (part: unknown, _encoding: unknown, done: () => void): void => {
      said.push(String(part))
      done()
    }
    const [client, service] = [0, 1].map(() => new Duplex({ read() {}, write }))
    joinSockets({ socket: client, head: Buffer.of(), upgrade: 'lines/1' }, service, 101, {})
    t.match(said[0], /^HTTP\/1.1 101 [^]*upgrade: lines\/1\r\n/)
    for (const one of [client, service]) one.destroy()
  },
)

t.test('the connection remains usable after a large upload is rejected early', async (t) => {
  const behind = createServer((asked, response) => {
    if (asked.method === 'GET') return void response.end('fine')
    response.writeHead(413, { 'content-length': 0 }).end()
  })
  behind.listen(0, '127.0.0.1')
  await once(behind, 'listening')
  const service = new LocalServiceHttpClient(
    `http://127.0.0.1:${(behind.address() as AddressInfo).port}`,
  )
  const front = createServer((...exchange) => void service.answer(...exchange, undefined))
  front.listen(0, '127.0.0.1')
  await once(front, 'listening')
  t.teardown(() => {
    service.close()
    for (const one of [front, behind]) one.close()
  })
  const length = 20_000_000
  const client = connect((front.address() as AddressInfo).port, '127.0.0.1')
  client.write(`POST / HTTP/1.1\r\nhost: x\r\ncontent-length: ${length}\r\n\r\n`)
  client.write(Buffer.alloc(length))
  client.write('GET / HTTP/1.1\r\nhost: x\r\nconnection: close\r\n\r\n')
  let said = ''
  for await (const part of client) said += String(part)
  t.match(said, /^HTTP\/1.1 413[^]*HTTP\/1.1 200[^]*fine/)
})

t.test(
  'the timeout restarts when an owner dies, so that the next owner can be tried',
  async (t) => {
    const ring = { peers: { hasLeft: () => false, isIsolated: () => false } } as never
    const seeking = new OwnerSearch({ ring, timeoutMs: 2_000, isTimeoutSet: true }, 'key')
    await sleep(2_100)
    t.equal(seeking.leftMs, 0)
    seeking.lost({ id: 'a' } as never)
    t.notOk(seeking.isExhausted)
    t.ok(seeking.leftMs > 0)
  },
)
