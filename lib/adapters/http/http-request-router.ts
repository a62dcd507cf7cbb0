import { clearTimeout, setInterval, setTimeout } from 'node:timers'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { GyreError, errorMessage } from '../../base/error.js'
import type { Member, SlotContext, RingKey } from '../../index.js'
import { keyOfHash } from '../../ring/index.js'
import { Client } from './downstream-client.js'
import {
  type Body,
  EVENT_STREAM_TYPE,
  MISDIRECTED,
  ownerHeader,
  restoreClientAddress,
  restoreEmptyBodyHeaders,
  takeInternalHeaders,
} from './headers.js'
import { type HttpHandler, type ListenerDeps, otherOwner, runIfOwner } from './listener-options.js'
import { OwnerSearch } from './owner-search.js'
import { BufferedRequestBody, ParsedRequestBody, hasBody } from './request-body.js'

/** Interval at which answers of a slot that is to move are checked for streams of events. */
const EVENTS_POLL_MS = 100

/** Time-out of a client that reads the rest of a stream of events which has ended. */
const EVENTS_END_MS = 1_000

/** Slot for which this member is answering a request. A WeakMap would cost a microsecond each. */
const OWN = Symbol('own')

interface OwnedRequest extends IncomingMessage {
  [OWN]?: SlotContext
}

/**
 * Finds the slot for which this member is answering a request; undefined if `httpOnRing` has not handed it
 * on. For handlers inside a framework, which passes on only the request: with Fastify `request.raw`, with Koa
 * `ctx.req`.
 */
export function ownOf(request: IncomingMessage): SlotContext | undefined {
  return (request as OwnedRequest)[OWN]
}

/** Answers one request: here, or by the owner of its key. */
export class HttpRequestRouter {
  private readonly deps: ListenerDeps
  private readonly client: Client
  private readonly handler: HttpHandler
  /** Milliseconds after which the member that passes the request on wants a 102; undefined: a client asks. */
  private readonly peerWaitsMs: number | undefined
  /** Key that the other member has told. */
  private readonly forwardedKey: RingKey | undefined
  private readonly body: Body

  constructor(
    deps: ListenerDeps,
    request: IncomingMessage,
    response: ServerResponse,
    handler: HttpHandler,
  ) {
    this.deps = deps
    this.client = Client.of({ request, response })
    this.handler = handler
    this.body = request.readableDidRead
      ? new ParsedRequestBody(request)
      : new BufferedRequestBody(request, deps.keptBytes)
    const { peer, waitsMs, hash, from, empty } = takeInternalHeaders(request)
    const isFromPeer = peer === deps.ring.peers.tokens.own
    if (isFromPeer && from !== undefined) restoreClientAddress(request, from)
    if (isFromPeer && empty !== undefined) restoreEmptyBodyHeaders(request, empty)
    this.peerWaitsMs = isFromPeer ? waitsMs : undefined
    this.forwardedKey = isFromPeer && Number.isInteger(hash) ? keyOfHash(hash) : undefined
  }

  /** Never rejects. */
  async run(): Promise<void> {
    const { deps: parts, client } = this
    // Of requests that come without waiting for answers, each waits for its turn. If the client goes before
    // that, nothing is left to do, and nothing would ever tell us.
    if (client.isPipelined) await new Promise((resolve) => client.response.once('socket', resolve))
    // So that a server that ends need not wait for connections without requests.
    if (parts.ring.closed) client.response.shouldKeepAlive = false
    let key: RingKey | undefined
    try {
      // `OPTIONS *` is about the server itself.
      key =
        client.request.url === '*' ? undefined : (this.forwardedKey ?? parts.keyOf(client.request))
      if (key !== undefined) parts.ring.slotOf(key)
    } catch {
      return this.fail(400, 'the request has no valid routing key')
    }
    try {
      if (key === undefined) await this.handle(undefined)
      else await this.route(key)
    } catch (error) {
      parts.ring.peers.fault(error)
      this.fail(500, 'the request could not be forwarded')
    } finally {
      client.onGone(() => this.body.drop())
    }
  }

  private async route(key: RingKey): Promise<void> {
    if (await this.tryLocally(key)) return
    if (this.peerWaitsMs !== undefined) return this.redirect(key)
    const { deps: parts, client } = this
    // The client may take long to send it, and the key may move meanwhile.
    if (hasBody(client.request)) {
      await this.body.small().catch(() => {})
      if (await this.tryLocally(key)) return
    }
    const search = new OwnerSearch(parts.ring, key, parts.timeoutMs)
    while (search.leftMs > 0 && !client.gone) {
      const owner = search.next()
      if (owner !== undefined && (await this.tryOwner(owner, key, search))) return
      if (owner === undefined && parts.ring.closed) break
      await search.pause()
      if (await this.tryLocally(key)) return
    }
    if (search.losses > 0) return this.failLost()
    if (!client.gone && search.leftMs === 0) parts.unowned.report(search.failure)
    this.fail(503, 'no owner of the key accepted the request in time')
  }

  /** Answers the request here if we own its key. Returns whether we do. */
  private tryLocally(key: RingKey): Promise<boolean> {
    return runIfOwner(this.deps, key, (own) => this.handle(own))
  }

  /** Has the handler answer; resolves once the response has ended. */
  private async handle(own: SlotContext | undefined): Promise<void> {
    const { request, response, gone } = this.client
    // It may have asked again meanwhile.
    if (gone) return
    this.body.restore()
    const cancelProcessing = this.sendProcessing()
    let stopEnding: (() => void) | undefined
    if (own !== undefined) {
      ;(request as OwnedRequest)[OWN] = own
      stopEnding = this.endEventsOf(own)
    }
    try {
      await this.handler(request, response, own as SlotContext)
    } catch (cause) {
      const sentence = `${request.method} ${request.url}: the handler threw: ${errorMessage(cause)}`
      this.deps.ring.peers.fault(new GyreError('HANDLER_FAILED', sentence, { cause }))
      this.fail(500, 'the handler failed')
    }
    await this.client.end
    cancelProcessing()
    stopEnding?.()
  }

  /**
   * Ends a stream of events once the slot is to move: else it would never end. Its client connects again, to
   * the next owner. Returns a function that stops this.
   */
  private endEventsOf(own: SlotContext): () => void {
    let moving: AbortSignal | undefined
    const begin = (): void => {
      this.endEvents()
      // It may turn out to be one only later.
      timer = setInterval(() => this.endEvents(), EVENTS_POLL_MS)
    }
    // Most answers have ended by then, and a timer costs less than a listener.
    let timer = setTimeout(() => {
      ;({ moving } = own)
      if (moving.aborted) begin()
      else moving.addEventListener('abort', begin)
    }, EVENTS_POLL_MS)
    return () => {
      clearTimeout(timer)
      moving?.removeEventListener('abort', begin)
    }
  }

  private endEvents(): void {
    const { client } = this
    const { request, response } = client
    if (!response.headersSent || response.writableEnded) return
    // What was given to `writeHead` alone is kept only in the text of the head, and only by Node.
    const { _header: head } = response as { readonly _header?: string }
    const type =
      response.getHeader('content-type') ?? /^content-type: (.*)/im.exec(String(head))?.[1]
    if (EVENT_STREAM_TYPE.test(String(type ?? request.headers.accept))) {
      // The handler may still write to it; without a listener, that error would end the process.
      response.on('error', () => {}).end()
      // A client that reads nothing would hold up the move.
      const timer = setTimeout(() => client.abortResponse(), EVENTS_END_MS).unref()
      client.onGone(() => clearTimeout(timer))
    }
  }

  /** Tells the member that has passed the request on that we have taken it. */
  private sendProcessing(): () => void {
    const { response } = this.client
    if (this.peerWaitsMs === undefined) return () => {}
    const tell = (): void => {
      if (!response.headersSent) response.writeProcessing()
    }
    if (this.peerWaitsMs === 0) tell()
    const timer = setTimeout(tell, this.peerWaitsMs)
    return () => clearTimeout(timer)
  }

  /** Passes the request on. Returns whether it is done with, answered or not. */
  private async tryOwner(owner: Member, key: RingKey, search: OwnerSearch): Promise<boolean> {
    const { deps: parts, body, client } = this
    const { leftMs } = search
    const idempotent = parts.idempotent(client.request)
    const passed = await parts.upstream.pass(owner, { client, key, body, leftMs, idempotent })
    if (passed.outcome === 'answered' || client.gone) return true
    if (passed.outcome === 'malformed') {
      this.fail(400, 'the request contains characters that HTTP does not allow')
      return true
    }
    if (passed.outcome === 'unreadable') {
      const { method, url } = client.request
      const sentence = `cannot relay the response of "${owner.id}" to ${method} ${url}`
      parts.unowned.report(new GyreError('CALL_LOST', `${sentence}: ${passed.why}`))
      this.fail(502, 'the response from the owner is not valid HTTP, or its headers are too long')
      return true
    }
    if (passed.outcome === 'refused') search.refused(owner, passed.owner)
    else if (passed.sent) {
      const again = search.lost(owner) && body.whole && idempotent
      if (!again) this.failLost()
      return !again
    } else search.unreached(owner)
    return false
  }

  /** Refuses a request of another member: the key has another owner. */
  private redirect(key: RingKey): void {
    const { request, response } = this.client
    request.resume()
    const headers = { ...ownerHeader(otherOwner(this.deps.ring, key)), 'content-length': 0 }
    response.writeHead(MISDIRECTED, headers).end()
  }

  private failLost(): void {
    this.fail(502, 'the owner of the key did not respond; it may have handled the request')
  }

  private fail(status: number, why: string): void {
    const { response } = this.client
    if (this.client.gone || response.writableEnded) return
    if (response.headersSent) return this.client.abortResponse()
    const again = status === 503 ? { 'retry-after': '1' } : {}
    response.writeHead(status, { 'content-type': 'text/plain', ...again }).end(`${why}\n`)
  }
}
