import { clearTimeout, setTimeout } from 'node:timers'
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { STATUS_CODES, type Server } from 'node:http'
import type { Duplex } from 'node:stream'
import type { Dispatcher } from 'undici'
import type { Member, SlotContext, RingKey } from '../../index.js'
import { keyOfHash } from '../../ring/index.js'
import {
  answeredHeaders,
  MISDIRECTED,
  ownerHeader,
  parseOwnerHeader,
  restoreClientAddress,
  takeInternalHeaders,
} from './headers.js'
import { type ListenerDeps, otherOwner, runIfOwner } from './listener-options.js'
import { OwnerSearch } from './owner-search.js'
import type { ForwardingOptions } from './peer-http-client.js'

/**
 * A close frame of a server, with 1012 (service restart): RFC 6455, section 5.5.1, and the registry of
 * codes.
 */
export const SERVICE_RESTART: Buffer = Buffer.from([0x88, 0x02, 0x03, 0xf4])

/** Answer to a client whose request to upgrade has none yet: it is to ask again. */
const RETRY_RESPONSE =
  'HTTP/1.1 503 Service Unavailable\r\nretry-after: 1\r\nconnection: close\r\n\r\n'
const HEAD_END = '\r\n\r\n'
/** Length of `HTTP/1.1 101`. */
const STATUS_CHARS = 12

/**
 * Follows what the client of an upgraded connection is sent, to end that where it fits: before the answer by
 * a refusal, between two frames by a close frame, within one without a word (RFC 6455, section 5.5).
 */
class UpgradedSocketTracker {
  isEnded = false
  private readonly socket: Duplex
  private readonly isWebSocket: boolean
  /** Kind of the next bytes: the head of an answer, frames, or others. */
  private phase: 'answer' | 'frames' | 'other' = 'answer'
  /** First characters of the answer, up to its status, and last ones, which may begin the end of its head. */
  private status = ''
  private tail = ''
  /** The head of a frame, as far as it was sent. */
  private head: number[] = []
  /** Number of bytes that the present frame still lacks. */
  private missing = 0

  constructor({ headers }: IncomingMessage, socket: Duplex) {
    this.isWebSocket = headers.upgrade?.toLowerCase() === 'websocket'
    this.socket = socket
    const write = socket.write.bind(socket) as (...args: unknown[]) => boolean
    const follow = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
      if (this.isEnded) {
        // An error event would end the connection before a slow client has read its last words.
        const done = rest.at(-1)
        if (typeof done === 'function')
          process.nextTick(
            done,
            new Error('the connection was closed so that the client reconnects'),
          )
        return false
      }
      this.add(typeof chunk === 'string' ? Buffer.from(chunk, rest[0] as 'utf8') : chunk)
      return write(chunk, ...rest)
    }
    socket.write = follow as Duplex['write']
  }

  /** Ends the connection so that its client connects again. What others still write to it is dropped. */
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

  /** Finds the place behind the head of the answer that says whether the connection is upgraded. */
  private endOfHead(bytes: Uint8Array): number {
    const part = Buffer.from(bytes).toString('latin1')
    const text = this.tail + part
    const end = text.indexOf(HEAD_END)
    this.status = (this.status + part).slice(0, STATUS_CHARS)
    const at = end + HEAD_END.length - this.tail.length
    this.tail = text.slice(1 - HEAD_END.length)
    if (end < 0) return bytes.length
    // Hints come before the answer.
    if (/ 1(?!01)/.test(this.status)) {
      this.status = this.tail = ''
      return this.endOfHead(bytes.subarray(at))
    }
    this.phase = this.isWebSocket && this.status.endsWith('101') ? 'frames' : 'other'
    return at
  }
}

/** Length of a frame's payload; undefined: its head is not whole. Servers never mask: section 5.1. */
function payloadOf([, first, ...longer]: readonly number[]): number | undefined {
  if (first === undefined || first < 126) return first
  if (longer.length < (first === 126 ? 2 : 8)) return undefined
  return longer.reduce((sum, byte) => 256 * sum + byte, 0)
}

/** The side of the client, for each connection that is to be upgraded. */
const trackers = new WeakMap<Duplex, UpgradedSocketTracker>()

/** Ends an upgraded connection so that its client connects again. */
export function endUpgraded(socket: Duplex): void {
  trackers.get(socket)?.end()
}

/** Time-out of a client that has to end its side of a connection which this member has ended. */
const CLIENT_END_MS = 5_000

/** Whether a client only offers HTTP/2, with a request like any other. */
export function offersHttp2({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'h2c'
}

/** Headers by which a client offers another protocol. */
const OFFER: ReadonlySet<string> = new Set(['upgrade', 'connection', 'http2-settings'])

/** Leads a connection that is upgraded, such as a WebSocket, to the owner of its key. */
export class UpgradeRouter {
  private readonly deps: ListenerDeps
  private readonly request: IncomingMessage
  private readonly socket: Duplex
  private readonly head: Buffer
  private readonly isFromPeer: boolean
  /** Key that the other member has told. */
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

  /** Never rejects. */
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
   * Some clients offer HTTP/2 with each request, body and all. The request is given back to the server
   * without the offer, and handled like any other.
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

  /** Hands the connection to the user if we own its key. */
  private tryLocally(key: RingKey): Promise<boolean> {
    return runIfOwner(this.deps, key, (own) => this.handle(own))
  }

  /** Resolves when the connection has ended, which it does as soon as the slot is to move. */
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

  /** The client is to connect again: the owner will be another one. */
  private readonly disconnectClient = (): void => endUpgraded(this.socket)

  /** Passes the request on. Returns whether it is done with. */
  private async tryOwner(owner: Member, key: RingKey, search: OwnerSearch): Promise<boolean> {
    const options = await this.deps.upstream.optionsFor(owner, this.request, key)
    if (options !== undefined) return this.connect(owner, options, search)
    search.unreached(owner)
    return false
  }

  /** Connects the two sides. Returns whether the request is done with. */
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
          else say(this.socket, status, { ...answeredHeaders(headers), connection: 'close' })
          settle(!isRefused)
        },
        onResponseData: (started, chunk) => void (isRefused || sayMore(socket, chunk, started)),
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

  /** Refuses to upgrade. */
  private answer(status: number, headers: IncomingHttpHeaders = {}): void {
    say(this.socket, status, { ...headers, connection: 'close', 'content-length': '0' })
    endUnread(this.socket)
  }
}

/** Connects a client whose connection is upgraded with the other side, which has agreed. */
export function joinSockets(
  client: { readonly socket: Duplex; readonly head: Buffer; readonly upgrade: string | undefined },
  ownerSocket: Duplex,
  status: number,
  headers: IncomingHttpHeaders,
): void {
  const { socket, head, upgrade } = client
  // It may have gone meanwhile; no event tells that again.
  if (socket.destroyed) return void ownerSocket.destroy()
  // The answer names the protocol that was chosen of those that the client has offered.
  const chosen = headers.upgrade ?? upgrade
  say(socket, status, { ...answeredHeaders(headers), connection: 'upgrade', upgrade: chosen })
  ownerSocket.write(head)
  ownerSocket.pipe(socket).pipe(ownerSocket)
  ownerSocket.on('error', () => ownerSocket.destroy())
  ownerSocket.on('close', () => endUnread(socket))
  socket.once('close', () => void ownerSocket.destroy())
}

/** Writes the first line and the headers of an answer. */
export function say(socket: Duplex, status: number, headers: IncomingHttpHeaders): void {
  const lines = Object.entries(headers).flatMap(([name, value]) => {
    return [value].flat().map((one) => `${name}: ${one}`)
  })
  const first = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}`
  socket.write(`${[first, ...lines].join('\r\n')}\r\n\r\n`)
}

/** Writes a part of the body of an answer. The rest waits until the client has read it. */
export function sayMore(
  socket: Duplex,
  chunk: Buffer,
  controller: Dispatcher.DispatchController,
): void {
  if (socket.write(chunk)) return
  controller.pause()
  socket.once('drain', () => controller.resume())
}

/**
 * Ends a connection from which nothing is read any more. What the client still sends is thrown away: while it
 * waits to be read, the connection does not close.
 */
export function endUnread(socket: Duplex): void {
  if (socket.destroyed) return
  // The time runs only once all has been sent: a slow client gets the rest of what was written.
  socket.resume().end(() => {
    const timer = setTimeout(() => socket.destroy(), CLIENT_END_MS).unref()
    socket.once('close', () => clearTimeout(timer))
  })
}
