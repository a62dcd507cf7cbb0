import { type IncomingMessage, type Server, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

// Some clients offer an upgrade with ordinary requests: Java's HttpClient and `curl --http2` to HTTP/2,
// and Apache HttpClient to TLS (RFC 2817). gyre declines the offer, and the request is served with HTTP/1.1.

interface UpgradingServer extends Server {
  shouldUpgradeCallback: (request: IncomingMessage) => boolean
}

interface HttpSocket extends Socket {
  readonly server: UpgradingServer
  /** The response that is being written. */
  readonly _httpMessage?: ServerResponse | null
}

const IS_NODE = !('bun' in process.versions || 'deno' in process.versions)
const decliningServers = new WeakSet<Server>()

/** Returns whether every offered protocol is only another way to carry the same HTTP request. */
export function isOptionalOffer({ headers }: IncomingMessage): boolean {
  const protocols = headers.upgrade?.match(/[^\s,]+/g)
  return protocols?.every((protocol) => /^(h2c?|http|tls)(\/|$)/i.test(protocol)) ?? false
}

/**
 * Serves a request that its server has emitted as an upgrade, and calls `close` after the response.
 * gyre first sees a user's server in such an event, so the server itself declines only later offers.
 */
export function declineOffer(request: IncomingMessage, close: () => void): void {
  const connection = request.socket as HttpSocket
  declineLaterOffers(connection.server)
  // The server no longer reacts when the client disconnects.
  connection.once('end', () => connection.end())
  connection.once('close', () => request.complete || request.destroy())
  const serveInTurn = (): void => {
    const pipelined = connection._httpMessage
    if (pipelined) pipelined.once('finish', serveInTurn)
    else serve(request, connection, close)
  }
  serveInTurn()
}

function declineLaterOffers(server: UpgradingServer): void {
  if (decliningServers.has(server)) return
  decliningServers.add(server)
  const { shouldUpgradeCallback } = server
  server.shouldUpgradeCallback = (request) =>
    !isOptionalOffer(request) && shouldUpgradeCallback.call(server, request)
}

/** The server parses no further request on this connection, so the response is the last. */
function serve(request: IncomingMessage, connection: HttpSocket, close: () => void): void {
  const { server } = connection
  const response = new ServerResponse(request)
  response.shouldKeepAlive = false
  response.assignSocket(connection)
  response.once('finish', close)
  connection.setTimeout(server.timeout).on('drain', () => response.emit('drain'))
  // On Bun and Deno, the handler could wait forever for the rest of the body.
  if (!IS_NODE && !request.complete)
    return void response.writeHead(503, { 'retry-after': '1' }).end()
  // The body parsers of Express would otherwise skip the body.
  Object.assign(request, { upgrade: false })
  if (request.headers.expect?.toLowerCase() === '100-continue') {
    if (server.emit('checkContinue', request, response)) return
    response.writeContinue()
  }
  server.emit('request', request, response)
}
