import type { GyreError } from '../../lib/base/error.js'
import type { Cluster, ClusterRing, RouteHandler } from '../../lib/cluster/index.js'

/** Errors of requests that may not have reached their owner. */
const UNDELIVERED_CODES: ReadonlySet<string> = new Set([
  'UNOWNED',
  'UNREACHABLE',
  'DEADLINE',
  'CALL_LOST',
])

/** Told of a request that no handler has got, `waitedMs` after it was sent. */
export type UndeliveredListener = (ring: string, slot: number, waitedMs: number) => void

/** Follows the requests in a user's simulation, and tells of those that reach no handler. */
export class RequestMonitor {
  private readonly world: { readonly now: number }
  /** When a handler was last called, by ring, route and slot. */
  private readonly handledMs = new Map<string, number>()
  private readonly watched = new WeakSet<ClusterRing>()

  constructor(world: { readonly now: number }) {
    this.world = world
  }

  /** Follows those in all rings that a member opens from now on. */
  watch(cluster: Cluster, onUndelivered: UndeliveredListener): void {
    const opens = cluster.ring.bind(cluster)
    cluster.ring = (...options) => {
      const ring = opens(...options)
      if (!this.watched.has(ring)) this.follow(ring, onUndelivered)
      return ring
    }
  }

  private follow(ring: ClusterRing, onUndelivered: UndeliveredListener): void {
    this.watched.add(ring)
    const { world, handledMs } = this
    const keyOf = (route: string, slot: number): string => `${ring.name} ${route} ${slot}`
    const handler = ring.handle.bind(ring)
    const follows = (route: string, handle: RouteHandler, options?: never): (() => void) => {
      const noted: RouteHandler = (request) => {
        handledMs.set(keyOf(route, ring.slotOf(request.key)), world.now)
        return handle(request)
      }
      return handler(route, noted, options)
    }
    ring.handle = follows as ClusterRing['handle']
    const forward = ring.forward.bind(ring)
    ring.forward = async (route, key, ...rest) => {
      const since = world.now
      try {
        return await forward(route, key, ...rest)
      } catch (error) {
        const slot = UNDELIVERED_CODES.has((error as GyreError).code) ? ring.slotOf(key) : -1
        const isFound = (handledMs.get(keyOf(route, slot)) ?? -1) >= since
        if (slot >= 0 && !isFound) onUndelivered(ring.name, slot, world.now - since)
        throw error
      }
    }
  }
}
