import type { IncomingMessage } from 'node:http'
import type { AdminResponse } from './status-endpoints.js'

const LOOPBACK = /^(::1$|(::ffff:)?127\.)/
/** A reverse proxy on this host connects over loopback, and adds one of these headers. */
const PROXY_HEADERS = ['forwarded', 'via', 'x-forwarded-for', 'x-real-ip']

export const TOKEN_REQUIRED: AdminResponse = [
  401,
  'the admin token is missing or invalid; other hosts need that token to read the status, unless the member sets publicStatus (--public-status)',
]
export const LOOPBACK_REQUIRED: AdminResponse = [
  403,
  'this member does not show its status to other hosts, because it has no admin token; connect over loopback, or start the member with tokenFile (--token-file) or publicStatus (--public-status)',
]

/**
 * Returns whether a request comes from this host. Both ends of the connection must be on loopback,
 * because a service mesh's proxy delivers remote requests from a loopback address to the pod's address.
 */
export function isLocal({ socket, headers }: IncomingMessage): boolean {
  const ends = [socket.localAddress, socket.remoteAddress]
  return ends.every((ip = '') => LOOPBACK.test(ip)) && !PROXY_HEADERS.some((one) => one in headers)
}

/** Removes the reason from a probe's response, because it can name addresses or a database's user. */
export function withoutReason([status]: AdminResponse): AdminResponse {
  return [status, status === 200 ? 'ok' : 'not ok']
}
