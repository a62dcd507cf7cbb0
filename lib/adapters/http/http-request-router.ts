import { clearTimeout, setInterval, setTimeout } from 'node:timers'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { GyreError, errorMessage } from '../../base/error.js'
import type { Member, SlotContext, RingKey } from '../../index.js'
import { keyOfHash } from '../../ring/index.js'
import { Client } from './downstream-client.js'
import {
  type Body,
  EVENTS,
  MISDIRECTED,
  ownerHeader,
  showAsAsked,
  showAsEmpty,
  takeOwnHeaders,
} from './headers.js'
import { type HttpHandler, type ListenerParts, otherOwner, runIfOurs } from './listener-options.js'
import { OwnerSearch } from './owner-search.js'
import { KeptBody, ParsedBody, hasBody } from './request-body.js'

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
export class Exchange {
  private readonly parts: ListenerParts
  private readonly client: Client
  private readonly handler: HttpHandler
  /** Milliseconds after which the member that passes the request on wants a 102; undefined: a client asks. */
  private readonly peerWaitsMs: number | undefined
  /** Key that the other member has told. */
  private readonly peersKey: RingKey | undefined
  private readonly body: Body

  constructor(
    parts: ListenerParts,
    request: IncomingMessage,
    response: ServerResponse,
    handler: HttpHandler,
  ) {
    this.parts = parts
    this.client = Client.of({ request, response })
    this.handler = handler
    this.body = request.readableDidRead
      ? new ParsedBody(request)
      : new KeptBody(request, parts.keptBytes)
    const { peer, waitsMs, hash, from, empty } = takeOwnHeaders(request)
    const isPeers = peer === parts.ring.peers.tokens.own
    if (isPeers && from !== undefined) showAsAsked(request, from)
    if (isPeers && empty !== undefined) showAsEmpty(request, empty)
    this.peerWaitsMs = isPeers ? waitsMs : undefined
    this.peersKey = isPeers && Number.isInteger(hash) ? keyOfHash(hash) : undefined
  }

  /** Never rejects. */
  async run(): Promise<void> {
    const { parts, client } = this
    // Of requests that come without waiting for answers, each waits for its turn. If the client goes before
    // that, nothing is left to do, and nothing would ever tell us.
    if (client.awaitsTurn) await new Promise((resolve) => client.response.once('socket', resolve))
    // So that a server that ends need not wait for connections without requests.
    if (parts.ring.closed) client.response.shouldKeepAlive = false
    let key: RingKey | undefined
    try {
      // `OPTIONS *` is about the server itself.
      key = client.request.url === '*' ? undefined : (this.peersKey ?? parts.keyOf(client.request))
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
    if (await this.here(key)) return
    if (this.peerWaitsMs !== undefined) return this.refuse(key)
    const { parts, client } = this
    // The client may take long to send it, and the key may move meanwhile.
    if (hasBody(client.request)) {
      await this.body.small().catch(() => {})
      if (await this.here(key)) return
    }
    const seeking = new OwnerSearch(parts.ring, key, parts.timeoutMs)
    while (seeking.leftMs > 0 && !client.gone) {
      const owner = seeking.next()
      if (owner !== undefined && (await this.elsewhere(owner, key, seeking))) return
      if (owner === undefined && parts.ring.closed) break
      await seeking.pause()
      if (await this.here(key)) return
    }
    if (seeking.losses > 0) return this.failLost()
    if (!client.gone && seeking.leftMs === 0) parts.unowned.tell(seeking.failure)
    this.fail(503, 'no owner of the key accepted the request in time')
  }

  /** Answers the request here if we own its key. Returns whether we do. */
  private here(key: RingKey): Promise<boolean> {
    return runIfOurs(this.parts, key, (own) => this.handle(own))
  }

  /** Has the handler answer; resolves once the response has ended. */
  private async handle(own: SlotContext | undefined): Promise<void> {
    const { request, response, gone } = this.client
    // It may have asked again meanwhile.
    if (gone) return
    this.body.restore()
    const stopTelling = this.tellAtWork()
    let stopEnding: (() => void) | undefined
    if (own !== undefined) {
      ;(request as OwnedRequest)[OWN] = own
      stopEnding = this.endEventsOf(own)
    }
    try {
      await this.handler(request, response, own as SlotContext)
    } catch (cause) {
      const sentence = `${request.method} ${request.url}: the handler threw: ${errorMessage(cause)}`
      this.parts.ring.peers.fault(new GyreError('HANDLER_FAILED', sentence, { cause }))
      this.fail(500, 'the handler failed')
    }
    await this.client.end
    stopTelling()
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
    if (EVENTS.test(String(type ?? request.headers.accept))) {
      // The handler may still write to it; without a listener, that error would end the process.
      response.on('error', () => {}).end()
      // A client that reads nothing would hold up the move.
      const timer = setTimeout(() => client.breakOff(), EVENTS_END_MS).unref()
      client.onGone(() => clearTimeout(timer))
    }
  }

  /** Tells the member that has passed the request on that we have taken it. */
  private tellAtWork(): () => void {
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
  private async elsewhere(owner: Member, key: RingKey, seeking: OwnerSearch): Promise<boolean> {
    const { parts, body, client } = this
    const { leftMs } = seeking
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
      parts.unowned.tell(new GyreError('CALL_LOST', `${sentence}: ${passed.why}`))
      this.fail(502, 'the response from the owner is not valid HTTP, or its headers are too long')
      return true
    }
    if (passed.outcome === 'refused') seeking.refused(owner, passed.owner)
    else if (passed.sent) {
      const again = seeking.lost(owner) && body.whole && idempotent
      if (!again) this.failLost()
      return !again
    } else seeking.unreached(owner)
    return false
  }

  /** Refuses a request of another member: the key has another owner. */
  private refuse(key: RingKey): void {
    const { request, response } = this.client
    request.resume()
    const headers = { ...ownerHeader(otherOwner(this.parts.ring, key)), 'content-length': 0 }
    response.writeHead(MISDIRECTED, headers).end()
  }

  private failLost(): void {
    this.fail(502, 'the owner of the key did not respond; it may have handled the request')
  }

  private fail(status: number, why: string): void {
    const { response } = this.client
    if (this.client.gone || response.writableEnded) return
    if (response.headersSent) return this.client.breakOff()
    const again = status === 503 ? { 'retry-after': '1' } : {}
    response.writeHead(status, { 'content-type': 'text/plain', ...again }).end(`${why}\n`)
  }
}
