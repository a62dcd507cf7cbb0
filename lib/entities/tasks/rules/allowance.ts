import type { Quantity } from '../../definition/task-limits.js'
import { Pacer } from './pacer.js'

/** For how long unused starts accumulate beyond the first, which makes up for late timers and offers. */
const BURST_SECONDS = 0.1
/** The same for booked starts, so that a wait for a booking does not delay the host's next start too. */
const BOOKED_BURST_SECONDS = 0.5
/** Returning a share for a shorter wait would make every host write its entry twice, and would lose starts. */
const SHORT_WAIT_MS = 1_000

/** A rounding error can leave a tiny share, whose next start is further away than a timer can wait. */
const MAX_WAIT_MS = 60_000

export type Amounts = Record<Quantity, number>

/** One host's share of a limit, and how much of that share its tasks use. */
export class Allowance {
  readonly id: string
  /** The limit for the whole cluster. A quantity without a limit is infinite. */
  total: Amounts = { running: 0, rate: 0 }
  /** The part of the limit that the ledger has reserved for this host. */
  share: Amounts = { running: 0, rate: 0 }
  running = 0
  /** The number of tasks that may start as soon as they get a place. */
  admitted = 0
  /** Whether the limit selects a single group. */
  isForGroup = false
  /** Whether the hosts wanted all of the limit in the latest round of the ledger. */
  isExhausted = false
  /** Present if the rate is low. */
  pacer: Pacer | undefined
  /** The starts that the share of the rate has earned, as in a token bucket. */
  private tokens = 1
  private refilledAt: number
  private readonly now: () => number

  constructor(id: string, now: () => number) {
    this.id = id
    this.now = now
    this.refilledAt = now()
  }

  /** The number of further tasks that may be admitted. It is negative if too many have been. */
  get free(): number {
    const places = this.total.running < Infinity ? this.share.running - this.running : Infinity
    const starts = this.lacksBooking || this.bookedInMs > 0 ? 0 : this.startsWithin(0)
    return Math.min(Math.max(0, places), starts) - this.admitted
  }

  get lacksBooking(): boolean {
    return this.pacer?.opensAt === 'unbooked'
  }

  /** The time until the booked start, or 0 if there is none. */
  get bookedInMs(): number {
    const opensAt = this.pacer?.opensAt
    return typeof opensAt === 'number' ? opensAt - this.now() : 0
  }

  /** Whether the next start needs a booking that is probably only a short time away. */
  get awaitsNearBooking(): boolean {
    const { bookedInMs } = this
    return this.lacksBooking || (bookedInMs > 0 && bookedInMs < SHORT_WAIT_MS)
  }

  /** The time until the share has earned a start. It is infinite if a start is missing and there is no share. */
  get earnedInMs(): number {
    const missing = 1 - this.refill()
    return missing > 0 ? (1_000 * missing) / this.share.rate : 0
  }

  /** Whether other hosts have booked starts before that of this host. */
  get isBehindOthers(): boolean {
    return this.bookedInMs > 1_000 / this.total.rate
  }

  /** When to check again whether the rate admits a further task. It is infinite if waiting would not help. */
  get waitMs(): number {
    const { bookedInMs } = this
    if (bookedInMs > 0) return Math.min(MAX_WAIT_MS, bookedInMs)
    const missing = this.admitted + 1 - this.refill()
    const isAwaited = missing > 0 && this.admitted + 1 <= this.capacity
    return isAwaited ? Math.min(MAX_WAIT_MS, (1_000 * missing) / this.share.rate) : Infinity
  }

  /** Returns how many tasks the rate lets start within the given time. */
  startsWithin(seconds: number): number {
    return Math.floor(this.refill() + seconds * this.share.rate)
  }

  /**
   * Paces the starts if one start on each host would exceed the starts of a second. Pacing continues
   * when hosts leave, because a deploy would otherwise discard the bookings.
   */
  adaptTo(hosts: number): void {
    const { rate } = this.total
    if (this.pacer?.rate !== rate)
      this.pacer = hosts > Math.max(1, rate) ? new Pacer(rate) : undefined
  }

  setShare(share: Amounts): void {
    this.refill()
    this.share = share
  }

  /** Charges the rate for one start. */
  spend(): void {
    this.pacer?.spend(this.now())
    if (this.total.rate < Infinity) this.tokens = Math.max(0, this.refill() - 1)
  }

  private get capacity(): number {
    const { pacer, share } = this
    if (pacer === undefined || pacer.opensAt === 'unpaced') return 1 + BURST_SECONDS * share.rate
    // One booking must never admit two tasks.
    return 1 + BOOKED_BURST_SECONDS * Math.min(1, share.rate)
  }

  private refill(): number {
    const now = this.now()
    const earned = ((now - this.refilledAt) / 1_000) * this.share.rate
    this.refilledAt = now
    this.tokens = Math.min(this.capacity, this.tokens + earned)
    return this.total.rate < Infinity ? this.tokens : Infinity
  }
}
