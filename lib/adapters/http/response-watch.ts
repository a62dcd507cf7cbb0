import { performance } from 'node:perf_hooks'
import { clearInterval, setInterval } from 'node:timers'
import type { ClusterRing, Member, RingKey } from '../../index.js'
import { CHECK_MS, PathMonitor } from './path-monitor.js'
import { isTunnel } from './peer-paths.js'

/** The interval for checking that the members with pending responses are still alive. */
const POLL_MS = 100
const POLLS_PER_CHECK = CHECK_MS / POLL_MS
/**
 * How long to keep waiting for responses from a member after it leaves the cluster. The value
 * matches the default termination grace period in Kubernetes.
 */
const LEAVING_MS = 30_000
/** With more pending responses, such as idle WebSockets, the copy in `poll` would cost more than it saves. */
const MAX_COPIED_RESPONSES = 1_000

/** A response that is still expected from another member. */
export interface PendingResponse {
  /** Grows whenever data arrives. It is undefined unless the response is a WebSocket or an event stream. */
  readonly streamedBytes: number | undefined
  /** Whether the request is either unsent, or a repeatable read whose response has not started. */
  readonly mayFollowSlot: boolean
  /** Whether the acknowledgement with which the owner starts to handle the request is outstanding. */
  readonly awaitsAck: boolean
  abort(why: string): void
  /**
   * Called repeatedly after this member has left the ring. Closes a long-lived response so that its
   * client reconnects to another member. `isOverdue` is true after `drainMs` plus `slowestMs`.
   */
  leave(isOverdue: boolean): void
}

/** A process from which a response is expected. */
interface Awaited {
  readonly id: string
  instance: string | undefined
  readonly origin: string
  readonly key: RingKey
  /** The response's `streamedBytes` at the latest check of the paths. */
  streamedBytes: number | undefined
  /** When the process was first seen to have left the cluster. */
  leftAt: number | undefined
}

/** Tests the path to a member that has given up its slots. */
interface WithdrawalProbe {
  readonly path: PathMonitor
  polls: number
}

/**
 * Aborts the forwarded requests whose responses will not arrive. An accepted request has no timeout,
 * and its connection stays open and silent in each of these cases:
 *
 * - The owner's host has crashed. Another process may have taken over the member's id since then.
 * - The path of a stream has broken.
 * - The owner has lost its TCP traffic, and has given up its slots. A sent write keeps waiting,
 *   because the owner may still complete it.
 *
 * A tunnel needs no probes for the last two cases, because its link has pings of its own.
 */
export class ResponseWatch {
  private readonly ring: ClusterRing
  /** The pending responses, each with the member that is expected to send it. */
  private inFlight = new Map<PendingResponse, Awaited>()
  /** The monitors of the origins that have streams. */
  private readonly paths = new Map<string, PathMonitor>()
  /** The probes of the members that have withdrawn with requests in flight, by member id. */
  private readonly probes = new Map<string, WithdrawalProbe>()
  private polls = 0
  private timer: NodeJS.Timeout | undefined
  /** When this member was first seen to have left the ring. */
  private closedAt: number | undefined

  constructor(ring: ClusterRing) {
    this.ring = ring
  }

  /** Monitors a response until `forget` is called. */
  watch(waiting: PendingResponse, owner: Member, origin: string, key: RingKey): void {
    // The member may have restarted while its address was being requested.
    const { id, instance } = this.ring.peers.live(owner.id) ?? owner
    this.inFlight.set(waiting, {
      id,
      instance,
      origin,
      key,
      streamedBytes: undefined,
      leftAt: undefined,
    })
    this.timer ??= setInterval(() => this.poll(), POLL_MS).unref()
  }

  /** Stops monitoring a response. */
  forget(waiting: PendingResponse): void {
    this.inFlight.delete(waiting)
  }

  private poll(): void {
    // Once a map is in V8's old generation, the tables that it discards keep finished requests alive
    // until the next full collection. A copy starts in the young generation again.
    if (this.inFlight.size <= MAX_COPIED_RESPONSES) this.inFlight = new Map(this.inFlight)
    for (const [one, awaited] of this.inFlight) {
      if (!this.mayRespond(one, awaited)) one.abort(`member "${awaited.id}" is no longer alive`)
      else if (this.ring.closed) one.leave(this.isOverdue())
    }
    this.checkWithdrawals()
    if (++this.polls % POLLS_PER_CHECK === 0) this.checkPaths()
    if (this.inFlight.size + this.paths.size + this.probes.size > 0) return
    clearInterval(this.timer)
    this.timer = undefined
  }

  /**
   * Returns whether a process may still respond. A process that has left gracefully is given
   * `LEAVING_MS` to finish, even if it has a successor.
   */
  private mayRespond({ awaitsAck }: PendingResponse, awaited: Awaited): boolean {
    const { peers } = this.ring
    const member = peers.live(awaited.id)
    // An unacknowledged request may be on its way to the successor, and has a timeout.
    if (member !== undefined && awaitsAck) awaited.instance = member.instance
    const { id, instance } = awaited
    if (member !== undefined) {
      if (instance === undefined || instance === (member.instance ?? instance)) return true
      if (peers.processState(id, instance) !== 'left') return false
    } else if (!peers.hasLeft(id)) return false
    awaited.leftAt ??= performance.now()
    return performance.now() - awaited.leftAt < LEAVING_MS
  }

  /** Lets requests follow the slots of an unreachable owner. */
  private checkWithdrawals(): void {
    const { ring, probes } = this
    const isLost = new Map<string, boolean>()
    for (const [one, { id, origin, key }] of this.inFlight) {
      if (!one.mayFollowSlot || ring.closed || isTunnel(origin)) continue
      if (!isLost.has(id)) isLost.set(id, this.probeIfWithdrawn(id, origin))
      const hasMoved = isLost.get(id) && (ring.owner(key)?.member.id ?? id) !== id
      if (hasMoved) one.abort(`member "${id}" is unreachable, and has given up its slots`)
    }
    for (const id of probes.keys()) if (!isLost.has(id)) this.stopProbe(id)
  }

  /** Must be called once per poll. Returns true if a member has withdrawn, and a probe has just failed. */
  private probeIfWithdrawn(id: string, origin: string): boolean {
    const { name, peers } = this.ring
    if (!peers.live(id)?.rings.some((part) => part.hanging && part.name === name)) {
      this.stopProbe(id)
      return false
    }
    // One failure is enough, because the withdrawal is independent evidence.
    const probe = this.probes.get(id) ?? { path: new PathMonitor(origin, 1), polls: 0 }
    this.probes.set(id, probe)
    // The kernel of a blocked member also ignores a probe once its backlog is full.
    const isBlocked = peers.wasBlockedSince(id, peers.clock.now() - CHECK_MS)
    return probe.polls++ % POLLS_PER_CHECK === 0 && !probe.path.check(isBlocked)
  }

  private stopProbe(id: string): void {
    this.probes.get(id)?.path.close()
    this.probes.delete(id)
  }

  private checkPaths(): void {
    const { paths } = this
    const hasReceived = new Map<string, boolean>()
    for (const [{ streamedBytes }, awaited] of this.inFlight) {
      if (streamedBytes === undefined || isTunnel(awaited.origin)) continue
      const isActive = streamedBytes !== awaited.streamedBytes
      hasReceived.set(awaited.origin, hasReceived.get(awaited.origin) || isActive)
      awaited.streamedBytes = streamedBytes
    }
    for (const [origin, path] of paths) {
      if (hasReceived.has(origin)) continue
      paths.delete(origin)
      path.close()
    }
    for (const [origin, isActive] of hasReceived) {
      const path = paths.getOrInsertComputed(origin, () => new PathMonitor(origin))
      if (!path.check(isActive)) this.abortStreams(origin)
    }
  }

  private abortStreams(from: string): void {
    for (const [one, { id, origin, streamedBytes }] of this.inFlight) {
      if (origin === from && streamedBytes !== undefined) one.abort(`member "${id}" is unreachable`)
    }
  }

  private isOverdue(): boolean {
    this.closedAt ??= performance.now()
    // The stream may have started late, because the owner's handoff has held its request.
    const { drainMs, slowestMs } = this.ring.peers
    return performance.now() - this.closedAt >= drainMs + slowestMs
  }
}
