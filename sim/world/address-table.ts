import type { Endpoint } from '../../lib/membership/core/index.js'

const PREFIX = '10.'
const SUFFIX = ':7946'
const DOT = 46

/**
 * Returns the default endpoint of a node: 10.0.0.0:7946 for node 0, 10.0.0.1:7946 for node 1, and
 * so on.
 */
export function endpointAt(index: number): Endpoint {
  const [high, middle, low] = [index >> 16, (index >> 8) & 255, index & 255]
  return [PREFIX, high, '.', middle, '.', low, SUFFIX].join('') as Endpoint
}

/**
 * Returns an endpoint with a non-default port on the given host. It never collides with a result of
 * `endpointAt`.
 */
export function endpointOn(host: number, port: number): Endpoint {
  return endpointAt(host).replace(SUFFIX, `:${port}`) as Endpoint
}

/**
 * Returns the node index encoded in a default endpoint, or -1 for any other endpoint. Parsing the
 * string avoids a lookup table.
 */
export function indexAt(endpoint: Endpoint): number {
  const end = endpoint.length - SUFFIX.length
  if (!endpoint.startsWith(PREFIX) || !endpoint.endsWith(SUFFIX)) return -1
  let index = 0
  let part = 0
  for (let i = PREFIX.length; i < end; i++) {
    const unit = endpoint.charCodeAt(i)
    if (unit !== DOT) part = part * 10 + unit - 48
    else {
      index = index * 256 + part
      part = 0
    }
  }
  return index * 256 + part
}

/** The source port of packets from a node that advertises a wrong address. */
const HIDDEN_PORT = 9_000

/**
 * Maps endpoints to nodes. Each node is found at its default endpoint (see `endpointAt`), unless
 * that endpoint has been reassigned.
 */
export class AddressTable {
  /**
   * The endpoints that have been reassigned, each mapped to the index of the node that now uses it.
   */
  private readonly moved = new Map<Endpoint, number>()
  /**
   * The advertised endpoints that are unreachable, each with the index of the node that advertises
   * it.
   */
  private readonly unreachable = new Map<Endpoint, number>()
  /**
   * Caches the sender of the last datagram, so that the response can be routed without parsing the
   * endpoint.
   */
  private endpoint = '' as Endpoint
  private index = -1
  private readonly nodes: number

  constructor(nodes: number) {
    this.nodes = nodes
  }

  /** Returns the index of the node at this endpoint, or -1 if there is none. */
  indexOf(endpoint: Endpoint): number {
    if (endpoint === this.endpoint) return this.index
    if (this.moved.size > 0 && this.moved.has(endpoint)) return this.moved.get(endpoint) as number
    const index = indexAt(endpoint)
    return index < this.nodes ? index : -1
  }

  /** Caches the endpoint and index of the sender of an incoming datagram. */
  cacheSender(endpoint: Endpoint, index: number): void {
    // Once any endpoint has been reassigned, the sender's endpoint may belong to another node, so
    // caching is unsafe.
    if (this.moved.size > 0) return
    this.endpoint = endpoint
    this.index = index
  }

  /** Reassigns an endpoint to another node, or to no node if `index` is -1. */
  move(endpoint: Endpoint, index: number): void {
    this.moved.set(endpoint, index)
    this.endpoint = '' as Endpoint
    this.index = -1
  }

  /** Makes a node unreachable at its advertised endpoint. */
  hide(index: number, advertised: Endpoint): void {
    this.unreachable.set(advertised, index)
    this.move(advertised, -1)
    this.move(endpointOn(index, HIDDEN_PORT), index)
  }

  /** Makes a node reachable at its advertised endpoint again. */
  show(index: number, advertised: Endpoint): void {
    this.unreachable.delete(advertised)
    this.move(endpointOn(index, HIDDEN_PORT), -1)
    this.move(advertised, index)
  }

  /** Returns the source endpoint of the packets that a node sends. */
  sourceOf(index: number, advertised: Endpoint): Endpoint {
    return this.unreachable.get(advertised) === index ? endpointOn(index, HIDDEN_PORT) : advertised
  }

  /**
   * If this endpoint is advertised but unreachable, returns the node that advertises it. Otherwise
   * returns -1.
   */
  hiddenAt(endpoint: Endpoint): number {
    return this.unreachable.get(endpoint) ?? -1
  }
}
