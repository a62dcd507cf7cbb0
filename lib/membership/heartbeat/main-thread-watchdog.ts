import type { ThreadDatagram } from './thread-messages.js'

/**
 * Maximum number of datagrams that may wait for the main thread, analogous to a socket's receive
 * buffer.
 */
const MAX_PENDING = 8_192

interface WatchdogOptions {
  /** Time limit for the main thread to process a datagram. After that, the datagram is overdue. */
  readonly graceMs: number
  /** The main thread is considered dead if it processes no datagrams for this long. */
  readonly hangMs: number
}

/**
 * Tracks the datagrams that were forwarded to the main thread, and detects when the main thread is
 * blocked.
 */
export class MainThreadWatchdog {
  private readonly options: WatchdogOptions
  /**
   * A lower bound on `hangMs`. The main thread must be blocked for at least this long to be
   * considered dead.
   */
  minHangMs = 0
  private readonly processed: () => number
  private readonly pending: {
    readonly number: number
    readonly atMs: number
    readonly datagram: ThreadDatagram
  }[] = []
  private forwardedCount = 0
  /** The time at which the main thread stopped processing the forwarded datagrams. */
  private blockedSinceMs = 0
  private lastProcessed = 0

  /** `processed` returns the number of datagrams that the main thread has processed. */
  constructor(processed: () => number, options: WatchdogOptions) {
    this.processed = processed
    this.options = options
  }

  /** Whether any forwarded datagrams are still being monitored for a timeout. */
  get hasPending(): boolean {
    return this.pending.length > 0
  }

  /** Whether the main thread's backlog is so large that no more datagrams should be forwarded. */
  get isFull(): boolean {
    return ((this.forwardedCount - this.processed()) | 0) >= MAX_PENDING
  }

  /** Whether the main thread has been blocked for so long that it is considered dead. */
  isDead(nowMs: number): boolean {
    return this.blockedMs(nowMs) > Math.max(this.options.hangMs, this.minHangMs)
  }

  /** Returns how long the main thread has been blocked, in milliseconds. */
  blockedMs(nowMs: number): number {
    this.refresh(nowMs)
    return nowMs - this.blockedSinceMs
  }

  /** Records a datagram that is being forwarded to the main thread. */
  add(nowMs: number, datagram: ThreadDatagram): void {
    this.refresh(nowMs)
    this.forwardedCount = (this.forwardedCount + 1) | 0
    this.pending.push({ number: this.forwardedCount, atMs: nowMs, datagram })
  }

  /**
   * Removes and returns the datagrams that the main thread has not processed in time. Returns an
   * empty array if the main thread is considered dead.
   */
  takeOverdue(nowMs: number): ThreadDatagram[] {
    const isDead = this.isDead(nowMs)
    const late: ThreadDatagram[] = []
    while (this.pending.length > 0 && nowMs - this.pending[0].atMs >= this.options.graceMs) {
      late.push((this.pending.shift() as { readonly datagram: ThreadDatagram }).datagram)
    }
    return isDead ? [] : late
  }

  private refresh(nowMs: number): void {
    const processed = this.processed()
    if (processed !== this.lastProcessed || processed === this.forwardedCount)
      this.blockedSinceMs = nowMs
    this.lastProcessed = processed
    // Compare by signed difference, because the counters wrap around at 2^32.
    while (this.pending.length > 0 && ((processed - this.pending[0].number) | 0) >= 0)
      this.pending.shift()
  }
}
