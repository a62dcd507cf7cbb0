// The service of the shutdown matrix. It receives gyre's functions as an argument, because the
// simulated matrix runs the source, whereas the real matrix runs the built package.
import { createServer } from 'node:http'
import { createSecureServer } from 'node:http2'
import { createServer as createTlsServer } from 'node:https'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { WebSocketServer } from 'ws'

const COOKIES = ['a=1', 'b=2']
const PAIRS = [...COOKIES.map((cookie) => ['set-cookie', cookie]), ['Connection', 'keep-alive']]
/** The ways of writing headers. All but the first insist on keep-alive. */
const HEADS = {
  plain: (response, status) => response.writeHead(status, { 'set-cookie': COOKIES }),
  object: (response, status) =>
    response.writeHead(status, 'Fine', { 'set-cookie': COOKIES, Connection: 'keep-alive' }),
  flat: (response, status) => response.writeHead(status, PAIRS.flat()),
  pairs: (response, status) => response.writeHead(status, PAIRS),
  set: (response, status) => {
    response.setHeader('set-cookie', COOKIES).setHeader('connection', 'keep-alive')
    response.statusCode = status
  },
}

function streamEvents(request, response, own) {
  response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: x\n\n')
  if (request.method === 'POST') own?.moving.addEventListener('abort', () => response.end())
}

function createApp(useCluster, onHandled) {
  return async (request, response, own) => {
    const query = Object.fromEntries(new URL(request.url, 'http://x').searchParams)
    onHandled(query.id)
    if (query.events) return streamEvents(request, response, own)
    await text(request)
    if (query.early) HEADS.plain(response, 200).write('.')
    await sleep(Number(query.ms ?? 0))
    const isOk = await useCluster(query.id, own)
    if (!query.early) HEADS[query.head ?? 'plain'](response, isOk ? 200 : 500)
    response.end(query.mb ? Buffer.alloc(query.mb * 2 ** 20) : 'ok')
  }
}

function createListeners(gyre, cluster, kind, onHandled) {
  const keyOf = gyre.pathPart(1)
  if (kind.entities) {
    class Room extends gyre.Entity {
      state = { count: 0 }
      add() {
        return ++this.state.count
      }
      onConnect() {}
    }
    const rooms = gyre.entities(cluster, 'rooms', Room, { store: gyre.memoryStore() })
    const add = (id) =>
      rooms
        .get(id)
        .add()
        .catch(() => false)
    const upgrade = gyre.entitySockets(rooms, { keyOf, authorize: () => true })
    return { ring: rooms.ring, app: createApp(add, onHandled), upgrade }
  }
  const ring = cluster.ring('users', { slots: 16 })
  const app = createApp((_id, own) => own?.check() ?? cluster.phase === 'active', onHandled)
  const sockets = new WebSocketServer({ noServer: true })
  const upgrade = (request, socket, head) =>
    sockets.handleUpgrade(request, socket, head, (client) => client.on('error', () => {}))
  if (!kind.routed) return { ring, app, upgrade }
  const addressOf = kind.addressOf && (({ meta }) => Buffer.from(meta).toString())
  const listener = gyre.httpOnRing(ring, { keyOf, upgrade, addressOf }, app)
  return { ring, app: listener, upgrade: listener.upgrade }
}

/** Serves each of the ports, and resolves with the function that stops the service. */
export async function startService(gyre, cluster, { kind, host, ports, pem }, onHandled) {
  const { ring, app, upgrade } = createListeners(gyre, cluster, kind, onHandled)
  const create = kind.http2 ? createSecureServer : kind.tls ? createTlsServer : createServer
  const servers = ports.map((port) => {
    const server = create(kind.tls ? { key: pem, cert: pem, allowHTTP1: true } : {}, app)
    Object.assign(server, {
      keepAliveTimeout: 620_000,
      maxRequestsPerSocket: kind.maxRequests ?? 0,
    })
    return server.on('upgrade', upgrade).listen(port, host)
  })
  const prepare = () => gyre.gracefulStop(cluster, servers, kind.options)
  const stop = kind.preparesLate ? () => prepare()() : prepare()
  while (!cluster.readiness().ready || ring.owned.length === 0) await sleep(100)
  await ring.settled()
  return stop
}
