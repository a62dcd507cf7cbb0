import type { Rng } from '../../base/hash.js'
import type { OwnRecord } from '../membership/own-record.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import type { Outbox } from '../packets/outbox.js'
import { TIMER, type Timers } from '../time/timers.js'
import type { PacketSender } from './packet-sender.js'

/** Pings that a rival leaves unanswered before the claim counts as false. */
const MAX_ATTEMPTS = 4

interface IdConflictResolverDeps {
  readonly options: ProtocolOptions
  readonly own: OwnRecord
  readonly sender: PacketSender
  readonly outbox: Outbox
  readonly timers: Timers
  readonly rng: Rng
}

/**
 * Asks a process that is said to have our id, before we give way to it: a claim can be forged, or about a
 * process that is gone. If nothing answers there, we outbid the claim.
 */
export class IdConflictResolver {
  /** Sequence number of our pings to the rival; 0: there are none. */
  private sequence = 0
  private attempts = 0
  private readonly deps: IdConflictResolverDeps

  constructor(deps: IdConflictResolverDeps) {
    this.deps = deps
  }

  /** Pings the rival again, or outbids it. Call this when `DUE.rival` is due. */
  tick(now: number): void {
    const { timers, own, options, rng, sender } = this.deps
    if (this.attempts === MAX_ATTEMPTS) {
      this.reset()
      own.overrideRival(now)
      return
    }
    if (this.attempts === 0) this.sequence = (rng.next() & 0x7fffffff) | 1
    this.attempts++
    timers[TIMER.rival] = now + options.probeTimeoutMs
    if (own.rival !== undefined) sender.pingRival(own.rival.endpoint, this.sequence)
  }

  /** A process with our id has answered a ping. Returns whether it was one of ours to a rival. */
  ack(now: number, sequence: number): boolean {
    const { rival } = this.deps.own
    if (rival === undefined || sequence >>> 0 !== this.sequence) return false
    this.reset()
    this.deps.timers[TIMER.superseded] = now
    this.deps.outbox.superseded(rival.endpoint)
    return true
  }

  /** Whether a ping to our id is our own: the address that was claimed leads back to us. */
  isOurs(sequence: number): boolean {
    return sequence >>> 0 === this.sequence
  }

  private reset(): void {
    this.deps.timers[TIMER.rival] = Infinity
    this.sequence = 0
    this.attempts = 0
  }
}
