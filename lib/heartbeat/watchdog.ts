import type { Carried } from './thread-messages.js'

/** Datagrams that wait for the main thread at one time: as the system's own buffer, it has an end. */
const WAITING_MAX = 8_192

interface WatchdogOptions {
  /** Time-out of the main thread for a datagram. */
  readonly graceMs: number
  /** Time without any datagram dealt with, after which the main thread counts as dead. */
  readonly hangMs: number
}

/** Knows which datagrams the main thread has not dealt with in time. */
export class Watchdog {
  private readonly options: WatchdogOptions
  /** Lower bound of the time after which the main thread counts as dead, beside `hangMs`. */
  leastMs = 0
  private readonly taken: () => number
  private readonly kept: {
    readonly number: number
    readonly atMs: number
    readonly carried: Carried
  }[] = []
  private came = 0
  /** Time since which the main thread has dealt with nothing that came. */
  private stillSinceMs = 0
  private lastTaken = 0

  /** `taken`: how many datagrams the main thread has dealt with. */
  constructor({ taken }: { readonly taken: () => number }, options: WatchdogOptions) {
    this.taken = taken
    this.options = options
  }

  /** Whether there is anything to wait for. */
  get waits(): boolean {
    return this.kept.length > 0
  }

  /** Whether the main thread has so much before it that nothing more is handed on. */
  get isFull(): boolean {
    return ((this.came - this.taken()) | 0) >= WAITING_MAX
  }

  /** Whether it has dealt with nothing for `hangMs`, and counts as dead. */
  isDead(nowMs: number): boolean {
    return this.stillMs(nowMs) > Math.max(this.options.hangMs, this.leastMs)
  }

  /** Time for which the main thread has dealt with nothing. */
  stillMs(nowMs: number): number {
    this.look(nowMs)
    return nowMs - this.stillSinceMs
  }

  /** A datagram is handed on to the main thread. */
  add(nowMs: number, carried: Carried): void {
    this.look(nowMs)
    this.came = (this.came + 1) | 0
    this.kept.push({ number: this.came, atMs: nowMs, carried })
  }

  /** Takes out what the main thread has let wait for too long, unless it counts as dead. */
  overdue(nowMs: number): Carried[] {
    const isDead = this.isDead(nowMs)
    const late: Carried[] = []
    while (this.kept.length > 0 && nowMs - this.kept[0].atMs >= this.options.graceMs) {
      late.push((this.kept.shift() as { readonly carried: Carried }).carried)
    }
    return isDead ? [] : late
  }

  private look(nowMs: number): void {
    const taken = this.taken()
    if (taken !== this.lastTaken || taken === this.came) this.stillSinceMs = nowMs
    this.lastTaken = taken
    // Numbers go round after 2^32.
    while (this.kept.length > 0 && ((taken - this.kept[0].number) | 0) >= 0) this.kept.shift()
  }
}
