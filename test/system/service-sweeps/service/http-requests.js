import { once } from 'node:events'
import { createServer, request as httpRequest } from 'node:http'
import { text } from 'node:stream/consumers'
import { WebSocketServer } from 'ws'
import { sendLoad } from './handler.js'
import { SocketClients } from './socket-clients.js'

const PORT = 8080
const SOCKET_KEYS = ['k0', 'room']

/** A URL has the form /KEY/ID or /KEY/ID/quick. */
function requestOf(path) {
  const [, key, id, quick] = path.split('/')
  return { key, id: Number(id), isQuick: quick !== undefined }
}

/** Serves HTTP and WebSockets behind a load balancer, and stops with `gracefulStop`. */
export function httpRequests(run) {
  const { uses, gyre } = run
  const { timeoutMs, fetchMs = timeoutMs } = run.options
  const clients = new SocketClients(run)
  const received = new Map(SOCKET_KEYS.map((key) => [key, []]))

  function fetchListener({ ring, local }) {
    const parse = ({ url }) => requestOf(new URL(url).pathname)
    const keyOf = (request) => parse(request).key
    const routed = gyre.fetchOnRing(ring, { keyOf, timeoutMs: fetchMs }, async (request, own) => {
      await local.handle(parse(request), own, request.signal)
      return new Response('done')
    })
    return async (incoming, outgoing) => {
      const init = { method: incoming.method, body: (await text(incoming)) || null }
      const response = await routed(new Request(`http://service${incoming.url}`, init))
      outgoing.writeHead(response.status).end(await response.text())
    }
  }

  function upgradeHandler({ local }) {
    const server = new WebSocketServer({ noServer: true })
    return (request, socket, head, own) => {
      const { key } = requestOf(request.url)
      const accept = (object) => {
        server.handleUpgrade(request, socket, head, (client) => {
          client.on('error', (error) => run.fail('WebSocket error', error.message))
          client.on('message', (data) => {
            received.get(key).push(`${data}`)
            local.write?.(own.slot)
            object?.write()
          })
        })
      }
      return local.objects === undefined ? accept() : local.objects.attach(key, socket, accept)
    }
  }

  function proxyListener(member) {
    const options = {
      keyOf: gyre.pathPart(1),
      timeoutMs,
      addressOf: uses.addressOf ? ({ id }) => `node-${id[1]}:${PORT}` : undefined,
      tls: uses.addressOf ? false : undefined,
      upgrade: uses.sockets ? upgradeHandler(member) : undefined,
    }
    const { ring, local } = member
    return gyre.httpOnRing(ring, options, async (request, response, own) => {
      await text(request)
      if (uses.streams && request.method === 'POST') {
        response.writeHead(200, { 'content-type': 'text/event-stream' }).write(':\n')
      }
      await local.handle(requestOf(request.url), own, own.signal)
      response.end('done')
    })
  }

  function open(member) {
    const listener = uses.fetch ? fetchListener(member) : proxyListener(member)
    const server = createServer(listener).listen(PORT)
    if (listener.upgrade !== undefined) server.on('upgrade', listener.upgrade)
    member.local.stop = gyre.gracefulStop(member.cluster, server, { timeoutMs })
  }

  async function send({ node }, { key, id, isQuick }) {
    const url = `http://${node.id}:${PORT}/${key}/${id}${isQuick ? '/quick' : ''}`
    const method = uses.posts && id % 2 === 1 ? 'POST' : 'GET'
    const request = httpRequest(url, { agent: false, method }).on('error', () => {})
    request.end(method === 'POST' ? 'x'.repeat(uses.large ? 70_000 : 9) : undefined)
    const [response] = await once(request, 'response')
    const body = await text(response)
    if (body.endsWith('done')) return
    throw Object.assign(new Error(`${method} ${body.trim()}`), { code: response.statusCode })
  }

  function load() {
    if (uses.requests) sendLoad(run, 'HTTP request', send)
    if (uses.sockets && !uses.fetch) for (const key of SOCKET_KEYS) clients.start(key)
  }

  function verify() {
    for (const key of clients.sent.keys()) clients.verify(key, received.get(key))
  }

  return { open, load, verify }
}
