import { DUE } from '../seam/agenda.js'
import type { SendingParts } from './packet-sender.js'

/** Pings that a rival leaves unanswered before the claim counts as false. */
const TRIES = 4

/**
 * Asks a process that is said to have our id, before we give way to it: a claim can be forged, or about a
 * process that is gone. If nothing answers there, we outbid the claim.
 */
export class IdConflict {
  private readonly parts: SendingParts
  /** Sequence number of our pings to the rival; 0: there are none. */
  private sequence = 0
  private tries = 0

  constructor(parts: SendingParts) {
    this.parts = parts
  }

  /** Pings the rival again, or outbids it. Call this when `DUE.rival` is due. */
  tick(now: number): void {
    const { agenda, membership, options, rng, sender } = this.parts
    const { own } = membership
    if (this.tries === TRIES) {
      this.end()
      own.outbid(now)
      return
    }
    if (this.tries === 0) this.sequence = (rng.next() & 0x7fffffff) | 1
    this.tries++
    agenda[DUE.rival] = now + options.probeTimeoutMs
    if (own.rival !== undefined) sender.pingRival(own.rival.endpoint, this.sequence)
  }

  /** A process with our id has answered a ping. Returns whether it was one of ours to a rival. */
  ack(now: number, sequence: number): boolean {
    const { rival } = this.parts.membership.own
    if (rival === undefined || sequence >>> 0 !== this.sequence) return false
    this.end()
    this.parts.agenda[DUE.superseded] = now
    this.parts.outbox.superseded(rival.endpoint)
    return true
  }

  /** Whether a ping to our id is our own: the address that was claimed leads back to us. */
  isOurs(sequence: number): boolean {
    return sequence >>> 0 === this.sequence
  }

  private end(): void {
    this.parts.agenda[DUE.rival] = Infinity
    this.sequence = 0
    this.tries = 0
  }
}
