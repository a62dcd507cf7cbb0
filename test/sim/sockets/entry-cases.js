// Each case runs on real loopback sockets and under `node.exec`, and must return the same result.
import dgram from 'node:dgram'
import { once } from 'node:events'
import http2 from 'node:http2'
import { text } from 'node:stream/consumers'
import tls from 'node:tls'
import { createGzip } from 'node:zlib'
import { closedPort, errorOf, host, listen, serving, SOCKET_CASES } from './socket-cases.js'

/** Anonymous ciphers let the real sockets use TLS without a certificate. */
const TLS = { ciphers: 'aNULL:@SECLEVEL=0', maxVersion: 'TLSv1.2', rejectUnauthorized: false }

async function bound() {
  const socket = dgram.createSocket('udp4').bind(0, host)
  await once(socket, 'listening')
  return [socket, socket.address().port]
}

async function withSession(options, handler, use) {
  const server = http2.createSecureServer({ ...TLS, ...options }, handler)
  const url = `https://${host}:${await listen(server)}`
  const session = http2.connect(url, TLS)
  return use(session).finally(() => (session.destroy(), server.close()))
}

export const ENTRY_CASES = {
  ...SOCKET_CASES,
  'the default headers of fetch, a form, and a request as the options': () =>
    serving(
      async (request, response) => {
        const headers = { ...request.headers, host: '', 'content-type': '' }
        response.end(JSON.stringify([request.method, headers, /tea/.test(await text(request))]))
      },
      async (url) => {
        const body = new FormData()
        body.set('drink', 'tea')
        const options = [{ method: 'POST', body }, new Request(url, { method: 'DELETE' })]
        return Promise.all(options.map(async (one) => (await fetch(url, one)).json()))
      },
    ),
  'a request body and a compressed response that never finish': () =>
    serving(
      (request, response) => {
        const gzip = createGzip()
        gzip.pipe(response.setHeader('content-encoding', 'gzip'))
        request.on('data', (data) => gzip.write(data, () => gzip.flush()))
      },
      async (url) => {
        const body = new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from('part')) })
        const reply = await fetch(url, { method: 'POST', body, duplex: 'half' })
        return Buffer.from((await reply.body.getReader().read()).value).toString()
      },
    ),
  'the errors of fetch for a closed connection and an invalid URL': () =>
    serving(
      (request) => request.socket.end(),
      (url) =>
        Promise.all([url, 'invalid'].map((one) => fetch(one).catch(({ cause }) => cause.code))),
    ),
  'a large exchange over HTTP/2 with TLS': () =>
    withSession(
      { allowHTTP1: true },
      (request, response) =>
        request.pipe(response.writeHead(200, { peer: request.socket.remoteAddress })),
      async (session) => {
        const stream = session.request({ ':method': 'POST' }).end('x'.repeat(500_000))
        const [[{ peer }], { length }] = await Promise.all([once(stream, 'response'), text(stream)])
        return [peer, length, session.alpnProtocol, session.encrypted]
      },
    ),
  'the timeouts of HTTP/2': () =>
    withSession(
      {},
      (request, response) =>
        request.url === '/' || response.setTimeout(5, () => response.end('late')),
      async (session) => {
        await once(session.request().setTimeout(5), 'timeout')
        await once(session.setTimeout(5), 'timeout')
        return text(session.setTimeout(0).request({ ':path': '/limited' }))
      },
    ),
  async 'an HTTP/2 session without a server'() {
    const session = http2.connect(`http://${host}:${await closedPort()}`)
    return [session.connecting, await once(session, 'connect').then(String, ({ code }) => code)]
  },
  async 'the choice of an application protocol'() {
    const options = { ...TLS, ALPNProtocols: ['h2', 'http/1.1'] }
    const server = tls.createServer(options, (socket) => socket.end(`${socket.alpnProtocol}`))
    const port = await listen(server)
    const offer = async (ALPNProtocols) => {
      const socket = tls.connect({ ...TLS, host, port, ALPNProtocols })
      return [await text(socket), socket.alpnProtocol]
    }
    const offers = [undefined, ['http/1.1'], ['http/1.1', 'h2']]
    return Promise.all(offers.map(offer)).finally(() => server.close())
  },
  async 'a datagram and its reply'() {
    const [server, port] = await bound()
    const client = new dgram.Socket('udp4').unref()
    const sent = new Promise((resolve) => client.send(['a', 'b'], port, (...all) => resolve(all)))
    const [bytes, from] = await once(server, 'message')
    server.send('', from.port, from.address)
    const [, { size }] = await once(client, 'message')
    for (const socket of [server, client]) socket.close()
    return [await sent, String(bytes), { ...from, port: 0 }, size]
  },
  async 'a connected UDP socket, which ignores other senders'() {
    const [[socket, port], [peer, peerPort], [stranger]] = await Promise.all([
      bound(),
      bound(),
      bound(),
    ])
    await new Promise((resolve) => socket.connect(peerPort, host, resolve))
    const received = once(socket, 'message')
    stranger.send('stranger', port, host, () => peer.send('peer', port, host))
    const [bytes] = await received
    for (const one of [socket, peer, stranger]) one.close()
    return String(bytes)
  },
  async 'the use of an unbound and of a closed UDP socket'() {
    const socket = dgram.createSocket('udp4')
    const codes = []
    for (const use of [() => socket.address(), () => socket.close().bind(0, host)]) {
      try {
        use()
      } catch ({ code }) {
        codes.push(code)
      }
    }
    return codes
  },
  async 'a UDP socket with its own lookup function'() {
    const [server, port] = await bound()
    const names = []
    const lookup = (name, _family, done) => (names.push(name), done(null, host))
    const client = dgram.createSocket({ type: 'udp4', lookup })
    client.send('beat', port, 'localhost')
    const [bytes] = await once(server, 'message')
    for (const socket of [server, client]) socket.close()
    return [String(bytes), names.at(-1)]
  },
  async 'the errors of UDP sockets'() {
    const [server, port] = await bound()
    const client = dgram.createSocket('udp4')
    const errors = [await errorOf(client.bind(port, host))]
    await new Promise((resolve) => client.connect(port, host, resolve))
    errors.push(await new Promise((resolve) => client.send(Buffer.alloc(65_508), resolve)))
    await once(server.close(), 'close')
    client.send('x')
    errors.push(await errorOf(client))
    const { address } = client.remoteAddress()
    client.disconnect()
    return [errors.map(({ code, syscall }) => [code, syscall]), address, client.close().type]
  },
}
