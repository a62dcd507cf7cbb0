import { randomUUID } from 'node:crypto'
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { ClusterRing } from '../../index.js'

/** Name of the cookie that holds a client's routing key. */
const COOKIE = 'gyre-key'
const ATTRIBUTES = 'Path=/; HttpOnly; SameSite=Lax'
/** Maximum number of random keys to try when looking for a key that this member owns. */
const KEY_CANDIDATES = 32

/** Returns the value of a request's cookie, or undefined if there is no cookie with this name. */
export function cookieOf({ headers }: IncomingMessage, name: string): string | undefined {
  const cookies = (headers.cookie ?? '').split(';').map((cookie) => cookie.trim())
  return cookies.find((cookie) => cookie.startsWith(`${name}=`))?.slice(name.length + 1)
}

/**
 * Implements sticky sessions by giving each client a routing key in a cookie, as a load balancer
 * does. The service's own session id cannot serve as the key, because it would usually hash to a
 * different instance than the one that created the session.
 */
export class StickySessions {
  private readonly ring: Pick<ClusterRing, 'owns'>
  private readonly keys = new WeakMap<IncomingMessage, string>()

  constructor(ring: Pick<ClusterRing, 'owns'>) {
    this.ring = ring
  }

  /**
   * Returns the routing key of a request, or undefined if `assignKey` has not been called for it.
   */
  keyOf(request: IncomingMessage): string | undefined {
    return this.keys.get(request)
  }

  /**
   * Reads the routing key from the request's cookie, or generates a key and sets the cookie on the
   * response.
   */
  assignKey(request: IncomingMessage, response: ServerResponse): void {
    const known = cookieOf(request, COOKIE) || undefined
    const key = known ?? this.newKey()
    this.keys.set(request, key)
    if (known === undefined) return addSetCookie(response, key)
    removeCookie(request)
  }

  /**
   * Generates a key, preferably one that this member owns, so that the first request needs no
   * forwarding.
   */
  private newKey(): string {
    const keys = Array.from({ length: KEY_CANDIDATES }, () => randomUUID())
    return keys.find((key) => this.ring.owns(key)) ?? keys[0]
  }
}

/** Adds the routing key's cookie to whichever response the service sends. */
function addSetCookie(response: ServerResponse, key: string): void {
  const { writeHead } = response
  const write = (status: number, headers: OutgoingHttpHeaders = {}): ServerResponse => {
    const cookies = [headers['set-cookie'] ?? []].flat().map(String)
    const all = [...cookies, `${COOKIE}=${key}; ${ATTRIBUTES}`]
    return writeHead.call(response, status, { ...headers, 'set-cookie': all } as never)
  }
  response.writeHead = write as ServerResponse['writeHead']
}

/** Removes the agent's cookie from a request, because the service does not expect it. */
function removeCookie({ headers, rawHeaders }: IncomingMessage): void {
  const leftOf = (text: string): string => {
    const others = text.split(';').filter((cookie) => !cookie.trim().startsWith(`${COOKIE}=`))
    return others.join(';').trim()
  }
  for (let i = rawHeaders.length - 2; i >= 0; i -= 2) {
    if (rawHeaders[i].toLowerCase() !== 'cookie') continue
    rawHeaders[i + 1] = leftOf(rawHeaders[i + 1])
    if (rawHeaders[i + 1] === '') rawHeaders.splice(i, 2)
  }
  headers.cookie = leftOf(String(headers.cookie))
}
