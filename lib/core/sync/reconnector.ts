import type { Rng } from '../../base/hash.js'
import type { Membership } from '../membership/membership.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import { TIMER, type Timers } from '../time/timers.js'

/** A member that is cut off tries again after this part of `reconnectMs`. */
const MINORITY_INTERVAL_FACTOR = 0.25

interface ReconnectorDeps {
  readonly options: ProtocolOptions
  readonly membership: Membership
  readonly outbox: Outbox
  readonly timers: Timers
  readonly rng: Rng
}

/** Tries to reach faulty members again from time to time, by a sync, so that partitions heal. */
export class Reconnector {
  private isTurnOfReplaced = false
  private readonly deps: ReconnectorDeps

  constructor(deps: ReconnectorDeps) {
    this.deps = deps
  }

  /**
   * Tries one missing member per interval, and one replaced member halfway through the interval, so that old
   * failures do not delay healing. The smaller side of a partition misses more members than it has, and tries
   * four times as often.
   */
  attempt(now: number): void {
    const { timers, membership, options } = this.deps
    const { faulty, missing } = membership.tombstones
    const intervalMs =
      options.reconnectMs * (missing > membership.liveCount ? MINORITY_INTERVAL_FACTOR : 1)
    const replaced = faulty.length - missing
    const wasTurnOfReplaced = this.isTurnOfReplaced
    this.isTurnOfReplaced = !wasTurnOfReplaced && replaced > 0
    const isSplit = wasTurnOfReplaced || this.isTurnOfReplaced
    timers[TIMER.reconnect] = now + Math.ceil(isSplit ? intervalMs / 2 : intervalMs)
    if (wasTurnOfReplaced) this.attemptAmong(replaced, replaced)
    else this.attemptAmong(faulty.length, missing)
  }

  /**
   * Syncs with one of the `count` faulty members before the position `end`, preferring recent failures. The
   * probability is `count` / live members, so that the cluster's total rate does not depend on its size.
   */
  private attemptAmong(end: number, count: number): void {
    const { membership, outbox, rng } = this.deps
    if (rng.fraction() * membership.liveCount >= count) return
    outbox.sync(membership.tombstones.faulty[end - Math.floor((count + 1) ** rng.fraction())])
  }
}
