import { TIMER } from '../time/timers.js'
import type { SendingParts } from './packet-sender.js'

/** Pings that a rival leaves unanswered before the claim counts as false. */
const MAX_ATTEMPTS = 4

/**
 * Asks a process that is said to have our id, before we give way to it: a claim can be forged, or about a
 * process that is gone. If nothing answers there, we outbid the claim.
 */
export class IdConflictResolver {
  private readonly parts: SendingParts
  /** Sequence number of our pings to the rival; 0: there are none. */
  private sequence = 0
  private attempts = 0

  constructor(parts: SendingParts) {
    this.parts = parts
  }

  /** Pings the rival again, or outbids it. Call this when `DUE.rival` is due. */
  tick(now: number): void {
    const { agenda, membership, options, rng, sender } = this.parts
    const { own } = membership
    if (this.attempts === MAX_ATTEMPTS) {
      this.reset()
      own.overrideRival(now)
      return
    }
    if (this.attempts === 0) this.sequence = (rng.next() & 0x7fffffff) | 1
    this.attempts++
    agenda[TIMER.rival] = now + options.probeTimeoutMs
    if (own.rival !== undefined) sender.pingRival(own.rival.endpoint, this.sequence)
  }

  /** A process with our id has answered a ping. Returns whether it was one of ours to a rival. */
  ack(now: number, sequence: number): boolean {
    const { rival } = this.parts.membership.own
    if (rival === undefined || sequence >>> 0 !== this.sequence) return false
    this.reset()
    this.parts.agenda[TIMER.superseded] = now
    this.parts.outbox.superseded(rival.endpoint)
    return true
  }

  /** Whether a ping to our id is our own: the address that was claimed leads back to us. */
  isOurs(sequence: number): boolean {
    return sequence >>> 0 === this.sequence
  }

  private reset(): void {
    this.parts.agenda[TIMER.rival] = Infinity
    this.sequence = 0
    this.attempts = 0
  }
}
