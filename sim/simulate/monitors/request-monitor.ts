import type { GyreError } from '../../../lib/base/error.js'
import type { Cluster, ClusterRing, RouteHandler } from '../../../lib/cluster/index.js'
import type { RingKey } from '../../../lib/rings/placement/index.js'

/** Error codes which mean that a request may not have reached the slot's owner. */
const UNDELIVERED_CODES: ReadonlySet<string> = new Set([
  'UNOWNED',
  'UNREACHABLE',
  'DEADLINE',
  'CALL_LOST',
])

/** Called when a request fails without reaching any handler, `waitedMs` after it was sent. */
export type UndeliveredListener = (ring: string, slot: number, waitedMs: number) => void

/**
 * Tracks routed requests in a user's simulation, and reports those that fail without reaching a
 * handler.
 */
export class RequestMonitor {
  private readonly world: { readonly now: number }
  /** The time of the most recent handler call, keyed by ring, route and slot. */
  private readonly handledMs = new Map<string, number>()
  private readonly watched = new WeakSet<ClusterRing>()

  constructor(world: { readonly now: number }) {
    this.world = world
  }

  /** Tracks the requests on every ring that this cluster opens from now on. */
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
      const wasMoving = isMoving(ring, key)
      try {
        return await forward(route, key, ...rest)
      } catch (error) {
        const slot = UNDELIVERED_CODES.has((error as GyreError).code) ? ring.slotOf(key) : -1
        const isFound = (handledMs.get(keyOf(route, slot)) ?? -1) >= since
        // A handoff may hold a request for longer than a timeout that the program has set.
        const { leaveMs, slowestMs } = ring.peers
        const holdMs = wasMoving || isMoving(ring, key) ? leaveMs : 2 * slowestMs
        const mayBeHeld = world.now - since < holdMs
        if (slot >= 0 && !isFound && !mayBeHeld) onUndelivered(ring.name, slot, world.now - since)
        throw error
      }
    }
  }
}

/** An invalid key is left for `forward` to reject. */
function isMoving(ring: ClusterRing, key: RingKey): boolean {
  try {
    return ring.peers.isMoving(key)
  } catch {
    return false
  }
}
