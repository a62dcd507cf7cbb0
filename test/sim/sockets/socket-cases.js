// Each case runs on real loopback sockets and in a simulation, and must return the same result.
import { AsyncLocalStorage } from 'node:async_hooks'
import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { text } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { WebSocket, WebSocketServer } from 'ws'

export const host = '127.0.0.1'
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms))
export const errorOf = async (emitter) => (await once(emitter, 'error'))[0]

export async function listen(server) {
  await once(server.listen(0, host).unref(), 'listening')
  return server.address().port
}

async function pair(options = {}) {
  const server = net.createServer(options)
  const client = net.connect({ ...options, host, port: await listen(server) })
  const [[peer]] = await Promise.all([once(server, 'connection'), once(client, 'connect')])
  server.close()
  return [client, peer]
}

/** Resolves with the events of a socket once it has closed. */
function eventsOf(socket) {
  const events = []
  for (const name of ['connect', 'ready', 'data', 'end', 'timeout', 'error', 'close']) {
    socket.on(name, (value) => events.push(`${name} ${value?.code ?? value ?? ''}`.trim()))
  }
  return new Promise((resolve) => socket.on('close', () => resolve(events)))
}

export async function serving(handler, use) {
  const server = http.createServer(handler)
  const port = await listen(server)
  return use(`http://${host}:${port}`, server).finally(() => server.close().closeAllConnections())
}

export async function closedPort() {
  const server = net.createServer()
  const port = await listen(server)
  await once(server.close(), 'close')
  return port
}

export const SOCKET_CASES = {
  async 'data that is written before the connection opens'() {
    const server = net.createServer((socket) => socket.pipe(socket))
    const client = net.connect(await listen(server), host).end('c3a9', 'hex')
    const before = [client.readyState, client.pending]
    const events = await eventsOf(client)
    server.close()
    return [before, events, client.bytesRead, client.bytesWritten, client.readyState]
  },
  async addresses() {
    const [client, peer] = await pair()
    const isMirrored = client.localPort === peer.remotePort && client.remotePort === peer.localPort
    client.end()
    return [isMirrored, client.remoteAddress, peer.remoteFamily, client.pending]
  },
  async 'small writes that arrive before the peer reads'() {
    const [client, peer] = await pair({ pauseOnConnect: true, noDelay: true })
    client.write('a')
    client.write('b')
    await sleep(5)
    await once(client.end('c'), 'finish')
    await sleep(20)
    return eventsOf(peer.resume())
  },
  async 'the onread option with small buffers and a pause'() {
    const server = net.createServer((socket) => socket.end('abcdefgh'))
    const parts = []
    const callback = (length, bytes) => {
      parts.push(bytes.subarray(0, length))
      setTimeout(() => parts.push('resumed') && client.resume(), 1)
      return false
    }
    const onread = { buffer: () => Buffer.alloc(3), callback }
    const client = net.connect({ host, port: await listen(server), onread })
    return [await eventsOf(client), parts.map(String), server.close().listening]
  },
  async 'the onread option with one reused buffer'() {
    const server = net.createServer((socket) => socket.end('abcdefgh'))
    const [buffer, parts] = [Buffer.alloc(3), []]
    const callback = (length) => parts.push(buffer.toString('utf8', 0, length))
    const client = net.connect({ host, port: await listen(server), onread: { buffer, callback } })
    return [await eventsOf(client), parts, server.close().listening]
  },
  async 'a half-close'() {
    const [client, peer] = await pair({ allowHalfOpen: true })
    client.end()
    await once(peer.resume(), 'end')
    const state = peer.readyState
    peer.end('late')
    return [state, await eventsOf(client)]
  },
  async 'a reset'() {
    const [client, peer] = await pair()
    return Promise.all([eventsOf(client), eventsOf(peer.resetAndDestroy())])
  },
  async 'closing a socket with unread data'() {
    const [client, peer] = await pair({ pauseOnConnect: true })
    client.write('unread')
    await sleep(20)
    peer.destroy()
    return eventsOf(client)
  },
  async 'writing to a closed peer'() {
    const [client, peer] = await pair({ allowHalfOpen: true })
    peer.destroy()
    await once(client.resume(), 'end')
    const timer = setInterval(() => client.write('x'), 5)
    return eventsOf(client).finally(() => clearInterval(timer))
  },
  async backpressure() {
    const [client, peer] = await pair()
    const length = 48 * 2 ** 20
    const isAccepted = client.write(Buffer.alloc(length))
    const drained = once(client, 'drain').then(() => client.end())
    const early = await Promise.race([drained.then(() => 'drained'), sleep(30)])
    let received = 0
    for await (const chunk of peer) received += chunk.length
    return [isAccepted, early, received === length]
  },
  async 'a refused connection, and a second attempt on the same socket'() {
    const server = net.createServer((socket) => socket.end('hello'))
    const port = await listen(server)
    const client = net.connect(await closedPort(), host)
    const first = [...(await eventsOf(client))]
    await sleep(1)
    return [first, await eventsOf(client.connect(port, host)), server.close().listening]
  },
  async 'mistakes in listen and connect'() {
    const server = net.createServer()
    const { code, syscall } = await errorOf(net.createServer().listen(await listen(server), host))
    const calls = [
      async () => server.listen(0, host),
      async () => net.createServer().listen(70_000, host),
      async () => net.connect(70_000, host),
      async () => new net.Socket().setTimeout(-1),
    ]
    const codes = await Promise.all(calls.map((call) => call().catch((error) => error.code)))
    return [code, syscall, codes, server.close().address()]
  },
  async 'a server with a callback and a signal, and a client with a local address'() {
    const control = new AbortController()
    const server = net.createServer((socket) => socket.end('hello'))
    const { signal } = control
    await new Promise((resolve) => server.listen({ host, port: undefined, signal }, resolve))
    const { port } = server.address()
    const events = await eventsOf(net.connect({ host, port, localAddress: host }))
    control.abort()
    return [events, server.listening]
  },
  'a cancelled response body': () =>
    serving(
      (request, response) => response.write('part'),
      async (url, server) => {
        const [[, response], { body }] = await Promise.all([once(server, 'request'), fetch(url)])
        const signal = AbortSignal.timeout(20_000)
        await Promise.all([once(response, 'close', { signal }), body.cancel()])
        return response.writableEnded
      },
    ),
  async 'an idle timeout'() {
    const [client] = await pair()
    return eventsOf(client.setTimeout(10, () => client.destroy()))
  },
  async 'maxConnections, and a server that waits for its connections'() {
    const server = Object.assign(net.createServer(), { maxConnections: 1 })
    const port = await listen(server)
    const first = net.connect(port, host)
    await once(server, 'connection')
    const dropped = await eventsOf(net.connect(port, host))
    const closed = once(server.close(), 'close').then(() => 'closed')
    const early = await Promise.race([closed, sleep(10)])
    first.end()
    return [dropped, early, await closed]
  },
  async 'the async context of events'() {
    const storage = new AsyncLocalStorage()
    const [client, peer] = await storage.run('opener', pair)
    peer.end('x')
    return new Promise((resolve) => client.on('data', () => resolve(storage.getStore())))
  },
  'HTTP keep-alive': () =>
    serving(
      (request, response) => response.end(request.url),
      async (url) => {
        const results = []
        for (const path of ['/a', '/b']) {
          const request = http.get(url + path)
          const [reply] = await once(request, 'response')
          results.push([await text(reply), request.reusedSocket, Object.keys(reply.headers).sort()])
          await sleep(1)
        }
        return results
      },
    ),
  'fetch with a body, a redirect, cookies and compression': () =>
    serving(
      async (request, response) => {
        const body = await text(request)
        if (request.url === '/old') return response.writeHead(307, { location: '/new' }).end()
        response.writeHead(201, { 'set-cookie': ['a=1', 'b=2'], 'content-encoding': 'gzip' })
        response.end(gzipSync(`${request.method} ${request.headers['content-length']} ${body}`))
      },
      async (url) => {
        const reply = await fetch(`${url}/old`, { method: 'DELETE', body: 'tea' })
        const { status, statusText, redirected, headers } = reply
        const head = [status, statusText, redirected, headers.getSetCookie()]
        const forbidden = await fetch(`${url}/old`, { redirect: 'error' }).catch(String)
        const { body } = await fetch(url, { method: 'HEAD' })
        return [head, reply.url.slice(url.length), await reply.text(), forbidden, body]
      },
    ),
  'the connections of consecutive calls of fetch': () =>
    serving(
      (request, response) => response.end(`${request.socket.remotePort}`),
      async (url) => {
        const first = await (await fetch(url)).text()
        await sleep(10)
        return first === (await (await fetch(url)).text())
      },
    ),
  'the headers and methods of redirected requests'() {
    const handle = ({ method, url, headers }, response) => {
      const seen = [method, headers.authorization, headers['content-type']].join()
      response
        .writeHead(url === '/' ? 200 : Number(url.slice(1)), { seen, location: headers.to })
        .end()
    }
    const send = async (url, method, to) => {
      const headers = { to, authorization: 'secret', 'content-type': 'text/plain' }
      return (await fetch(url, { method, headers })).headers.get('seen')
    }
    return serving(handle, (url) =>
      serving(handle, async (other) => [
        await send(`${url}/302`, 'POST', url),
        await send(`${url}/307`, 'POST', other),
        await send(`${url}/303`, 'HEAD', url),
      ]),
    )
  },
  'failures of fetch': () =>
    serving(
      (request, response) => request.url === '/silent' || response.write('part'),
      async (url, server) => {
        const control = new AbortController()
        const [broken, aborted] = [await fetch(url), await fetch(url, { signal: control.signal })]
        const reading = aborted.text().catch((error) => error.name)
        control.abort()
        const late = await fetch(`${url}/silent`, { signal: AbortSignal.timeout(10) }).catch(String)
        server.closeAllConnections()
        const { cause } = await fetch(`http://${host}:${await closedPort()}`).catch(Object)
        return [await reading, late, await broken.text().catch(String), cause.code]
      },
    ),
  WebSockets: () =>
    serving(undefined, async (url, server) => {
      new WebSocketServer({ server }).on('connection', (socket) => {
        socket.on('message', (data) => socket.close(4_000, `${data.length}`))
      })
      const talk = async (Client) => {
        const socket = new Client(url.replace('http', 'ws'))
        socket.addEventListener('open', () => socket.send('x'.repeat(200_000)))
        const event = await new Promise((resolve) => socket.addEventListener('close', resolve))
        return [event.code, event.reason]
      }
      return [await talk(WebSocket), await talk(globalThis.WebSocket ?? WebSocket)]
    }),
}
