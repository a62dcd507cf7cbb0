import { IntegerMap } from '../../../base/integer-map.js'
import { invariant } from '../../../base/invariant.js'
import type { Runtime } from '../../../runtime/index.js'

/**
 * How long a request waits for an earlier request that was sent to a different member. A former
 * owner rejects its queued requests within one round trip. If the earlier request is still pending
 * after this long, its handler must already be running.
 */
const MAX_OVERTAKE_WAIT_MS = 1_000

/** An entry in the queue of this member's unfinished requests for one key. */
export class RequestQueueEntry {
  /**
   * The member to which the request has been sent. Undefined before the first attempt and between
   * attempts.
   */
  target: string | undefined = undefined
  /** Whether the request is waiting because its route is at capacity or has no handler. */
  isHeldByRoute = false
  previous: RequestQueueEntry | undefined = undefined
  next: RequestQueueEntry | undefined = undefined
  /** An upper bound on the number of earlier unfinished requests for the key. */
  position = 0
  /**
   * The time at which this request started waiting for an earlier request that was sent to a
   * different member.
   */
  blockedAt: number | undefined = undefined
  /** Wakes the request early while it is waiting in `RequestSequencer.pause`. */
  wake: ((hint?: string) => void) | undefined = undefined
  readonly hash: number
  readonly route: string

  constructor(hash: number, route: string) {
    this.hash = hash
    this.route = route
  }
}

/**
 * Keeps this member's requests for one key in order while the key's slot moves.
 *
 * Requests to the same member are pipelined, because the connection preserves their order. A
 * request is held back while the previous request is waiting for a retry or is in flight to a
 * different member. Otherwise, the later request would reach the new owner before the requests that
 * the old owner is about to reject.
 */
export class RequestSequencer {
  private readonly runtime: Runtime
  /**
   * The newest unfinished request for each key hash. A hash collision is harmless, because the
   * colliding keys merely share one queue.
   */
  private readonly newest = new IntegerMap<RequestQueueEntry>()
  /**
   * The requests that are waiting because too many requests for their key are in flight. The set
   * holds at most one request for each key and route.
   */
  private readonly throttled = new Set<RequestQueueEntry>()

  constructor(runtime: Runtime) {
    this.runtime = runtime
  }

  enter(keyHash: number, route: string): RequestQueueEntry {
    const ticket = new RequestQueueEntry(keyHash >>> 0, route)
    const previous = this.newest.get(ticket.hash)
    if (previous !== undefined) {
      ticket.previous = previous
      ticket.position = previous.position + 1
      previous.next = ticket
      this.newest.delete(ticket.hash)
    }
    this.newest.add(ticket.hash, ticket)
    return ticket
  }

  /**
   * Returns whether the request may be sent to `target` now, and records the attempt if so. At most
   * `window` requests for one key and route may be in flight. With more, the owner could reject an
   * earlier request as busy and then accept a later one, which would reorder them.
   */
  admit(ticket: RequestQueueEntry, target: string, window: number): boolean {
    DEV: invariant(ticket.target === undefined, 'a request to have one attempt in flight')
    if (ticket.previous !== undefined && this.mustWait(ticket, target, window)) return false
    ticket.target = target
    ticket.isHeldByRoute = false
    ticket.blockedAt = undefined
    ticket.next?.wake?.(target)
    return true
  }

  /** Records that an attempt has failed, and that the request will be retried. */
  retry(ticket: RequestQueueEntry): void {
    ticket.target = undefined
  }

  /**
   * Waits for `ms` milliseconds, or until an earlier request has made progress. If the previous
   * request has just been sent, resolves with the member that it was sent to. That member may be a
   * new owner that gossip has not announced yet.
   */
  pause(ticket: RequestQueueEntry, ms: number): Promise<string | undefined> {
    DEV: invariant(
      ticket.target === undefined && ticket.wake === undefined,
      'a request to pause once between two attempts',
    )
    return new Promise((resolve) => {
      const wake = (hint?: string): void => {
        cancel()
        ticket.wake = undefined
        this.throttled.delete(ticket)
        resolve(hint)
      }
      const cancel = this.runtime.after(ms, wake)
      ticket.wake = wake
    })
  }

  /** Removes a request that has finished or has been overtaken. A second call does nothing. */
  leave(ticket: RequestQueueEntry): void {
    const { hash, previous, next } = ticket
    DEV: invariant(
      (previous === undefined || previous.next === ticket) &&
        (next === undefined || next.previous === ticket),
      'the queue of a key to be linked in both directions',
    )
    ticket.previous = ticket.next = undefined
    if (previous !== undefined) previous.next = next
    if (next !== undefined) next.previous = previous
    else if (this.newest.get(hash) === ticket) {
      this.newest.delete(hash)
      if (previous !== undefined) this.newest.add(hash, previous)
    }
    next?.wake?.()
    if (this.throttled.size === 0) return
    for (const waiting of this.throttled) if (waiting.hash === hash) waiting.wake?.()
  }

  private mustWait(ticket: RequestQueueEntry, target: string, window: number): boolean {
    for (let earlier = ticket.previous; earlier !== undefined;) {
      const { previous } = earlier
      if (earlier.target === target) return this.isThrottled(ticket, window)
      if (earlier.target !== undefined) {
        const now = this.runtime.now()
        if (now < (ticket.blockedAt ??= now) + MAX_OVERTAKE_WAIT_MS) return true
        this.leave(earlier)
      } else if (!earlier.isHeldByRoute || earlier.route === ticket.route) {
        // Wait for the earlier request, unless it is blocked on a different route that is at
        // capacity. The handlers of that route may themselves be waiting for this request.
        ticket.isHeldByRoute = earlier.isHeldByRoute
        return true
      }
      earlier = previous
    }
    return false
  }

  private isThrottled(ticket: RequestQueueEntry, window: number): boolean {
    if (ticket.position < window) return false
    let [all, ofRoute] = [0, 0]
    for (let earlier = ticket.previous; earlier !== undefined; earlier = earlier.previous) {
      all++
      if (earlier.route === ticket.route) ofRoute++
    }
    DEV: invariant(
      all <= ticket.position,
      'the position to be an upper bound on the earlier requests',
    )
    ticket.position = all
    if (ofRoute < window) return false
    ticket.isHeldByRoute = true
    this.throttled.add(ticket)
    return true
  }
}
