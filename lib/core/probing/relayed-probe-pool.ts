import type { Endpoint } from '../../base/endpoint.js'
import { EVIDENCE, type Evidence } from '../suspicion/evidence.js'
import { NO_MEMBER, type MemberIndex } from '../view/directory.js'

/** Maximum number of probes relayed at one time; further ping-reqs are dropped, and counted. */
const MAX_RELAYED_PROBES = 128

/** A probe that we do for another member. */
export interface RelayedProbe {
  /** The sequence number of our ping; 0: this entry is free. */
  sequence: number
  target: MemberIndex
  /** The target's incarnation when we were asked. */
  incarnation: number
  requester: Endpoint
  requesterSequence: number
  /** Time at which a nack is due; Infinity once it has gone. */
  nackAt: number
  /** Evidence from our stream ping to the target. */
  observed: Evidence
  /**
   * Time at which the probe ends without an answer: late enough for the requester's accusation to have
   * arrived.
   */
  endsAt: number
}

/** The probes that this node relays: a small pool, searched in order, as it is nearly always empty. */
export class RelayedProbePool {
  private readonly pool: RelayedProbe[] = []
  private active = 0

  /** An entry for a new probe; undefined if there are too many already. */
  open(now: number): RelayedProbe | undefined {
    let entry = this.pool.find((relayed) => relayed.sequence === 0)
    if (entry === undefined) {
      if (this.pool.length === MAX_RELAYED_PROBES) return undefined
      entry = {
        sequence: 0,
        target: NO_MEMBER,
        incarnation: 0,
        requester: '' as Endpoint,
        requesterSequence: 0,
        observed: EVIDENCE.silent,
        nackAt: now,
        endsAt: now,
      }
      this.pool.push(entry)
    }
    this.active++
    return entry
  }

  /** The probe that this ack answers, if any; it is closed. */
  close(sequence: number, target: MemberIndex): RelayedProbe | undefined {
    if (this.active === 0) return undefined
    return this.release((entry) => entry.sequence === sequence && entry.target === target)
  }

  /** The probe whose target has answered this ping over a stream; it is closed. */
  answered(sequence: number): RelayedProbe | undefined {
    return this.release((entry) => entry.sequence === sequence)
  }

  /** The stream for this ping could not be opened. */
  streamFailed(sequence: number, seen: Evidence): void {
    const entry = this.pool.find((relayed) => relayed.sequence === sequence)
    if (entry !== undefined) entry.observed = seen
  }

  /** The next probe whose nack is due; its nack is then taken as sent. */
  due(now: number): RelayedProbe | undefined {
    const entry = this.pool.find(({ sequence, nackAt }) => sequence !== 0 && nackAt <= now)
    if (entry !== undefined) entry.nackAt = Infinity
    return entry
  }

  /** The next probe that has ended without an ack; it is closed. */
  ended(now: number): RelayedProbe | undefined {
    return this.release(({ sequence, endsAt }) => sequence !== 0 && endsAt <= now)
  }

  get nextDeadline(): number {
    let next = Infinity
    if (this.active === 0) return next
    for (const entry of this.pool) {
      if (entry.sequence !== 0) next = Math.min(next, entry.nackAt, entry.endsAt)
    }
    return next
  }

  /** Closes the first probe that is meant, if any. */
  private release(matches: (entry: RelayedProbe) => boolean): RelayedProbe | undefined {
    const entry = this.pool.find(matches)
    if (entry === undefined) return undefined
    entry.sequence = 0
    this.active--
    return entry
  }
}
