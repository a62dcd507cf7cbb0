import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import { buildConnector, type Dispatcher, Pool, request as ask } from 'undici/index.js'
import type { SlotContext } from '../../index.js'
import {
  RESPONSE_LIMITS,
  relayedResponseHeaders,
  DownstreamClient,
  endUnread,
  joinSockets,
  type RelayOutcome,
  forwardedRequestHeaders,
  ResponseRelay,
  writeResponseHead,
  writeResponseChunk,
} from '../http/index.js'

/** Time-out of a connection, and of an unhealthy service when it packs a slot. */
const CONNECT_MS = 1_000
/** Time-out of a connection for a health check: the check itself has a shorter one. */
const HEALTH_CONNECT_MS = 3_600_000
/** Time-out of the service when it packs or unpacks a slot: the default of the ring's `drainMs`. */
const SLOT_HOOK_TIMEOUT_MS = 10_000
/** Upper bound on slots that it is told of at one time: small servers turn away many new connections. */
const MAX_CONCURRENT_HOOKS = 8

/** Headers of the agent's own requests. Clients cannot send them: `takeOwnHeaders`. */
const OWN_HEADERS = { 'gyre-agent': '1' }

const UNREADABLE = 'the service sent an invalid HTTP response, or its headers are too large\n'
const EMPTY_BODY = new Uint8Array(0)
const UNIX = 'unix:'
/** Pause before a full queue of connections is tried again. */
const QUEUE_FULL_MS = 5
/** Time for which a connection without requests is kept: gunicorn closes them after 2 s. */
const IDLE_MS = 1_000
/** Methods of requests without a body, which do no harm twice. */
const RETRYABLE_METHODS: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD'])

type Slot = Pick<SlotContext, 'slot' | 'token'>

interface ServiceListeners {
  /** Called with tokens above ours that the service has met, and the slot of the request. */
  readonly seen?: (token: string, slot: number | undefined) => void
  /** Called with the reason why an answer of the service was not passed on. */
  readonly failed?: (why: string) => void
}

/**
 * Answer of a service to a health check; `silent`: none within the time-out, as of one whose few workers are
 * all busy. `status`: another one than 2xx; undefined: the connection was refused, or broke.
 */
export interface Health {
  readonly is: 'healthy' | 'silent' | 'unhealthy'
  readonly status?: number
}

/** Answer whose status is not 200 to 299. */
class HttpStatusError extends Error {
  readonly status: number

  constructor(status: number, path: string) {
    super(`the service responded to ${path} with status ${status}`)
    this.status = status
  }
}

/** The program beside the agent, reached by HTTP. */
export class ServiceClient {
  private readonly url: string
  /** The Unix socket on which it listens, if it does. */
  private readonly socketPath: string | undefined
  private pool: Pool
  /** Connections over which it is told of slots. */
  private hookPool: Pool
  /** Connections for health checks, which go on while it is unwell. */
  private readonly healthPool: Pool
  private isUnhealthy = false
  /** Whether it has not answered while it was unwell. */
  private isSilent = false
  private readonly listeners: ServiceListeners

  /** `url`: `http://HOST:PORT`, or `unix:/PATH`. */
  constructor(url: string, listeners: ServiceListeners = {}) {
    this.listeners = listeners
    const isUnix = url.startsWith(UNIX)
    this.socketPath = isUnix ? url.slice(UNIX.length) : undefined
    this.url = isUnix ? 'http://localhost' : new URL(url).origin
    this.pool = this.newPool()
    this.hookPool = this.newPool(SLOT_HOOK_TIMEOUT_MS, MAX_CONCURRENT_HOOKS)
    // While its queue of connections is full, it is busy, not gone.
    this.healthPool = this.newPool(HEALTH_CONNECT_MS)
  }

  /** Has the service answer a request. `own`: the slot of its key, which the service is told. */
  async answer(
    request: IncomingMessage,
    response: ServerResponse,
    own: SlotContext | undefined,
  ): Promise<void> {
    // It is about the server that was asked: RFC 9110, section 9.3.7.
    if (request.url === '*') return void response.writeHead(200, { 'content-length': 0 }).end()
    // A connection that was kept may have been closed at the same moment: then another one is taken.
    let isSent = false
    for (
      let tries = RETRYABLE_METHODS.has(request.method) ? 2 : 1;
      tries > 0 && !this.isUnhealthy;
      tries--
    ) {
      isSent = true
      const passed = await proxyRequest(request, response, this.to(own))
      if (passed.outcome === 'answered') return
      if (passed.outcome !== 'unreadable') continue
      this.listeners.failed?.(`${request.method} ${request.url}: ${passed.why}`)
      return void response.writeHead(502).end(UNREADABLE)
    }
    if (isSent) response.writeHead(502).end('the service did not respond\n')
    else response.writeHead(503, { 'retry-after': '1' }).end('the service is unhealthy\n')
  }

  /** Has the service take over a connection, such as a WebSocket. */
  upgrade(
    request: IncomingMessage,
    socket: Duplex,
    head: Buffer,
    own: SlotContext | undefined,
  ): void {
    proxyUpgrade(request, socket, head, this.to(own))
  }

  /** Asks for its health: a status of 200 to 299 says that it is well. */
  async health(path: string, timeoutMs: number): Promise<Health> {
    try {
      await this.said(new URL(path, this.url), this.healthPool, { method: 'GET' }, timeoutMs)
      this.isSilent = false
      return { is: 'healthy' }
    } catch (error) {
      if (error instanceof HttpStatusError) return { is: 'unhealthy', status: error.status }
      const { code, name } = error as NodeJS.ErrnoException
      const isSilent = name === 'TimeoutError' || code === 'UND_ERR_CONNECT_TIMEOUT'
      return { is: isSilent ? 'silent' : 'unhealthy' }
    }
  }

  /**
   * Tells it of a slot: `POST PATH?slot=…&token=…`, with the slot's state as the body. Resolves with the body
   * of its answer. While it is unwell it has little time, and after a first silence it is not asked any more:
   * that would only hold up the moves.
   * @throws Error if the answer is not 200 to 299, or does not come, though it is well
   */
  async callSlotHook(path: string | undefined, of: Slot, state?: Uint8Array): Promise<Uint8Array> {
    if (path === undefined || this.isSilent) return EMPTY_BODY
    const url = new URL(path, this.url)
    url.searchParams.set('slot', String(of.slot))
    url.searchParams.set('token', of.token)
    try {
      const asked = { method: 'POST', body: state ?? EMPTY_BODY } as const
      return await this.said(
        url,
        this.hookPool,
        asked,
        this.isUnhealthy ? CONNECT_MS : SLOT_HOOK_TIMEOUT_MS,
      )
    } catch (error) {
      if (!this.isUnhealthy) throw error
      this.isSilent = true
      return EMPTY_BODY
    }
  }

  private async said(
    url: URL,
    dispatcher: Pool,
    asked: { readonly method: 'GET' | 'POST'; readonly body?: Uint8Array },
    timeoutMs: number,
  ): Promise<Uint8Array> {
    const signal = AbortSignal.timeout(timeoutMs)
    const late = new Promise<never>((_resolve, reject) => {
      signal.addEventListener('abort', () => reject(signal.reason as Error))
    })
    // While undici waits for a connection, it does not heed the signal.
    const answer = await Promise.race([
      ask(url, { ...asked, headers: OWN_HEADERS, dispatcher, signal }),
      late,
    ])
    const { statusCode: status } = answer
    const said = new Uint8Array(await answer.body.arrayBuffer())
    if (status >= 200 && status < 300) return said
    throw new HttpStatusError(status, url.pathname)
  }

  /**
   * With false, requests get 502 at once, also those under way, and what it is being told ends: so that its
   * slots can move to a member whose service works.
   */
  set isHealthy(isHealthy: boolean) {
    this.isUnhealthy = !isHealthy
    if (isHealthy) return
    void this.pool.destroy()
    void this.hookPool.destroy()
    this.pool = this.newPool()
    this.hookPool = this.newPool(SLOT_HOOK_TIMEOUT_MS, MAX_CONCURRENT_HOOKS)
  }

  close(): void {
    void this.pool.destroy()
    void this.healthPool.destroy()
    void this.hookPool.destroy()
  }

  /**
   * With slot and token the service can fence what it writes. Clients cannot send these headers themselves.
   */
  private to(own: Slot | undefined): Parameters<typeof proxyRequest>[2] {
    const headers = own === undefined ? [] : ['gyre-slot', `${own.slot}`, 'gyre-token', own.token]
    const seen = (token: string): void => this.listeners.seen?.(token, own?.slot)
    return { pool: this.pool, origin: this.url, headers, seen }
  }
  /**
   * An answer may take as long as the service likes, but not a connection. Where state would be lost,
   * `connectMs` is longer: if a server's queue is full, the system tries again after 1 s, and after 3 s.
   */
  private newPool(connectMs: number = CONNECT_MS, connections: number | null = null): Pool {
    const direct = buildConnector({ timeout: connectMs, socketPath: this.socketPath })
    const connect: buildConnector.connector = (options, done) => {
      const endsAt = performance.now() + connectMs
      const attempt = (): void => {
        direct(options, (...[error, socket]) => {
          // The queue of a Unix socket is full: there the system does not try again by itself.
          const isFull = (error as NodeJS.ErrnoException | null)?.code === 'EAGAIN'
          if (isFull && performance.now() < endsAt) setTimeout(attempt, QUEUE_FULL_MS)
          else done(...([error, socket] as Parameters<typeof done>))
        })
      }
      attempt()
    }
    return new Pool(this.url, {
      ...RESPONSE_LIMITS,
      keepAliveTimeout: IDLE_MS,
      connect,
      connections,
    })
  }
}

/** A server that requests are passed on to. */
interface ProxyTarget {
  readonly pool: Pool
  /** Such as `http://127.0.0.1:3000`. */
  readonly origin: string
  /** Further headers, as names and values by turns. */
  readonly headers: readonly string[]
  /** Called with a token that an answer names, and that is higher than the slot's. */
  readonly seen?: ((token: string) => void) | undefined
}

function optionsOf(
  request: IncomingMessage,
  { origin, headers }: Pick<ProxyTarget, 'origin' | 'headers'>,
): Dispatcher.DispatchOptions {
  return {
    origin,
    path: request.url as string,
    method: request.method as Dispatcher.HttpMethod,
    headers: forwardedRequestHeaders(request).concat(headers),
    body: null,
  }
}

/**
 * Passes a request on to a server that is no member, and its answer back. Resolves with `failed` if nothing
 * has been answered: the server cannot be reached, or broke off.
 */
function proxyRequest(
  request: IncomingMessage,
  response: ServerResponse,
  to: ProxyTarget,
): Promise<RelayOutcome> {
  const { 'content-length': length, 'transfer-encoding': coding } = request.headers
  const passed = optionsOf(request, to)
  const hasBody = (length !== undefined && length !== '0') || coding !== undefined
  if (hasBody && length !== undefined) (passed.headers as string[]).push('content-length', length)
  return new Promise((resolve) => {
    const client = DownstreamClient.of({ request, response })
    const settle = (outcome: RelayOutcome): void => {
      resolve(client.gone ? { outcome: 'answered' } : outcome)
    }
    const answer = new ResponseRelay({
      client,
      settle,
      leftMs: Infinity,
      expectsAck: false,
      seen: to.seen,
    })
    if (hasBody) passed.body = chunksOf(request) as unknown as Buffer
    to.pool.dispatch(passed, answer)
  })
}

/** The body of a request. If it is refused early, the rest is still read: the next request is behind it. */
async function* chunksOf(request: IncomingMessage): AsyncGenerator<Buffer> {
  try {
    yield* request.iterator({ destroyOnReturn: false })
  } finally {
    request.resume()
  }
}

/** Passes a connection on that is to be upgraded, such as a WebSocket. */
function proxyUpgrade(
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  to: ProxyTarget,
): void {
  const { upgrade = 'websocket' } = request.headers
  let controller: Dispatcher.DispatchController | undefined
  const stop = (): void => controller?.abort(new Error('the client disconnected'))
  socket.once('close', stop)
  to.pool.dispatch(
    { ...optionsOf(request, to), upgrade },
    {
      onRequestStart: (started) => {
        controller = started
        if (socket.destroyed) stop()
      },
      onRequestUpgrade: (_controller, status, headers, far) => {
        socket.off('close', stop)
        joinSockets({ socket, head, upgrade }, far, status, headers)
      },
      onResponseStart: (_controller, status, headers) => {
        if (status >= 200)
          writeResponseHead(socket, status, {
            ...relayedResponseHeaders(headers),
            connection: 'close',
          })
      },
      onResponseData: (started, chunk) => writeResponseChunk(socket, chunk, started),
      onResponseEnd: () => endUnread(socket),
      onResponseError: () => void socket.destroy(),
    },
  )
}
