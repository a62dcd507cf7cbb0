import type { ThreadDatagram } from './thread-messages.js'

/** Datagrams that wait for the main thread at one time: as the system's own buffer, it has an end. */
const MAX_PENDING = 8_192

interface WatchdogOptions {
  /** Time-out of the main thread for a datagram. */
  readonly graceMs: number
  /** Time without any datagram dealt with, after which the main thread counts as dead. */
  readonly hangMs: number
}

/** Knows which datagrams the main thread has not dealt with in time. */
export class MainThreadWatchdog {
  private readonly options: WatchdogOptions
  /** Lower bound of the time after which the main thread counts as dead, beside `hangMs`. */
  minHangMs = 0
  private readonly taken: () => number
  private readonly pending: {
    readonly number: number
    readonly atMs: number
    readonly datagram: ThreadDatagram
  }[] = []
  private forwardedCount = 0
  /** Time since which the main thread has dealt with nothing that came. */
  private blockedSinceMs = 0
  private lastProcessed = 0

  /** `taken`: how many datagrams the main thread has dealt with. */
  constructor({ taken }: { readonly taken: () => number }, options: WatchdogOptions) {
    this.taken = taken
    this.options = options
  }

  /** Whether there is anything to wait for. */
  get hasPending(): boolean {
    return this.pending.length > 0
  }

  /** Whether the main thread has so much before it that nothing more is handed on. */
  get isFull(): boolean {
    return ((this.forwardedCount - this.taken()) | 0) >= MAX_PENDING
  }

  /** Whether it has dealt with nothing for `hangMs`, and counts as dead. */
  isDead(nowMs: number): boolean {
    return this.blockedMs(nowMs) > Math.max(this.options.hangMs, this.minHangMs)
  }

  /** Time for which the main thread has dealt with nothing. */
  blockedMs(nowMs: number): number {
    this.refresh(nowMs)
    return nowMs - this.blockedSinceMs
  }

  /** A datagram is handed on to the main thread. */
  add(nowMs: number, datagram: ThreadDatagram): void {
    this.refresh(nowMs)
    this.forwardedCount = (this.forwardedCount + 1) | 0
    this.pending.push({ number: this.forwardedCount, atMs: nowMs, datagram })
  }

  /** Takes out what the main thread has let wait for too long, unless it counts as dead. */
  takeOverdue(nowMs: number): ThreadDatagram[] {
    const isDead = this.isDead(nowMs)
    const late: ThreadDatagram[] = []
    while (this.pending.length > 0 && nowMs - this.pending[0].atMs >= this.options.graceMs) {
      late.push((this.pending.shift() as { readonly datagram: ThreadDatagram }).datagram)
    }
    return isDead ? [] : late
  }

  private refresh(nowMs: number): void {
    const taken = this.taken()
    if (taken !== this.lastProcessed || taken === this.forwardedCount) this.blockedSinceMs = nowMs
    this.lastProcessed = taken
    // Numbers go round after 2^32.
    while (this.pending.length > 0 && ((taken - this.pending[0].number) | 0) >= 0)
      this.pending.shift()
  }
}
