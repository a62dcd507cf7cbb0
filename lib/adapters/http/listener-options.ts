import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Duplex } from 'node:stream'
import type { ConnectionOptions } from 'node:tls'
import type { NamesOf, OptionSpecs } from '../../base/option-validation.js'
import type { ClusterRing, Member, SlotContext, RingKey } from '../../index.js'
import type { PeerHttpClient } from './peer-http-client.js'
import { GyreError } from '../../base/error.js'
import { decoded } from './headers.js'
import type { ThrottledFaultReporter } from './throttled-fault-reporter.js'

/** Answers a request whose key this member owns. Any listener of `node:http` fits, such as an Express app. */
export type HttpHandler = (
  request: IncomingMessage,
  response: ServerResponse,
  own: SlotContext,
) => unknown

/** Takes over a connection whose key this member owns, as a listener of the event `upgrade` does. */
export type UpgradeHandler = (
  request: IncomingMessage,
  socket: Duplex,
  head: Buffer,
  own: SlotContext,
) => unknown

export interface HttpOnRingOptions {
  /**
   * The key of a request: the owner of this key answers it. Undefined: the member that got the
   * request answers. If it throws, the client gets 400.
   */
  readonly keyOf: (request: IncomingMessage) => RingKey | undefined
  /** The `host:port` at which a member serves HTTP, for example from its metadata. */
  readonly addressOf: (member: Member) => string
  /**
   * How long to look for an owner that takes the request, in milliseconds; then 503. How long it takes to
   * answer is its own affair, as long as it lives. Range 1…3,600,000.
   * @default 10,000
   */
  readonly timeoutMs?: number | undefined
  /**
   * Upper bound on the bytes of a body that are kept until an owner has taken the request, so that it can be
   * sent to another one. Range 0…16,777,216.
   * @default 65,536
   */
  readonly keptBytes?: number | undefined
  /**
   * Whether it does no harm to handle a request twice. If so, it is sent again when its owner dies before the
   * answer.
   * @default GET, HEAD, PUT, DELETE and OPTIONS (RFC 9110, section 9.2.2)
   */
  readonly idempotent?: ((request: IncomingMessage) => boolean) | undefined
  /** Takes over connections that are upgraded, such as WebSockets: see `RingListener.upgrade`. */
  readonly upgrade?: UpgradeHandler | undefined
  /**
   * Members serve HTTPS: how to connect to them, such as `{ ca, cert, key }`.
   * @default they serve HTTP
   */
  readonly tls?: ConnectionOptions | undefined
}

/**
 * Makes a `keyOf` that takes the Nth part of the path: with 1, `ann` of `/ann/cart?full=1`. However a client
 * spells the address, the key is the same: without the query and a host in front, and decoded. Undefined for
 * a path without that part, or with one that cannot be decoded.  As middleware under a path, count from
 * there, as frameworks do. @param place from 1 @throws GyreError `BAD_OPTION`
 */
export function pathPart(
  place: number,
): (request: Pick<IncomingMessage, 'url'>) => string | undefined {
  if (!Number.isInteger(place) || place < 1) {
    throw new GyreError('BAD_OPTION', `pathPart: expected an integer of at least 1, got ${place}`)
  }
  return ({ url = '' }) => {
    const [path] = url.replace(/^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i, '').split(/[?#]/, 1)
    const part = path.split('/')[place]
    return (part && decoded(part)) || undefined
  }
}

/** The numeric options: their ranges and defaults. */
export const HTTP_OPTION_SPECS: OptionSpecs<'timeoutMs' | 'keptBytes'> = {
  timeoutMs: { range: [1, 3_600_000], whole: false, default: 10_000 },
  keptBytes: { range: [0, 16_777_216], whole: true, default: 65_536 },
}

export const HTTP_OPTION_NAMES: NamesOf<HttpOnRingOptions> = {
  ...HTTP_OPTION_SPECS,
  keyOf: true,
  addressOf: true,
  idempotent: true,
  upgrade: true,
  tls: true,
}

/** Does work for a key that this member owns: see `ClusterRing.run`. */
export type Runner = (key: RingKey, work: (own: SlotContext) => Promise<void>) => Promise<void>

/** Parts that all requests of a listener share. */
export interface ListenerDeps extends Required<Omit<HttpOnRingOptions, 'tls' | 'upgrade'>> {
  readonly ring: ClusterRing
  readonly upstream: PeerHttpClient
  readonly upgrade: UpgradeHandler | undefined
  readonly run: Runner
  /** Reports requests that no owner has taken. */
  readonly unowned: ThrottledFaultReporter
}

/** Does the work for a key here if this member owns it. Returns whether it has begun. */
export async function runIfOwner(
  { ring, run }: Pick<ListenerDeps, 'ring' | 'run'>,
  key: RingKey,
  work: (own: SlotContext) => Promise<void>,
): Promise<boolean> {
  if (!ring.owns(key)) return false
  let begun = false
  try {
    await run(key, (own) => {
      begun = true
      return work(own)
    })
  } catch (error) {
    if (begun || !(error instanceof GyreError) || error.code !== 'NOT_OWNER') throw error
  }
  return begun
}

/** Finds the id of the other member that owns a key, as far as this one knows; empty: none. */
export function otherOwner(ring: ClusterRing, key: RingKey): string {
  const member = ring.owner(key)?.member
  return member === undefined || member.isSelf ? '' : member.id
}
