import { clearTimeout, setTimeout } from 'node:timers'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { STATUS_CODES, type Server } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Dispatcher } from 'undici'
import type { Member, SlotContext, RingKey } from '../../index.js'
import { keyOfHash } from '../../ring/index.js'
import {
  relayedResponseHeaders,
  MISDIRECTED,
  ownerHeader,
  parseOwnerHeader,
  restoreClientAddress,
  takeInternalHeaders,
} from './headers.js'
import { type ListenerDeps, otherOwner, runIfOwner } from './listener-options.js'
import { OwnerSearch } from './owner-search.js'
import type { ForwardingOptions } from './peer-http-client.js'

/** A WebSocket close frame with status 1012, "service restart" (RFC 6455, section 5.5.1). */
export const SERVICE_RESTART: Buffer = Buffer.from([0x88, 0x02, 0x03, 0xf4])

/**
 * The response that tells a client to retry its upgrade request. It is used only if no other
 * response has been sent yet.
 */
const RETRY_RESPONSE =
  'HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nconnection: close\r\n\r\n'
const HEAD_END = '\r\n\r\n'
/** The length of a status line up to the end of the status code, as in `HTTP/1.1 101`. */
const STATUS_CHARS = 12

/**
 * Tracks the bytes written to the client of an upgraded connection, so that the connection can be
 * closed cleanly at any time. How it is closed depends on what has been written. Before the
 * handshake response, the client receives a 503. Between two WebSocket frames, it receives a close
 * frame. In the middle of a frame, the socket is simply closed (RFC 6455, section 5.5).
 */
class UpgradedSocketTracker {
  isEnded = false
  private readonly socket: Duplex
  private readonly isWebSocket: boolean
  /**
   * Whether the next bytes belong to the HTTP response head, to WebSocket frames, or to another
   * protocol.
   */
  private phase: 'answer' | 'frames' | 'other' = 'answer'
  /** The start of the response, up to and including its status code. */
  private status = ''
  private tail = ''
  /** The bytes of the current frame header that have been written so far. */
  private head: number[] = []
  /** The number of payload bytes of the current frame that have not been written yet. */
  private missing = 0

  constructor({ headers }: IncomingMessage, socket: Duplex) {
    this.isWebSocket = headers.upgrade?.toLowerCase() === 'websocket'
    this.socket = socket
    const write = socket.write.bind(socket) as (...args: unknown[]) => boolean
    const follow = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      if (this.isEnded) {
        // Report the failed write only through its callback. Emitting an `error` event would
        // destroy the socket before a slow client has read the close frame.
        const done = rest.at(-1)
        if (typeof done === 'function')
          process.nextTick(
            done,
            new Error('the connection was closed to force the client to reconnect'),
          )
        return false
      }
      this.add(typeof chunk === 'string' ? Buffer.from(chunk, rest[0] as 'utf8') : chunk)
      return write(chunk, ...rest)
    }
    socket.write = follow as Duplex['write']
  }

  /**
   * Closes the connection so that the client reconnects. Later writes to the socket are dropped.
   */
  end(): void {
    if (this.isEnded || this.socket.writableEnded) return
    this.isEnded = true
    const isBetween = this.phase === 'frames' && this.missing === 0 && this.head.length === 0
    if (this.status === '') this.socket.end(RETRY_RESPONSE)
    else this.socket.end(isBetween ? SERVICE_RESTART : undefined)
  }

  private add(bytes: Uint8Array): void {
    let at = this.phase === 'answer' ? this.endOfHead(bytes) : 0
    while (this.phase === 'frames' && at < bytes.length) {
      if (this.missing === 0) {
        this.head.push(bytes[at++])
        const length = payloadOf(this.head)
        if (length !== undefined) [this.missing, this.head] = [length, []]
      } else {
        const sent = Math.min(this.missing, bytes.length - at)
        this.missing -= sent
        at += sent
      }
    }
  }

  /**
   * Returns the offset just after the head of the final HTTP response, or the chunk's length if the
   * head is incomplete.
   */
  private endOfHead(bytes: Uint8Array): number {
    const part = Buffer.from(bytes).toString('latin1')
    const text = this.tail + part
    const end = text.indexOf(HEAD_END)
    this.status = (this.status + part).slice(0, STATUS_CHARS)
    const at = end + HEAD_END.length - this.tail.length
    this.tail = text.slice(1 - HEAD_END.length)
    if (end < 0) return bytes.length
    // Skip interim responses such as 103 Early Hints.
    if (/ 1(?!01)/.test(this.status)) {
      this.status = this.tail = ''
      return this.endOfHead(bytes.subarray(at))
    }
    this.phase = this.isWebSocket && this.status.endsWith('101') ? 'frames' : 'other'
    return at
  }
}

/**
 * Returns the payload length in a frame header, or undefined if the header is incomplete. Servers
 * never mask frames (RFC 6455, section 5.1).
 */
function payloadOf([, first, ...longer]: readonly number[]): number | undefined {
  if (first === undefined || first < 126) return first
  if (longer.length < (first === 126 ? 2 : 8)) return undefined
  return longer.reduce((sum, byte) => 256 * sum + byte, 0)
}

/** The tracker of each client socket that has requested an upgrade. */
const trackers = new WeakMap<Duplex, UpgradedSocketTracker>()

/** Closes an upgraded connection so that its client reconnects. */
export function endUpgraded(socket: Duplex): void {
  trackers.get(socket)?.end()
}

/**
 * How long to wait for the client to close its side of a connection after this member has closed
 * the server side.
 */
const CLIENT_END_MS = 5_000

/**
 * Returns whether the request is an ordinary request that merely offers an upgrade to cleartext
 * HTTP/2.
 */
export function offersHttp2({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'h2c'
}

/** The headers with which a client offers a protocol upgrade. */
const OFFER: ReadonlySet<string> = new Set(['upgrade', 'connection', 'http2-settings'])

/** Routes an upgrade request, such as a WebSocket handshake, to the owner of its key. */
export class UpgradeRouter {
  private readonly deps: ListenerDeps
  private readonly request: IncomingMessage
  private readonly socket: Duplex
  private readonly head: Buffer
  private readonly isFromPeer: boolean
  /** The routing key that the forwarding member sent, if any. */
  private readonly forwardedKey: RingKey | undefined

  constructor(deps: ListenerDeps, request: IncomingMessage, socket: Duplex, head: Buffer) {
    this.deps = deps
    this.request = request
    this.socket = socket
    this.head = head
    const { peer, hash, from } = takeInternalHeaders(request)
    this.isFromPeer = peer === deps.ring.peers.tokens.own
    if (this.isFromPeer && from !== undefined) restoreClientAddress(request, from)
    this.forwardedKey = this.isFromPeer && Number.isInteger(hash) ? keyOfHash(hash) : undefined
  }

  /** Handles or forwards the upgrade request. Never rejects. */
  async run(): Promise<void> {
    const { request, deps: parts } = this
    if (offersHttp2(request)) return this.decline()
    this.socket.on('error', () => this.socket.destroy())
    trackers.set(this.socket, new UpgradedSocketTracker(request, this.socket))
    let key: RingKey | undefined
    try {
      key = this.forwardedKey ?? parts.keyOf(request)
      if (key !== undefined) parts.ring.slotOf(key)
    } catch {
      return this.answer(400)
    }
    try {
      if (key === undefined) await this.handle(undefined)
      else await this.route(key)
    } catch (error) {
      parts.ring.peers.fault(error)
      this.answer(500)
    }
  }

  /**
   * Declines an offer to upgrade to HTTP/2. Some clients include this offer in every request. The
   * request is passed back to the server without the upgrade headers, and is handled as an ordinary
   * request.
   */
  private decline(): void {
    const { request, socket, head } = this
    const lines = [`${request.method} ${request.url} HTTP/${request.httpVersion}`]
    for (let i = 0; i < request.rawHeaders.length; i += 2) {
      const [name, value] = request.rawHeaders.slice(i, i + 2)
      if (!OFFER.has(name.toLowerCase())) lines.push(`${name}: ${value}`)
    }
    socket.unshift(Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`, 'latin1'), head]))
    const { server } = socket as Duplex & { readonly server: Server }
    server.emit('connection', socket)
  }

  private async route(key: RingKey): Promise<void> {
    const { deps: parts, socket } = this
    if (await this.tryLocally(key)) return
    const search = new OwnerSearch(parts.ring, key, parts.timeoutMs)
    if (this.isFromPeer) return this.answer(MISDIRECTED, ownerHeader(otherOwner(parts.ring, key)))
    while (search.leftMs > 0 && !socket.destroyed) {
      const owner = search.next()
      if (owner !== undefined && (await this.tryOwner(owner, key, search))) return
      if (owner === undefined && parts.ring.closed) break
      if (search.losses > 1) return this.answer(502, { 'retry-after': '1' })
      await search.pause()
      if (await this.tryLocally(key)) return
    }
    if (!socket.destroyed && search.leftMs === 0) parts.unowned.report(search.failure)
    this.answer(503, { 'retry-after': '1' })
  }

  /**
   * Passes the connection to the user's handler if this member owns the routing key. Resolves with
   * true if the connection was handled.
   */
  private tryLocally(key: RingKey): Promise<boolean> {
    return runIfOwner(this.deps, key, (own) => this.handle(own))
  }

  /**
   * Calls the user's upgrade handler, and resolves when the connection has closed. The connection
   * is closed as soon as its slot is about to move.
   */
  private async handle(own: SlotContext | undefined): Promise<void> {
    const { request, socket, head, deps: parts } = this
    if (parts.upgrade === undefined) return this.answer(400)
    const closed = new Promise<void>((resolve) => void socket.once('close', () => resolve()))
    const isMoving = own?.moving.aborted
    own?.moving.addEventListener('abort', this.disconnectClient)
    await parts.upgrade(request, socket, head, own as SlotContext)
    if (isMoving) this.disconnectClient()
    if (!socket.destroyed) await closed
    own?.moving.removeEventListener('abort', this.disconnectClient)
  }

  /** Closes the connection so that the client reconnects and reaches the new owner. */
  private readonly disconnectClient = (): void => endUpgraded(this.socket)

  /**
   * Forwards the upgrade request to another member. Resolves with false if the request should be
   * retried.
   */
  private async tryOwner(owner: Member, key: RingKey, search: OwnerSearch): Promise<boolean> {
    const options = await this.deps.upstream.optionsFor(owner, this.request, key)
    if (options !== undefined) return this.connect(owner, options, search)
    search.unreached(owner)
    return false
  }

  /**
   * Sends the request to the owner, and pipes the two sockets together if the owner upgrades.
   * Returns false if the request should be retried.
   */
  private connect(owner: Member, passed: ForwardingOptions, search: OwnerSearch): Promise<boolean> {
    const { request, socket } = this
    const { upstream } = this.deps
    const { upgrade = 'websocket' } = request.headers
    return new Promise((resolve) => {
      let controller: Dispatcher.DispatchController | undefined
      let ownerSocket: Duplex | undefined
      let [isRefused, isAnswered] = [false, false]
      const waiting = {
        abort: (why: string): void => {
          if (ownerSocket === undefined) return controller?.abort(new Error(why))
          upstream.forget(waiting)
          ownerSocket.destroy()
          this.disconnectClient()
        },
        leave: (): void => void (ownerSocket && waiting.abort('')),
      }
      const deadline = setTimeout(
        () => waiting.abort('the owner did not respond in time'),
        search.leftMs,
      )
      const close = (): void => {
        upstream.forget(waiting)
        waiting.abort('the client disconnected')
      }
      const settle = (isDone: boolean): void => {
        clearTimeout(deadline)
        if (ownerSocket === undefined) upstream.forget(waiting)
        if (!isDone) socket.off('close', close)
        resolve(isDone)
      }
      upstream.watch(waiting, owner.id)
      socket.once('close', close)
      const handler: Dispatcher.DispatchHandler = {
        onRequestStart: (started) => {
          controller = started
          if (socket.destroyed) close()
        },
        onRequestUpgrade: (_controller, status, headers, upgraded) => {
          ownerSocket = upgraded
          joinSockets({ socket, head: this.head, upgrade }, upgraded, status, headers)
          settle(true)
        },
        onResponseStart: (_controller, status, headers) => {
          if (status < 200) return
          const refusal = parseOwnerHeader(status, headers)
          ;[isRefused, isAnswered] = [refusal !== undefined, refusal === undefined]
          if (refusal !== undefined) search.refused(owner, refusal)
          else
            writeResponseHead(this.socket, status, {
              ...relayedResponseHeaders(headers),
              connection: 'close',
            })
          settle(!isRefused)
        },
        onResponseData: (started, chunk) =>
          void (isRefused || writeResponseChunk(socket, chunk, started)),
        onResponseEnd: () => void (isRefused || endUnread(socket)),
        onResponseError: () => {
          if (isAnswered) return void socket.destroy()
          if (controller === undefined) search.unreached(owner)
          else search.lost(owner)
          settle(false)
        },
      }
      upstream.agent.dispatch({ ...passed, upgrade }, handler)
    })
  }

  /** Rejects the upgrade with an empty response, and closes the connection. */
  private answer(status: number, headers: IncomingHttpHeaders = {}): void {
    writeResponseHead(this.socket, status, {
      ...headers,
      connection: 'close',
      'content-length': '0',
    })
    endUnread(this.socket)
  }
}

/**
 * Completes the client's upgrade handshake, and pipes its socket to and from the upstream socket.
 */
export function joinSockets(
  client: { readonly socket: Duplex; readonly head: Buffer; readonly upgrade: string | undefined },
  ownerSocket: Duplex,
  status: number,
  headers: IncomingHttpHeaders,
): void {
  const { socket, head, upgrade } = client
  // The client may already have disconnected, and `close` is not emitted twice.
  if (socket.destroyed) return void ownerSocket.destroy()
  // The upstream server's `Upgrade` header names the protocol that it selected from the client's
  // list.
  const chosen = headers.upgrade ?? upgrade
  writeResponseHead(socket, status, {
    ...relayedResponseHeaders(headers),
    connection: 'upgrade',
    upgrade: chosen,
  })
  ownerSocket.write(head)
  ownerSocket.pipe(socket).pipe(ownerSocket)
  ownerSocket.on('error', () => ownerSocket.destroy())
  ownerSocket.on('close', () => endUnread(socket))
  socket.once('close', () => void ownerSocket.destroy())
}

/** Writes the status line and headers of an HTTP response to a raw socket. */
export function writeResponseHead(
  socket: Duplex,
  status: number,
  headers: IncomingHttpHeaders,
): void {
  const lines = Object.entries(headers).flatMap(([name, value]) => {
    return [value].flat().map((one) => `${name}: ${one}`)
  })
  const first = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`
  socket.write(`${[first, ...lines].join('\r\n')}\r\n\r\n`)
}

/**
 * Writes a chunk of a response body to a raw socket, and pauses the upstream response under
 * backpressure.
 */
export function writeResponseChunk(
  socket: Duplex,
  chunk: Buffer,
  controller: Dispatcher.DispatchController,
): void {
  if (socket.write(chunk)) return
  controller.pause()
  socket.once('drain', () => controller.resume())
}

/**
 * Closes a connection that has no reader. Incoming data is discarded, because unread data would
 * keep the connection open.
 */
export function endUnread(socket: Duplex): void {
  if (socket.destroyed) return
  // Start the timeout only after all data has been flushed, so that a slow client still receives
  // everything.
  socket.resume().end(() => {
    const timer = setTimeout(() => socket.destroy(), CLIENT_END_MS).unref()
    socket.once('close', () => clearTimeout(timer))
  })
}
