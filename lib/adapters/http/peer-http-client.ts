import { performance } from 'node:perf_hooks'
import { clearInterval, setInterval } from 'node:timers'
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
// By its file: Bun has something else under the name of the package.
import { Agent, buildConnector, type Dispatcher } from 'undici/index.js'
import { GyreError } from '../../base/error.js'
import type { ClusterRing, Member, RingKey } from '../../index.js'
import { type Passed, ResponseRelay } from './response-relay.js'
import type { Client } from './downstream-client.js'
import { type Body, EMPTY_HEADER, HASH_HEADER, WAITS_HEADER, passedHeaders } from './headers.js'
import { hashKey } from '../../ring/index.js'

/** Request on its way to another member. */
export interface ForwardedRequest {
  readonly client: Client
  readonly key: RingKey
  readonly body: Body
  /** The member must have taken the request within this time, in milliseconds. */
  readonly leftMs: number
  /** Whether it does no harm to handle it twice. */
  readonly idempotent: boolean
}

/** Response that another member still owes. */
export interface PendingResponse {
  abort(why: string): void
  /** This member has left: ends what might otherwise never end. Clients connect again, to another one. */
  leave(): void
}

/** Options of undici, with `servername`, which its types lack. */
export type ForwardingOptions = Dispatcher.DispatchOptions & {
  readonly headers: string[]
  readonly servername: string
}

/** Limits of answers: browsers take long headers, too, and an answer may take as long as its owner lives. */
export const ANSWERS = { maxHeaderSize: 1_048_576, bodyTimeout: 0, headersTimeout: 0 } as const
/** Interval at which it is checked whether the members that owe a response still live. */
const POLL_MS = 100
/** Upper bound on how long a member that has left still answers: as long as Kubernetes lets a process end. */
const LEAVING_MS = 30_000

/** Member that owes a response. */
interface Awaited {
  readonly id: string
  /** Time at which it was first seen to have left. */
  leftAt: number | undefined
}

/** Passes requests on to other members, over connections that are kept. */
export class PeerHttpClient {
  private readonly ring: ClusterRing
  private readonly addressOf: (member: Member) => string
  readonly agent: Agent
  private readonly scheme: string
  /** Responses that are due, each with the member that owes it. */
  private readonly inFlight = new Map<PendingResponse, Awaited>()
  private timer: NodeJS.Timeout | undefined
  /** Whether a bad address was reported. */
  private reported = false

  constructor(
    ring: ClusterRing,
    addressOf: (member: Member) => string,
    tls: ConnectionOptions | undefined,
  ) {
    this.ring = ring
    this.addressOf = addressOf
    this.scheme = tls === undefined ? 'http' : 'https'
    const connect = tls && connectorOf(tls)
    this.agent = new Agent({ ...(connect && { connect }), ...ANSWERS })
  }

  /**
   * Makes the options of undici for a request to a member; its target goes out byte by byte. Undefined: the
   * member has no address, or does not tell its token.
   */
  async optionsFor(
    owner: Member,
    request: IncomingMessage,
    key: RingKey,
    body?: Body,
  ): Promise<ForwardingOptions | undefined> {
    const address = this.validAddressOf(owner)
    const token = await this.ring.peers.tokens.of(owner.id).catch(() => undefined)
    if (address === undefined || token === undefined) return undefined
    // Express cuts off the path under which a middleware is mounted.
    const { originalUrl = request.url } = request as { readonly originalUrl?: string }
    const headers = passedHeaders(request, token, body)
    headers.push(HASH_HEADER, `${hashKey(key)}`)
    return {
      origin: `${this.scheme}://${address}`,
      // Otherwise undici opens a connection for each host that clients name.
      servername: address,
      path: originalUrl as string,
      method: request.method as Dispatcher.HttpMethod,
      headers,
      body: null,
    }
  }

  /**
   * Passes a request on, and the answer back. Resolves once the client has all of it, or the request was
   * refused or lost before the client got anything.
   */
  async pass(owner: Member, passing: ForwardedRequest): Promise<Passed> {
    const { client, key, body, leftMs, idempotent } = passing
    const small = await body.small()
    const options = await this.optionsFor(owner, client.request, key, body)
    if (options === undefined || client.gone) return { outcome: 'failed', sent: false }
    const { 'content-length': length, 'transfer-encoding': coding } = client.request.headers
    if (small === undefined && length !== undefined) options.headers.push('content-length', length)
    const isSized = (length ?? coding) !== undefined
    if (small?.length === 0 && (isSized || options.method !== 'GET')) {
      options.headers.push(EMPTY_HEADER, isSized ? '0' : 'none')
    }
    // A long body is sent only after the owner has accepted the request (102). Where a request must not be
    // handled twice, the 102 tells whether it has begun. Otherwise only a slow answer needs one.
    const needsWord = small === undefined || !idempotent
    options.headers.push(WAITS_HEADER, `${needsWord ? 0 : Math.floor(leftMs / 2)}`)
    return new Promise((resolve) => {
      const answer: ResponseRelay = new ResponseRelay(
        {
          client,
          settle: (passed) => {
            this.forget(answer)
            resolve(passed)
          },
        },
        { leftMs, needsWord },
      )
      this.watch(answer, owner.id)
      const whole = small?.length === 0 ? null : small
      const sent = whole === undefined ? body.stream?.(answer.accepted) : whole
      // Not a copy made by `...`: undici reads such an object slowly.
      options.body = sent as Buffer
      this.agent.dispatch(options, answer)
    })
  }

  /** Aborts a response once the member that owes it is known to be dead. */
  watch(waiting: PendingResponse, id: string): void {
    this.inFlight.set(waiting, { id, leftAt: undefined })
    this.timer ??= setInterval(() => {
      for (const [one, awaited] of this.inFlight) {
        if (!this.mayRespond(awaited)) one.abort(`member "${awaited.id}" is no longer alive`)
        else if (this.ring.closed) one.leave()
      }
      if (this.inFlight.size > 0) return
      clearInterval(this.timer)
      this.timer = undefined
    }, POLL_MS).unref()
  }

  /** Ends the watch over a response. */
  forget(waiting: PendingResponse): void {
    this.inFlight.delete(waiting)
  }

  /** Whether a member may still answer: also one that has left as planned, for a while. */
  private mayRespond(awaited: Awaited): boolean {
    const { ring } = this
    if (ring.peers.live(awaited.id) !== undefined) return true
    if (!ring.peers.hasLeft(awaited.id)) return false
    awaited.leftAt ??= performance.now()
    return performance.now() - awaited.leftAt < LEAVING_MS
  }

  private validAddressOf(owner: Member): string | undefined {
    const { ring, addressOf } = this
    const address = addressOf(owner)
    if (/^[^\s/@]+:\d+$/.test(address)) return address
    const sentence = `addressOf("${owner.id}"): expected host:port, got ${JSON.stringify(address)}`
    if (!this.reported) ring.peers.fault(new GyreError('BAD_OPTION', sentence))
    this.reported = true
    return undefined
  }
}

/** The certificate must be that of the member, whatever host the client has asked for. */
function connectorOf(tls: ConnectionOptions): buildConnector.connector {
  const direct = buildConnector(tls as buildConnector.BuildOptions)
  return (options, done) => {
    const { hostname } = options
    direct({ ...options, servername: tls.servername ?? (isIP(hostname) ? '' : hostname) }, done)
  }
}
