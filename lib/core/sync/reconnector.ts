import type { MembershipParts } from '../membership/membership.js'
import { TIMER } from '../time/timers.js'

/** A member that is cut off tries again after this part of `reconnectMs`. */
const MINORITY_INTERVAL_FACTOR = 0.25

/** Tries to reach faulty members again from time to time, by a sync, so that partitions heal. */
export class Reconnector {
  private readonly parts: MembershipParts
  private isTurnOfReplaced = false

  constructor(parts: MembershipParts) {
    this.parts = parts
  }

  /**
   * Tries one missing member per interval, and one replaced member halfway through the interval, so that old
   * failures do not delay healing. The smaller side of a partition misses more members than it has, and tries
   * four times as often.
   */
  attempt(now: number): void {
    const { agenda, membership, options } = this.parts
    const { faulty, missing } = membership.tombstones
    const intervalMs =
      options.reconnectMs * (missing > membership.liveCount ? MINORITY_INTERVAL_FACTOR : 1)
    const replaced = faulty.length - missing
    const wasTurnOfReplaced = this.isTurnOfReplaced
    this.isTurnOfReplaced = !wasTurnOfReplaced && replaced > 0
    const isSplit = wasTurnOfReplaced || this.isTurnOfReplaced
    agenda[TIMER.reconnect] = now + Math.ceil(isSplit ? intervalMs / 2 : intervalMs)
    if (wasTurnOfReplaced) this.attemptAmong(replaced, replaced)
    else this.attemptAmong(faulty.length, missing)
  }

  /**
   * Syncs with one of the `count` faulty members before the position `end`, preferring recent failures. The
   * probability is `count` / live members, so that the cluster's total rate does not depend on its size.
   */
  private attemptAmong(end: number, count: number): void {
    const { membership, outbox, rng } = this.parts
    if (rng.fraction() * membership.liveCount >= count) return
    outbox.sync(membership.tombstones.faulty[end - Math.floor((count + 1) ** rng.fraction())])
  }
}
