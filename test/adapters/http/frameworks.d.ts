import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { HttpHandler, RingListener, UpgradeHandler } from '../../../lib/adapters/http/index.js'

/** Creates a request handler that calls `count(path)` once for each request that it handles. */
type Make = (count: (path: string) => Promise<void>) => Promise<HttpHandler>

export const FRAMEWORKS: Readonly<Record<string, Make>>

/**
 * Services that respond with 'state' to `POST /slots/acquire`. Each also accepts any path that its
 * router treats as equivalent.
 */
export const ROUTED: Readonly<Record<string, () => Promise<RequestListener>>>

export function echo(id: string): UpgradeHandler

export function mounted(
  onRing: RingListener,
  answer: (request: IncomingMessage & { body: unknown }, response: ServerResponse) => void,
): RequestListener

export function under(path: string, listener: RequestListener): RequestListener
