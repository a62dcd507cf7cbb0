import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { connect } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import express from 'express'
import t from 'tap'
import { raw } from '../../support/raw.js'
import { until } from '../../support/until.js'
import { pathOf, webNodes } from '../../support/web-nodes.js'

// gyre serves a server's first offer of HTTP/2 or TLS, and the server itself declines the later offers.

const OFFER = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAM' }
const LARGE = 'x'.repeat(8_000_000)

const echo = () => async (asked, response) => {
  const body = await text(asked).catch(() => undefined)
  if (body !== undefined) Readable.from([body, '.']).pipe(response)
}

const headOf = (path, protocol, ...headers) =>
  [`POST ${path} HTTP/1.1`, 'host: a', 'connection: upgrade', `upgrade: ${protocol}`, ...headers]
    .join('\r\n')
    .concat('\r\n\r\n')

/** For each way to send a body: the body, the headers, and the function that writes the body. */
const BODIES = {
  'no body': ['', {}, (sent) => sent.end()],
  'a body that arrives with the headers': ['body', {}, (sent) => sent.end('body')],
  'a body that arrives later': [
    'body',
    { 'content-length': 4 },
    (sent) => sleep(50, sent.flushHeaders()).then(() => sent.end('body')),
  ],
  'a large chunked body': [LARGE, {}, (sent) => Readable.from([LARGE, '']).pipe(sent)],
  'Expect: 100-continue': [
    'body',
    { expect: '100-continue' },
    (sent) => sent.once('continue', () => sent.end('body')),
  ],
}

for (const [name, [body, headers, write]] of Object.entries(BODIES)) {
  t.test(`an offer with ${name} is served by the owner and via a relay`, async (t) => {
    const all = await webNodes(t, 2, echo)
    const path = pathOf(all[0].ring, 'm0')
    for (const { port } of all) {
      const agent = new Agent({ keepAlive: true, maxSockets: 1 })
      t.teardown(() => agent.destroy())
      const reused = []
      for (let i = 0; i < 3; i++) {
        const options = { host: '127.0.0.1', port, path, agent, method: 'POST' }
        const sent = request({ ...options, headers: { ...OFFER, ...headers } })
        write(sent)
        const [response] = await once(sent, 'response')
        t.ok((await text(response)) === `${body}.`, 'the handler has received the body')
        reused.push(sent.reusedSocket)
      }
      t.same(reused, [false, false, true], 'only the first offer closes its connection')
    }
  })
}

t.test('only an offer of other ways to carry HTTP is served as an ordinary request', async (t) => {
  const upgrade = (_asked, socket) =>
    void socket.end('HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n').resume()
  const all = await webNodes(t, 2, echo, { upgrade })
  const statuses = {
    200: ['TLS/1.2', 'tls', 'TLS/1.3, TLS/1.2,HTTP/1.1', 'HTTP/2.0', 'H2C', 'h2', 'h2c, TLS/1.0'],
    403: ['websocket', 'h2c, websocket', 'SPDY/3.1', 'tcp', 'https-tunnel'],
  }
  for (const [status, protocols] of Object.entries(statuses)) {
    for (const [protocol, { port }] of protocols.flatMap((one) => all.map((to) => [one, to]))) {
      const head = headOf(pathOf(all[0].ring, 'm0'), protocol, 'connection: close')
      t.match(await raw(port, head), `HTTP/1.1 ${status}`, protocol)
    }
  }
})

t.test("Express parses an offer's body", async (t) => {
  const app = express().use(express.text({ type: () => true, limit: Infinity }))
  app.use((asked, response) => response.send(`${asked.body}.`))
  for (const [body, headers, write] of Object.values(BODIES).slice(1)) {
    const [{ port }] = await webNodes(t, 1, () => app)
    const options = { host: '127.0.0.1', port, method: 'POST' }
    const sent = request({ ...options, headers: { ...OFFER, ...headers } })
    write(sent)
    const [response] = await once(sent, 'response')
    t.ok((await text(response)) === `${body}.`, 'the handler has received the body')
  }
})

t.test("a server's checkContinue listener can reject an offer's body", async (t) => {
  const [{ server, port }] = await webNodes(t, 1, echo)
  server.on('checkContinue', (_asked, response) => response.writeHead(413).end())
  const head = headOf('/', 'h2c', 'content-length: 4', 'expect: 100-continue')
  t.match(await raw(port, head), /^HTTP\/1.1 413/)
})

t.test('a pipelined offer is served after the request before it', async (t) => {
  const [{ port }] = await webNodes(t, 1, echo)
  const first = 'POST / HTTP/1.1\r\nhost: a\r\ncontent-length: 3\r\n\r\none'
  t.match(await raw(port, `${first}${headOf('/', 'h2c', 'content-length: 3')}two`), /one[^]*two/)
})

t.test('a client that disconnects during its body aborts the request', async (t) => {
  for (const disconnect of ['destroy', 'resetAndDestroy']) {
    let outcome
    const [{ port }] = await webNodes(t, 1, () => async (asked) => {
      outcome = 'reading'
      outcome = await text(asked).catch(() => 'aborted')
    })
    const client = connect(port, '127.0.0.1')
    client.write(`${headOf('/', 'h2c', 'content-length: 4')}bo`)
    await until(() => outcome === 'reading')
    client[disconnect]()
    await until(() => outcome !== 'reading')
    t.equal(outcome, 'aborted')
  }
})

t.test('a client that disconnects before its response closes the response', async (t) => {
  for (const pieces of [['body'], ['bo', 'dy']]) {
    let state
    const [{ port }] = await webNodes(t, 1, () => async (asked, response) => {
      response.once('close', () => (state = 'closed'))
      state = 'reading'
      state = await text(asked)
    })
    const client = connect(port, '127.0.0.1')
    client.write(headOf('/', 'h2c', 'content-length: 4') + pieces[0])
    await until(() => state !== undefined)
    client.write(pieces[1] ?? '')
    await until(() => state === 'body')
    client.destroy()
    await t.resolves(until(() => state === 'closed'))
  }
})

t.test('a malformed body does not harm the next request', async (t) => {
  const [{ port, server }] = await webNodes(t, 1, echo)
  const client = connect(port, '127.0.0.1')
  client.write(headOf('/', 'h2c', 'transfer-encoding: chunked'))
  const [accepted] = await once(server, 'connection')
  await until(() => accepted.bytesRead > 0)
  await once(client.end('not a chunk\r\n').resume(), 'close')
  t.match(await raw(port, 'GET / HTTP/1.0\r\n\r\n'), /^HTTP\/1.1 200/)
})

t.test('another upgrade with an unfinished body reaches the upgrade handler', async (t) => {
  const upgrade = (_asked, socket) =>
    void socket.end('HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n').resume()
  const all = await webNodes(t, 2, echo, { upgrade })
  const head = headOf(pathOf(all[0].ring, 'm0'), 'websocket', 'content-length: 4')
  for (const { port } of all) t.match(await raw(port, head), /^HTTP\/1.1 403/)
})
