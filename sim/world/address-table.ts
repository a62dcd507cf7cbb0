import type { Endpoint } from '../../lib/core/index.js'

const PREFIX = '10.'
const SUFFIX = ':7946'
const DOT = 46

/** The endpoint of node `index`: 10.0.0.0:7946, 10.0.0.1:7946 and so on. */
export function endpointAt(index: number): Endpoint {
  const [high, middle, low] = [index >> 16, (index >> 8) & 255, index & 255]
  return [PREFIX, high, '.', middle, '.', low, SUFFIX].join('') as Endpoint
}

/** An endpoint that `endpointAt` never gives: a port of its own on one of a few hosts. */
export function endpointOn(host: number, port: number): Endpoint {
  return endpointAt(host).replace(SUFFIX, `:${port}`) as Endpoint
}

/**
 * The node index in an endpoint that `endpointAt` made; −1 for any other. Parsed from the text, so no
 * table is kept.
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

/** The port from which the packets of a node come that advertises another endpoint. */
const HIDDEN_PORT = 9_000

/** Which node has which endpoint: as `endpointAt` gives it, unless it was moved. */
export class AddressTable {
  /** Endpoints that were moved, each with the index of its node. */
  private readonly moved = new Map<Endpoint, number>()
  /** Endpoints that are advertised and lead nowhere, each with the index of the node that does so. */
  private readonly unreachable = new Map<Endpoint, number>()
  /** Cache: the sender of the last datagram, so that the answer to it needs no parsing. */
  private endpoint = '' as Endpoint
  private index = -1
  private readonly nodes: number

  constructor(nodes: number) {
    this.nodes = nodes
  }

  /** The node that has an endpoint; −1: none. */
  indexOf(endpoint: Endpoint): number {
    if (endpoint === this.endpoint) return this.index
    if (this.moved.size > 0 && this.moved.has(endpoint)) return this.moved.get(endpoint) as number
    const index = indexAt(endpoint)
    return index < this.nodes ? index : -1
  }

  /** Notes the sender of a datagram that has arrived. */
  cacheSender(endpoint: Endpoint, index: number): void {
    // After a takeover the endpoint may belong to another node by now, so nothing is cached.
    if (this.moved.size > 0) return
    this.endpoint = endpoint
    this.index = index
  }

  /** From now on an endpoint belongs to another node; −1: to none. */
  move(endpoint: Endpoint, index: number): void {
    this.moved.set(endpoint, index)
    this.endpoint = '' as Endpoint
    this.index = -1
  }

  /** From now on no packet reaches a node at the endpoint that it advertises. */
  hide(index: number, advertised: Endpoint): void {
    this.unreachable.set(advertised, index)
    this.move(advertised, -1)
    this.move(endpointOn(index, HIDDEN_PORT), index)
  }

  /** Ends what `hide` began. */
  show(index: number, advertised: Endpoint): void {
    this.unreachable.delete(advertised)
    this.move(endpointOn(index, HIDDEN_PORT), -1)
    this.move(advertised, index)
  }

  /** The endpoint that a node's packets come from. */
  sourceOf(index: number, advertised: Endpoint): Endpoint {
    return this.unreachable.get(advertised) === index ? endpointOn(index, HIDDEN_PORT) : advertised
  }

  /** The node that advertises an endpoint at which it is not; −1: none. */
  hiddenAt(endpoint: Endpoint): number {
    return this.unreachable.get(endpoint) ?? -1
  }
}
