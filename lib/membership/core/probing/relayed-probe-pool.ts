import type { Endpoint } from '../../../base/endpoint.js'
import { EVIDENCE, type Evidence } from '../suspicion/evidence.js'
import { NO_MEMBER, type MemberIndex } from '../view/member-directory.js'

/** Maximum number of concurrent relayed probes. Additional ping-reqs are counted and dropped. */
const MAX_RELAYED_PROBES = 128

/** An indirect ping that this node is performing for another member. */
export interface RelayedProbe {
  /** The sequence number of our ping, or 0 if this pool entry is free. */
  sequence: number
  target: MemberIndex
  /** The target's incarnation when the ping-req arrived. */
  incarnation: number
  requester: Endpoint
  requesterSequence: number
  /** When to send a nack, or Infinity if the nack has already been sent. */
  nackAt: number
  /** What our TCP ping has revealed about the target. */
  observed: Evidence
  /**
   * When the probe expires. This is late enough for the requester's accusation against the target
   * to arrive first.
   */
  endsAt: number
}

/**
 * A pool of the indirect pings that this node is performing for other members. It is almost always
 * empty, so linear search is fast enough.
 */
export class RelayedProbePool {
  private readonly pool: RelayedProbe[] = []
  private active = 0

  /** Allocates an entry for a new probe. Returns undefined if the pool is full. */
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

  /** Removes and returns the probe that matches a UDP ack, if there is one. */
  close(sequence: number, target: MemberIndex): RelayedProbe | undefined {
    if (this.active === 0) return undefined
    return this.release((entry) => entry.sequence === sequence && entry.target === target)
  }

  /** Removes and returns the probe that matches a TCP ack, if there is one. */
  answered(sequence: number): RelayedProbe | undefined {
    return this.release((entry) => entry.sequence === sequence)
  }

  /** Records why the TCP connection for a probe could not be established. */
  streamFailed(sequence: number, observed: Evidence): void {
    const entry = this.pool.find((relayed) => relayed.sequence === sequence)
    if (entry !== undefined) entry.observed = observed
  }

  /** Returns a probe whose nack is due, if there is one, and marks the nack as sent. */
  due(now: number): RelayedProbe | undefined {
    const entry = this.pool.find(({ sequence, nackAt }) => sequence !== 0 && nackAt <= now)
    if (entry !== undefined) entry.nackAt = Infinity
    return entry
  }

  /** Removes and returns a probe that has expired without an ack, if there is one. */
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

  /** Removes and returns the first matching probe, if there is one. */
  private release(matches: (entry: RelayedProbe) => boolean): RelayedProbe | undefined {
    const entry = this.pool.find(matches)
    if (entry === undefined) return undefined
    entry.sequence = 0
    this.active--
    return entry
  }
}
