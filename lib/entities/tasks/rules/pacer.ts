/** The part of an interval by which two bookings may overlap, because their times are estimates. */
const TOLERANCE = 0.25

/** The times of a host's previous and next start under one limit. */
export interface Booking {
  readonly last?: number | undefined
  readonly next?: number | undefined
}

/** A booking that takes effect when `confirm` reports that the ledger contains it. */
export interface PlannedBooking extends Booking {
  confirm(): void
}

/**
 * Spaces the starts of different hosts under a low rate, which would otherwise earn their starts in
 * step. It only delays starts that the shares allow, so a wrong time cannot raise a limit. An earned
 * start is postponed at most once, so no host starves. All times are on this host's monotonic clock.
 */
export class Pacer {
  /** When this host may start a task. It is undefined until a start has been booked. */
  opensAt: number | undefined
  readonly rate: number
  private last = -Infinity
  /** The bookings of other hosts in the latest read, and the latest such booking that has become due. */
  private foreign: readonly number[] = []
  private starts = 0
  private wasPostponed = false

  constructor(rate: number) {
    this.rate = rate
  }

  spend(now: number): void {
    const { opensAt = now } = this
    // A late timer must not delay all later starts.
    this.remember(now - opensAt < (TOLERANCE * 1_000) / this.rate ? opensAt : now)
    if (opensAt === -Infinity) return
    this.starts++
    this.wasPostponed = false
    this.opensAt = undefined
  }

  /** Records a start of this host, or of a host whose entry is about to leave the ledger. */
  remember(at: number): void {
    if (at > this.last) this.last = at
  }

  /**
   * Returns the first free time between the starts of all hosts, or an earlier booking of this host.
   * A host that has not yet earned its start goes last, because it would miss a gap and then start late.
   * For the same reason, a host that is treated as having earned its start skips the gaps before `delayMs`.
   */
  findGap(
    others: readonly Booking[],
    now: number,
    hasEarned: boolean,
    delayMs: number = 0,
  ): number {
    const intervalMs = 1_000 / this.rate
    // A host that shuts down can use its booking and remove its entry between two reads.
    const due = Math.max(...this.foreign.filter((at) => at <= now))
    this.foreign = [due, ...others.map(({ next }) => next)].filter(isTime)
    const times = [this.last, ...this.foreign, ...others.map(({ last }) => last)].filter(isTime)
    let gap = hasEarned ? now + delayMs : now
    for (const at of times.sort((one, other) => one - other))
      if (!hasEarned || at < gap + (1 - TOLERANCE) * intervalMs)
        gap = Math.max(gap, at + intervalMs)
    const { opensAt } = this
    if (!isTime(opensAt) || opensAt >= gap + intervalMs / 2) return gap
    // An earned booking that is due stays valid, because its task may also need that of another limit.
    if (opensAt <= now) return hasEarned ? opensAt : gap
    // Bookings collide if a new host has misjudged a skewed clock.
    const collides = others.some(({ next = NaN }) => Math.abs(next - opensAt) < intervalMs / 2)
    return collides && !this.wasPostponed ? gap : opensAt
  }

  /** `next` is undefined if no start is booked, and `-Infinity` if tasks may start without bookings. */
  plan(next: number | undefined): PlannedBooking {
    const { starts, last } = this
    const confirm = (): void => {
      // A task may have used the booking while the ledger was being written.
      if (starts !== this.starts) return
      this.wasPostponed ||= isTime(next) && isTime(this.opensAt) && next > this.opensAt
      this.opensAt = next
    }
    return { last, next, confirm }
  }
}

/** Converts a booking to another clock, and omits whatever is not a time. */
export function shiftBooking({ last, next }: Booking, byMs: number): Booking {
  const shift = (at: unknown): number | undefined =>
    isTime(at) ? Math.round(at + byMs) : undefined
  return { last: shift(last), next: shift(next) }
}

function isTime(value: unknown): value is number {
  return Number.isFinite(value)
}
