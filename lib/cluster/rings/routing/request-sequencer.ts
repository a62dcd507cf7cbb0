import { IntegerMap } from '../../../base/integer-map.js'
import type { Runtime } from '../../../runtime/index.js'

/**
 * How long a request waits for an earlier one that is in flight to a different member. A former owner rejects
 * its queued requests within a round trip, so a request that takes longer is already running there.
 */
const MAX_OVERTAKE_WAIT_MS = 1_000

/** The place of an unfinished request among this member's requests for the same key. */
export class RequestQueueEntry {
  /** The member that has the request. Undefined before the first attempt and between attempts. */
  target: string | undefined = undefined
  /** Whether the request waits because of its own route, which is full or has no handler. */
  isHeldByRoute = false
  previous: RequestQueueEntry | undefined = undefined
  next: RequestQueueEntry | undefined = undefined
  /** An upper bound on the number of earlier unfinished requests for the key. */
  position = 0
  /** When the request started to wait for one that is in flight to a different member. */
  blockedAt: number | undefined = undefined
  /** Ends the current pause early. */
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
 * Requests to one member are pipelined, because the connection preserves their order. A request is held back
 * while the previous request is between attempts or in flight to a different member. Without that, it would
 * reach the new owner before the requests that the old owner is about to reject.
 */
export class RequestSequencer {
  private readonly runtime: Runtime
  /** The newest unfinished request for each key hash. Keys that collide are merely ordered together. */
  private readonly newest = new IntegerMap<RequestQueueEntry>()
  /** Requests that wait because their key has a full window. At most one for each key and route. */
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
   * Returns whether the request may be sent to `target` now, and records the attempt if so. At most `window`
   * requests of one key and route are in flight, because an owner that rejected some of them as busy could
   * accept later ones first.
   */
  admit(ticket: RequestQueueEntry, target: string, window: number): boolean {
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
   * Waits for `ms` milliseconds, or until an earlier request has made progress. If the previous request has
   * just been sent, resolves with its target, which may be more recent than what gossip has delivered.
   */
  pause(ticket: RequestQueueEntry, ms: number): Promise<string | undefined> {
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
        // A full route does not block other routes, because its handlers may be waiting for them.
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
    ticket.position = all
    if (ofRoute < window) return false
    ticket.isHeldByRoute = true
    this.throttled.add(ticket)
    return true
  }
}
