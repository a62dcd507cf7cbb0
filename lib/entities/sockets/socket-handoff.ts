import type { ClusterRing } from '../../index.js'

/** The time for the last turn and `onClose`, and the largest share of a time limit that it may take. */
const RESERVE_MS = 2_000
const MAX_RESERVE_SHARE = 0.2
/** A connection closes before its messages have finished only if they could take this much longer. */
const SAFETY_FACTOR = 2
/** The timeout of the run that keeps the slot. */
const MAX_WAIT_MS = 3_600_000

export interface SocketHandoffDeps {
  readonly ring: ClusterRing
  readonly key: string
  /** The ring's `drainMs` if the program has set it, and Infinity otherwise. */
  readonly limitMs: number
  /** Keeps the slot's turns from being interrupted, until the returned function is called. */
  readonly protectTurns: () => () => void
}

/**
 * Makes a planned handoff wait for the messages of one WebSocket. Only a leave, or a `drainMs` that the
 * program has set, limits that wait. A close code cannot be taken back, so the connection stays open
 * for as long as it may have to report a loss.
 */
export class SocketHandoff {
  /** Lets the slot move. */
  readonly end: () => void
  private readonly deps: SocketHandoffDeps
  private readonly startedAt: number
  /** The number of messages that were waiting when the previous message finished. */
  private waiting: number | undefined

  constructor(deps: SocketHandoffDeps) {
    const { ring, key } = deps
    this.deps = deps
    this.startedAt = ring.peers.clock.now()
    const { promise, resolve } = Promise.withResolvers<void>()
    const ended = promise.then(deps.protectTurns())
    this.end = resolve
    // A drain waits for a run until its timeout. The connection's own run has none.
    void Promise.allSettled([ring.run(key, () => ended, { timeoutMs: MAX_WAIT_MS })])
  }

  /** Whether a message has finished since the handoff started. */
  get hasRunMessages(): boolean {
    return this.waiting !== undefined
  }

  /** Whether no further message may start. */
  get isTooLate(): boolean {
    return this.leftMs <= 0
  }

  /**
   * Records that a message has finished, and returns whether the client should be asked to reconnect.
   * A client that keeps sending is asked early if its `waiting` messages, which take `expectedMs`, fit.
   */
  finishMessage(waiting: number, expectedMs: number): boolean {
    const keepsSending = this.waiting !== undefined && waiting >= this.waiting
    this.waiting = waiting
    return waiting === 0 || (keepsSending && SAFETY_FACTOR * expectedMs <= this.leftMs)
  }

  /** A leave can start during the handoff, so the limit can shrink. */
  private get leftMs(): number {
    const { startedAt } = this
    const { ring, limitMs } = this.deps
    const totalMs = Math.min(limitMs, ring.peers.runsEndAt - startedAt)
    const reserveMs = Math.min(RESERVE_MS, MAX_RESERVE_SHARE * totalMs)
    return startedAt + totalMs - reserveMs - ring.peers.clock.now()
  }
}
