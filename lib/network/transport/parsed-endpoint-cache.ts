import { type Endpoint, splitEndpoint } from '../../base/endpoint.js'

/** An endpoint split into the IP address and the port that the socket API expects. */
interface Target {
  readonly ip: string
  readonly port: number
}

/**
 * Caches parsed endpoints, because a member sends to the same peers repeatedly. The cache is
 * cleared when it is full.
 */
export class ParsedEndpointCache {
  private readonly known = new Map<Endpoint, Target>()
  private readonly capacity: number

  constructor(capacity: number) {
    this.capacity = capacity
  }

  parse(endpoint: Endpoint): Target {
    const known = this.known.get(endpoint)
    if (known !== undefined) return known
    if (this.known.size === this.capacity) this.known.clear()
    const target = splitEndpoint(endpoint)
    this.known.set(endpoint, target)
    return target
  }
}
