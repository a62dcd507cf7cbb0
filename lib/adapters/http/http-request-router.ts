import { clearTimeout, setInterval, setTimeout } from 'node:timers'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { GyreError, errorMessage } from '../../base/error.js'
import type { Member, SlotContext, RingKey } from '../../index.js'
import { keyOfHash } from '../../ring/index.js'
import { Client } from './response-relay.js'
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

/** Interval at which answers of a slot that is to move are checked for streams of events. */
const EVENTS_POLL_MS = 100

/** Time-out of a client that reads the rest of a stream of events which has ended. */
const EVENTS_END_MS = 1_000

/** Slot for which this member is answering a request. A WeakMap would cost a microsecond each. */
const OWN = Symbol('own')

const NO_BYTES = Buffer.alloc(0)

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

interface ExchangeOptions {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly handler: HttpHandler
}

/** Answers one request: here, or by the owner of its key. */
export class Exchange {
  private readonly client: Client
  private readonly parts: ListenerParts
  private readonly handler: HttpHandler
  /** Milliseconds after which the member that passes the request on wants a 102; undefined: a client asks. */
  private readonly peerWaitsMs: number | undefined
  /** Key that the other member has told. */
  private readonly peersKey: RingKey | undefined
  private readonly body: Body

  constructor(parts: ListenerParts, { request, response, handler }: ExchangeOptions) {
    this.client = Client.of({ request, response })
    this.parts = parts
    this.handler = handler
    this.body = request.readableDidRead
      ? new ParsedBody({ request })
      : new KeptBody({ request }, parts)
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
      return this.fail(400, 'the request has no valid key')
    }
    try {
      if (key === undefined) await this.handle(undefined)
      else await this.route(key)
    } catch (error) {
      parts.ring.peers.fault(error)
      this.fail(500, 'the request could not be passed on')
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
    const seeking = new OwnerSearch(parts, { key })
    while (seeking.leftMs > 0 && !client.gone) {
      const owner = seeking.next()
      if (owner !== undefined && (await this.elsewhere(owner, key, seeking))) return
      if (owner === undefined && parts.ring.closed) break
      await seeking.pause()
      if (await this.here(key)) return
    }
    if (seeking.losses > 0) return this.failLost()
    if (!client.gone && seeking.leftMs === 0) parts.unowned.tell(seeking.failure)
    this.fail(503, 'no owner of the key has taken the request in time')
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
      this.fail(400, 'the request has characters that HTTP does not allow')
      return true
    }
    if (passed.outcome === 'unreadable') {
      const { method, url } = client.request
      const sentence = `${owner.id} has answered ${method} ${url} with what cannot be passed on`
      parts.unowned.tell(new GyreError('CALL_LOST', `${sentence}: ${passed.why}`))
      this.fail(502, 'the answer of the owner is no valid HTTP, or its headers are too long')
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
    this.fail(502, 'the owner of the key has not answered; it may have handled the request')
  }

  private fail(status: number, why: string): void {
    const { response } = this.client
    if (this.client.gone || response.writableEnded) return
    if (response.headersSent) return this.client.breakOff()
    const again = status === 503 ? { 'retry-after': '1' } : {}
    response.writeHead(status, { 'content-type': 'text/plain', ...again }).end(`${why}\n`)
  }
}

/**
 * The body of a request that may have to be sent more than once, or handled here after all: up to `most`
 * bytes are kept. Its last byte stays in the request, so that the request never ends while we read. So
 * `restore` can put the rest back, and any framework reads it as if nothing had happened.
 */
class KeptBody implements Body {
  private readonly request: IncomingMessage
  private readonly most: number
  private chunks: Buffer[] = []
  private size = 0
  private last: Buffer | undefined
  private reading: Promise<Buffer | undefined> | undefined
  private listening = false
  private woken: (() => void) | undefined
  /** The whole body, once `small` has put it together. */
  private joined: Buffer | undefined
  /** Whether all bytes are here: it can be sent again. */
  whole = true
  readonly decoded = false

  /** Must be called in the turn in which the request comes: an empty body could end unseen. */
  constructor(
    { request }: { readonly request: IncomingMessage },
    { keptBytes }: Pick<ListenerParts, 'keptBytes'>,
  ) {
    this.request = request
    this.most = keptBytes
    // From now on it is being read, and a listener of `readable` does not read by itself.
    if (hasBody(request)) request.read(0)
    else this.joined = NO_BYTES
  }

  /** The whole body, if it has at most `most` bytes. @throws Error if the client has gone */
  async small(): Promise<Buffer | undefined> {
    while (this.joined === undefined && this.size <= this.most) {
      if ((await this.next()) === undefined) this.joined = Buffer.concat(this.chunks)
    }
    return this.joined
  }

  /**
   * A body that `small` has found too long, from its begin. After what is kept it waits until `accepted`
   * resolves: from then on it cannot be sent again. @throws Error if the client has gone
   */
  async *stream(accepted: Promise<void>): AsyncGenerator<Buffer> {
    for (const chunk of this.chunks) yield chunk
    await accepted
    this.whole = false
    for (let chunk = await this.next(); chunk !== undefined; chunk = await this.next()) yield chunk
  }

  /** Puts back what was read. */
  restore(): void {
    const { request } = this
    this.stop()
    if (this.size === 0) return
    const read = this.last === undefined ? this.chunks : this.chunks.slice(0, -1)
    if (read.length > 0) request.unshift(Buffer.concat(read))
    this.chunks = []
    this.size = 0
    this.last = this.joined = undefined
    // Some frameworks refuse a request that was read before.
    const get = (): boolean => request.readableFlowing === true || request.readableEnded
    Object.defineProperty(request, 'readableDidRead', { get, configurable: true })
  }

  /** Nothing reads the body any more. */
  drop(): void {
    this.stop()
    this.request.resume()
  }

  /** Reads on; undefined: that was all. Who asks while another one waits gets the same. */
  private next(): Promise<Buffer | undefined> {
    return (this.reading ??= this.read().finally(() => (this.reading = undefined)))
  }

  private async read(): Promise<Buffer | undefined> {
    const { request } = this
    for (;;) {
      // What the owner has begun to take is never put back.
      const length = request.readableLength - (this.whole ? 1 : 0)
      if (length > 0 && this.last === undefined) {
        const chunk = request.read(length) as Buffer
        // Otherwise `readable` would not be emitted again.
        request.read(0)
        return this.keep(chunk)
      }
      if (isReceived(request)) {
        if (this.last !== undefined || request.readableLength === 0) return undefined
        this.last = request.read() as Buffer
        request.unshift(this.last)
        return this.keep(this.last)
      }
      if (request.destroyed) throw new Error('the client has gone')
      await this.change()
    }
  }

  /**
   * Resolves when more has come, or the request has ended. The listeners stay: a new one would be called at
   * once, for the byte that is always left.
   */
  private change(): Promise<void> {
    if (!this.listening) {
      this.listening = true
      this.request.on('readable', this.wake)
      this.request.on('end', this.wake)
      this.request.on('close', this.wake)
    }
    return new Promise((resolve) => void (this.woken = resolve))
  }

  private readonly wake = (): void => this.woken?.()

  private stop(): void {
    if (!this.listening) return
    this.request.off('readable', this.wake)
    this.request.off('end', this.wake)
    this.request.off('close', this.wake)
    this.listening = false
  }

  private keep(chunk: Buffer): Buffer {
    this.size += chunk.length
    if (this.whole) this.chunks.push(chunk)
    else this.chunks = []
    return chunk
  }
}

/** Fields of a request with HTTP/2. */
interface Http2Request {
  readonly stream?: { readonly endAfterHeaders?: boolean; readonly readableEnded: boolean }
}

function hasBody(request: IncomingMessage & Http2Request): boolean {
  const { headers, httpVersionMajor, stream } = request
  const length = headers['content-length']
  if (length !== undefined) return length !== '0'
  if (httpVersionMajor === 1) return headers['transfer-encoding'] !== undefined
  return stream?.endAfterHeaders !== true
}

/** Whether all of the body has come, read or not. */
function isReceived(request: IncomingMessage & Http2Request): boolean {
  return request.complete || request.stream?.readableEnded === true
}

/** Request with the fields that body parsers add. */
interface ParsedRequest extends IncomingMessage {
  readonly rawBody?: unknown
  readonly body?: unknown
}

const FORM = 'application/x-www-form-urlencoded'

/** Body that a parser has read already: it is written anew, in the form that the headers tell. */
class ParsedBody implements Body {
  readonly whole = true
  readonly decoded = true
  private readonly request: ParsedRequest

  constructor({ request }: { readonly request: IncomingMessage }) {
    this.request = request
  }

  /** Type without its charset: the new text is UTF-8, whatever the old one was. */
  get type(): string | undefined {
    const type = this.request.headers['content-type']
    return this.raw === undefined ? type?.split(';')[0] : type
  }

  /** @throws GyreError `BAD_OPTION` if it cannot be written anew */
  async small(): Promise<Buffer> {
    const { raw, request } = this
    const { body } = request
    const type = this.type ?? ''
    if (raw !== undefined) return raw
    if (typeof body === 'string') return Buffer.from(body)
    if (/[/+]json$/.test(type) && body !== undefined) return Buffer.from(JSON.stringify(body))
    if (type === FORM) return Buffer.from(new URLSearchParams(fieldsOf('', body)).toString())
    const sentence = 'something has read the request before httpOnRing, which must come first'
    throw new GyreError('BAD_OPTION', `${type || 'a body without a type'}: ${sentence}`)
  }

  restore(): void {}

  drop(): void {}

  /** The bytes as they came, where a parser has kept them. */
  private get raw(): Buffer | undefined {
    const { rawBody, body } = this.request
    const bytes = [rawBody, body].find((one) => one instanceof Uint8Array)
    return bytes && Buffer.from(bytes)
  }
}

/** The fields of a form: values as repeated names, other lists as `name[0]`, objects as `name[field]`. */
function fieldsOf(name: string, value: unknown): [string, string][] {
  if (Array.isArray(value)) {
    const isPlain = value.length > 1 && value.every((one) => typeof one !== 'object')
    return value.flatMap((one, i) => fieldsOf(isPlain ? name : `${name}[${i}]`, one))
  }
  if (typeof value !== 'object' || value === null) return [[name, String(value ?? '')]]
  return Object.entries(value).flatMap(([field, one]) => {
    return fieldsOf(name === '' ? field : `${name}[${field}]`, one)
  })
}
