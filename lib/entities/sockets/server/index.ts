/**
 * `gyre/entity-sockets` connects WebSockets to entities. It requires the package `ws`.
 *
 * @module
 */
import type { IncomingMessage } from 'node:http'
import type { Duplex } from 'node:stream'
import { WebSocketServer } from 'ws'
import { GyreError, badOption } from '../../../base/error.js'
import {
  type NamesOf,
  type OptionSpecs,
  checkOptionNames,
  resolveOptions,
} from '../../../base/option-validation.js'
import { allowWithdrawal } from '../../../base/upgrade-withdrawal.js'
import type { RingClock } from '../../../index.js'
import type { Entities } from '../../definition/entity.js'
import { SocketTurns } from '../socket-turns.js'
import {
  type HttpOnRingOptions,
  type UpgradeHandler,
  httpOnRing,
} from '../../../adapters/http/index.js'
import {
  endUnread,
  leaveClosingToHandler,
  writeResponseHead,
} from '../../../adapters/http/internal.js'
import { ClientConnection } from './client-connection.js'

/** Options of `entitySockets`. */
export interface EntitySocketsOptions extends Pick<
  HttpOnRingOptions,
  'addressOf' | 'peerPort' | 'tls'
> {
  /**
   * Returns the key of the entity to which a request connects. If the function throws or returns no
   * valid key, the client receives 400. It is called again on the key's owner.
   */
  readonly keyOf: (request: IncomingMessage) => string | undefined
  /**
   * Runs on the key's owner, and decides whether a client may connect. If the function returns or
   * resolves with a falsy value, the client receives 403. Any other value becomes `socket.data`.
   * To let every client connect to every key, pass `() => true`.
   */
  readonly authorize: (request: IncomingMessage, key: string) => unknown
  /**
   * The origins of other websites whose pages may connect, such as `https://example.com`, or `*`
   * for all. Pages of the server's own origin, and clients that are not browsers, may always connect.
   * @default []
   */
  readonly origins?: readonly string[] | undefined
  /**
   * The size of the largest message that a client may send. A larger message closes the connection
   * with the code 1009. Range 1…104,857,600.
   * @default 1,048,576
   */
  readonly maxMessageBytes?: number | undefined
  /**
   * The number of unsent bytes above which a slow client is disconnected. Range 1…1,073,741,824.
   * @default 4,194,304
   */
  readonly maxBufferedBytes?: number | undefined
  /**
   * The interval between pings, in milliseconds. A client that sends nothing between two pings is
   * disconnected. Range 10…3,600,000.
   * @default 30,000
   */
  readonly pingMs?: number | undefined
}

const WITHDRAWN = Symbol('withdrawn')

type Limit = 'maxMessageBytes' | 'maxBufferedBytes' | 'pingMs'

const LIMIT_SPECS: OptionSpecs<Limit> = {
  maxMessageBytes: { range: [1, 104_857_600], whole: true, default: 1_048_576 },
  maxBufferedBytes: { range: [1, 1_073_741_824], whole: true, default: 4_194_304 },
  pingMs: { range: [10, 3_600_000], whole: true, default: 30_000 },
}

const OPTION_NAMES: NamesOf<EntitySocketsOptions> = {
  ...LIMIT_SPECS,
  keyOf: true,
  authorize: true,
  origins: true,
  addressOf: true,
  peerPort: true,
  tls: true,
}

/**
 * Creates a listener for a server's `upgrade` event, which connects each WebSocket to the entity
 * with the request's key, on whichever member owns it. The entity's methods `onConnect`,
 * `onMessage` and `onClose` then run as turns. Every member must call this function once per type.
 *
 * @example
 * server.on('upgrade', entitySockets(rooms, { keyOf: pathPart(2), authorize: findUser }))
 *
 * @throws GyreError `BAD_OPTION`
 */
export function entitySockets<E>(
  type: Entities<E>,
  options: EntitySocketsOptions,
): (request: IncomingMessage, socket: Duplex, head: Buffer) => Promise<void> {
  const turns = new SocketTurns(type)
  checkOptionNames(OPTION_NAMES, options, 'entitySockets')
  const limits = resolveOptions(LIMIT_SPECS, options) as Record<Limit, number>
  const { authorize, origins = [], addressOf, peerPort, tls } = options
  if (authorize === undefined) {
    throw badOption(
      'entitySockets: authorize is required, because any client could otherwise connect to any key; pass authorize(request, key) to check the client, or authorize: () => true if every key is public',
    )
  }
  if (typeof options.keyOf !== 'function' || typeof authorize !== 'function') {
    throw badOption('entitySockets: expected keyOf and authorize to be functions')
  }
  if (!Array.isArray(origins)) throw badOption('entitySockets: expected origins to be an array')
  const { clock } = type.ring.peers
  const keyOf = (request: IncomingMessage): string => turns.checkKey(options.keyOf(request))
  const maxPayload = limits.maxMessageBytes
  const server = new WebSocketServer({ noServer: true, clientTracking: false, maxPayload })

  const upgrade: UpgradeHandler = async (request, raw, head, own) => {
    const key = keyOf(request)
    const data =
      isAllowedOrigin(request, origins) &&
      (await verdictOf(authorize(request, key), raw, clock, turns.timeoutMs))
    if (data === WITHDRAWN) return
    if (!data) {
      writeResponseHead(raw, 403, { connection: 'close', 'content-length': '0' })
      return endUnread(raw)
    }
    let finished: Promise<void> | undefined
    server.handleUpgrade(request, raw, head, (socket) => {
      leaveClosingToHandler(raw)
      const deps = { ...limits, turns, clock, key, own, data }
      finished = new ClientConnection(socket, raw, deps).finished
    })
    await finished
  }
  return httpOnRing(type.ring, { keyOf, upgrade, addressOf, peerPort, tls }).upgrade
}

/** Browsers let any website open a WebSocket to any host, together with the user's cookies. */
function isAllowedOrigin({ headers }: IncomingMessage, origins: readonly string[]): boolean {
  const { origin, host } = headers
  if (origin === undefined || origins.includes(origin) || origins.includes('*')) return true
  return origin.replace(/^https?:\/\//, '') === host
}

/** Waits for the result of `authorize`. Resolves with `WITHDRAWN` if a handoff starts first. */
function verdictOf(
  result: unknown,
  raw: Duplex,
  clock: RingClock,
  timeoutMs: number,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const settle = (how: (value: unknown) => void, value: unknown): void => {
      cancel()
      keep()
      how(value)
    }
    const cancel = clock.after(timeoutMs, () => {
      settle(reject, new GyreError('DEADLINE', `authorize did not finish within ${timeoutMs} ms`))
    })
    const keep = allowWithdrawal(raw, () => settle(resolve, WITHDRAWN))
    Promise.resolve(result).then(
      (verdict) => settle(resolve, verdict),
      (error: unknown) => settle(reject, error),
    )
  })
}
