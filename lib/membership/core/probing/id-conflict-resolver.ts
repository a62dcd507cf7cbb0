import type { Rng } from '../../../base/rng.js'
import type { LocalMemberRecord } from '../membership/local-member-record.js'
import type { EngineOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import type { RoundTripTable } from '../time/round-trip-table.js'
import { TIMER, type Timers } from '../time/timers.js'
import type { PacketSender } from './packet-sender.js'

/**
 * Number of unanswered pings after which we conclude that the conflicting process does not exist.
 */
const MAX_ATTEMPTS = 4

interface IdConflictResolverDeps {
  readonly options: EngineOptions
  readonly own: LocalMemberRecord
  readonly roundTrips: RoundTripTable
  readonly sender: PacketSender
  readonly outbox: Outbox
  readonly timers: Timers
  readonly rng: Rng
}

/**
 * Verifies a report that another process (the rival) is using our member id. The report may be
 * forged or out of date, so we ping the rival and shut down only if it responds. Otherwise we
 * override its record by publishing a higher incarnation.
 */
export class IdConflictResolver {
  /** The sequence number of our pings to the rival, or 0 if no check is in progress. */
  private sequence = 0
  private attempts = 0
  private readonly deps: IdConflictResolverDeps

  constructor(deps: IdConflictResolverDeps) {
    this.deps = deps
  }

  /**
   * Pings the rival again, or overrides its record after the last attempt. Call this when
   * `TIMER.rival` expires.
   */
  tick(now: number): void {
    const { timers, own, options, rng, sender, roundTrips } = this.deps
    if (this.attempts === MAX_ATTEMPTS) {
      this.reset()
      own.overrideRival(now)
      return
    }
    if (this.attempts === 0) this.sequence = (rng.next() & 0x7fffffff) | 1
    this.attempts++
    const { probeTimeoutMs } = options
    const extraMs = roundTrips.extraMs('probeTimeoutMs', probeTimeoutMs, roundTrips.farthestMs)
    timers[TIMER.rival] = now + probeTimeoutMs + extraMs
    if (own.rival !== undefined) sender.pingRival(own.rival.endpoint, this.sequence)
  }

  /**
   * Handles an ack from a process that has our member id. If the ack matches our ping, the
   * conflicting process really exists, so this method stops the engine and returns true.
   */
  ack(now: number, sequence: number): boolean {
    const { rival } = this.deps.own
    if (rival === undefined || sequence >>> 0 !== this.sequence) return false
    this.reset()
    this.deps.timers[TIMER.superseded] = now
    this.deps.outbox.superseded(rival.endpoint)
    return true
  }

  /**
   * Returns true if we sent the ping with this sequence number ourselves. Our own ping comes back
   * to us if the reported address of the conflicting process is really one of our own addresses.
   */
  isOurs(sequence: number): boolean {
    return sequence >>> 0 === this.sequence
  }

  private reset(): void {
    this.deps.timers[TIMER.rival] = Infinity
    this.sequence = 0
    this.attempts = 0
  }
}
