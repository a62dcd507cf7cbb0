/** The part of an interval by which two bookings may overlap, because their times are estimates. */
const TOLERANCE = 0.25

/** The times of a host's previous and next start under one limit. */
export interface Booking {
  readonly last?: number | undefined
  readonly next?: number | undefined
}

/**
 * When a host may start its next task.
 *
 * - `unbooked`: No task may start until a booking has been confirmed.
 * - A time: One task may start from that time, after which the state is `unbooked` again.
 * - `unpaced`: Tasks start without bookings, which would be too slow for the rate.
 */
export type Opening = 'unbooked' | number | 'unpaced'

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
  opensAt: Opening = 'unbooked'
  readonly rate: number
  /** The latest start that `remember` has recorded, if any. */
  private last: number | undefined
  /** The bookings of other hosts in the latest read, and the latest such booking that has become due. */
  private foreign: readonly number[] = []
  private starts = 0
  private wasPostponed = false

  constructor(rate: number) {
    this.rate = rate
  }

  spend(now: number): void {
    const { opensAt } = this
    // A late timer must not delay all later starts.
    const isOnTime = isTime(opensAt) && now - opensAt < (TOLERANCE * 1_000) / this.rate
    this.remember(isOnTime ? opensAt : now)
    if (opensAt === 'unpaced') return
    this.starts++
    this.wasPostponed = false
    this.opensAt = 'unbooked'
  }

  /** Records a start of this host, or of a host whose entry is about to leave the ledger. */
  remember(at: number): void {
    this.last = Math.max(at, this.last ?? at)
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
    const due = this.foreign.filter((at) => at <= now)
    const booked = others.map(({ next }) => next).filter(isTime)
    this.foreign = due.length === 0 ? booked : [Math.max(...due), ...booked]
    const times = [this.last, ...this.foreign, ...others.map(({ last }) => last)].filter(isTime)
    let gap = hasEarned ? now + delayMs : now
    for (const at of times.sort((one, other) => one - other))
      if (!hasEarned || at < gap + (1 - TOLERANCE) * intervalMs)
        gap = Math.max(gap, at + intervalMs)
    const { opensAt } = this
    if (opensAt === 'unbooked' || opensAt === 'unpaced') return gap
    const isGapEarlier = opensAt >= gap + intervalMs / 2
    if (isGapEarlier) return gap
    // An earned booking that is due stays valid, because its task may also need that of another limit.
    if (opensAt <= now) return hasEarned ? opensAt : gap
    // Bookings collide if a new host has misjudged a skewed clock.
    const collides = booked.some((next) => Math.abs(next - opensAt) < intervalMs / 2)
    return collides && !this.wasPostponed ? gap : opensAt
  }

  plan(next: Opening): PlannedBooking {
    const { starts, last } = this
    const confirm = (): void => {
      // A task may have used the booking while the ledger was being written.
      if (starts !== this.starts) return
      this.wasPostponed ||= isTime(next) && isTime(this.opensAt) && next > this.opensAt
      this.opensAt = next
    }
    return { last, next: isTime(next) ? next : undefined, confirm }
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
