import type { Endpoint } from '../../membership/core/index.js'
import { decodeBlockMessage, encodeBlockMessage } from '../../membership/heartbeat/index.js'
import type { Stream, Transport } from '../../network/transport/index.js'
import type { Runtime } from '../../runtime/index.js'

/**
 * The number of turns of its event loop that a blocked peer gets. A handshake needs two or three, but
 * Node.js accepts only one connection per turn, and other connections may be queued.
 */
export const MAX_TURNS = 32
/** The interval between the queries that precede a timeout. */
const QUERY_INTERVAL_MS = 500
/** A peer is no longer treated as blocked after this many unanswered queries. */
const MAX_UNANSWERED = 3
const MAX_PEERS = 1_024

/** Returns the addresses of the processes that may be the cause of a delay. */
export type Peers = () => readonly (Endpoint | undefined)[]

interface QueriedPeer {
  readonly sequence: number
  queriedAt: number
  unanswered: number
  /** The longest block that the peer has reported since it last ignored `MAX_UNANSWERED` queries. */
  blockedMs: number
  /** When the peer last reported a block. */
  blockedAt: number
}

interface PeerTimeoutsDeps {
  /** The hash of the cluster's name. */
  readonly label: number
  readonly runtime: Runtime
  readonly transport: Pick<Transport, 'send'>
  /**
   * False in a simulation, whose processes have no heartbeat thread, and handle their timers and
   * packets in the order of arrival.
   */
  readonly isReal: boolean
}

/**
 * Decides when a silent connection has timed out. Silence proves nothing while either event loop is
 * blocked:
 *
 * - After a local block, Node.js fires overdue timers before it reads the sockets. Each timer of
 *   this class therefore lets one poll of the sockets pass.
 * - The heartbeat thread of a blocked peer responds to queries over UDP, and the timeout is then
 *   extended. An idle peer does not respond, so a broken connection times out as usual.
 */
export class PeerTimeouts {
  /**
   * A runtime whose timers fire after the sockets have been read. It passes the time before that
   * read to the callback, because the application can block the event loop again in between.
   */
  readonly runtime: Runtime
  private readonly deps: PeerTimeoutsDeps
  private readonly queried = new Map<Endpoint, QueriedPeer>()

  constructor(deps: PeerTimeoutsDeps) {
    const { runtime, isReal } = deps
    this.deps = deps
    const after = (ms: number, callback: (readAt: number) => void): (() => void) => {
      let isCancelled = false
      const cancel = runtime.after(ms, () => {
        const readAt = runtime.now()
        runtime.soon(() => (isCancelled ? undefined : callback(readAt)))
      })
      return () => {
        isCancelled = true
        cancel()
      }
    }
    this.runtime = isReal ? { ...runtime, after } : runtime
  }

  /** Like `Stream.receive`, but waits for blocked peers. Close the stream after a timeout. */
  receive(stream: Stream, timeoutMs: number, peers: Peers): Promise<Uint8Array | undefined> {
    if (!this.deps.isReal || timeoutMs === Infinity) return stream.receive(timeoutMs)
    // A request that waits for the end of this turn would use up its timeout in a local block.
    stream.flush?.()
    return new Promise((resolve, reject) => {
      const cancel = this.after(timeoutMs, peers, () => resolve(undefined))
      void stream.receive(Infinity).then(resolve, reject).finally(cancel)
    })
  }

  /**
   * Calls `expire` after `timeoutMs`, or later if one of the peers is blocked. Returns a function
   * that cancels the call.
   */
  after(timeoutMs: number, peers: Peers, expire: () => void): () => void {
    const { runtime } = this
    if (!this.deps.isReal) return runtime.after(timeoutMs, expire)
    const stepMs = Math.min(QUERY_INTERVAL_MS, timeoutMs / (MAX_UNANSWERED + 1))
    // Steps are counted instead of time, so that a local block does not use up the peer's time.
    let steps = -MAX_UNANSWERED
    const step = (): void => {
      const overdueMs = steps++ * stepMs
      const blocked = peers().filter((peer) => this.isBlocked(peer, overdueMs))
      if (overdueMs >= 0 && blocked.length === 0) expire()
      else cancel = runtime.after(stepMs, step)
    }
    let cancel = runtime.after(timeoutMs - MAX_UNANSWERED * stepMs, step)
    return () => cancel()
  }

  /**
   * Returns whether the blocks that a peer has reported explain a delay of `delayMs`, and queries
   * the peer again. The first call for a peer therefore returns false.
   */
  isBlocked(endpoint: Endpoint | undefined, delayMs: number): boolean {
    const peer = this.query(endpoint)
    return peer !== undefined && peer.blockedMs > 0 && delayMs < MAX_TURNS * peer.blockedMs
  }

  /** Returns whether a peer has reported a block since `time`, and queries the peer again. */
  wasBlockedSince(endpoint: Endpoint | undefined, time: number): boolean {
    const peer = this.query(endpoint)
    return peer !== undefined && peer.blockedAt >= time
  }

  /** Handles a datagram. Returns false if the datagram is meant for the protocol engine. */
  accept(bytes: Uint8Array): boolean {
    const message = this.deps.isReal ? decodeBlockMessage(this.deps.label, bytes) : undefined
    if (message === undefined || message.blockedMs === 0) return message !== undefined
    // The source address is not compared, because address translation can change it.
    for (const peer of this.queried.values()) {
      if (peer.sequence !== message.sequence) continue
      peer.unanswered = 0
      peer.blockedAt = this.deps.runtime.now()
      peer.blockedMs = Math.max(peer.blockedMs, message.blockedMs)
    }
    return true
  }

  private query(endpoint: Endpoint | undefined): QueriedPeer | undefined {
    if (!this.deps.isReal || endpoint === undefined) return undefined
    const { label, runtime, transport } = this.deps
    const peer = this.queried.get(endpoint) ?? this.add(endpoint)
    if (runtime.now() >= peer.queriedAt + QUERY_INTERVAL_MS / 2) {
      if (peer.unanswered++ >= MAX_UNANSWERED) peer.blockedMs = 0
      peer.queriedAt = runtime.now()
      const query = encodeBlockMessage(label, { sequence: peer.sequence, blockedMs: 0 })
      transport.send(endpoint, query, query.length)
    }
    return peer
  }

  private add(endpoint: Endpoint): QueriedPeer {
    const { queried } = this
    if (queried.size === MAX_PEERS) queried.delete(queried.keys().next().value as Endpoint)
    const sequence = this.deps.runtime.random() >>> 1
    const peer = {
      sequence,
      queriedAt: -Infinity,
      unanswered: 0,
      blockedMs: 0,
      blockedAt: -Infinity,
    }
    queried.set(endpoint, peer)
    return peer
  }
}
