import { randomUUID } from 'node:crypto'
import type { IncomingMessage, OutgoingHttpHeaders, ServerResponse } from 'node:http'
import type { ClusterRing } from '../../index.js'

/** Cookie of the agent, in which a client keeps its key. */
const COOKIE = 'gyre-key'
const ATTRIBUTES = 'Path=/; HttpOnly; SameSite=Lax'
/** Number of random keys among which one is looked for that this member owns. */
const KEY_CANDIDATES = 32

/** Finds a cookie of a request by its name. */
export function cookieOf({ headers }: IncomingMessage, name: string): string | undefined {
  const cookies = (headers.cookie ?? '').split(';').map((cookie) => cookie.trim())
  return cookies.find((cookie) => cookie.startsWith(`${name}=`))?.slice(name.length + 1)
}

/**
 * Keys of clients that have none of their own, in a cookie, as load balancers set it. A service makes the id
 * of a session itself, and keeps the session in the memory of the copy that was asked: by that id, the next
 * page would lead to another copy.
 */
export class StickySessions {
  private readonly ring: Pick<ClusterRing, 'owns'>
  private readonly keys = new WeakMap<IncomingMessage, string>()

  constructor(ring: Pick<ClusterRing, 'owns'>) {
    this.ring = ring
  }

  /** The key of a request; undefined if `begin` was not called for it. */
  keyOf(request: IncomingMessage): string | undefined {
    return this.keys.get(request)
  }

  /** Finds the key of a client's request, or makes one that its answer brings to the client. */
  assignKey(request: IncomingMessage, response: ServerResponse): void {
    const known = cookieOf(request, COOKIE) || undefined
    const key = known ?? this.newKey()
    this.keys.set(request, key)
    if (known === undefined) return addSetCookie(response, key)
    removeCookie(request)
  }

  /** Makes a key that this member owns, if it finds one: the first request then stays here. */
  private newKey(): string {
    const keys = Array.from({ length: KEY_CANDIDATES }, () => randomUUID())
    return keys.find((key) => this.ring.owns(key)) ?? keys[0]
  }
}

/** Adds the cookie to whatever answer the service gives. */
function addSetCookie(response: ServerResponse, key: string): void {
  const { writeHead } = response
  const write = (status: number, headers: OutgoingHttpHeaders = {}): ServerResponse => {
    const cookies = [headers['set-cookie'] ?? []].flat().map(String)
    const all = [...cookies, `${COOKIE}=${key}; ${ATTRIBUTES}`]
    return writeHead.call(response, status, { ...headers, 'set-cookie': all } as never)
  }
  response.writeHead = write as ServerResponse['writeHead']
}

/** Takes the agent's cookie out of a request: services do not know it. */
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
