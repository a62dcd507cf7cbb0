import type { Want } from '../model/messages.js'
import type { Term } from '../model/term.js'
import { LeaseDigest } from './lease-digest.js'

/**
 * Returns the lists of voters that are responsible for a slot. There are two lists while the voters
 * are being changed, and a lease needs a majority of each list.
 */
export type VotersOf = (slot: number) => readonly (readonly string[])[]

/** All leases that this member requests from one voter. */
export interface LeaseSet {
  readonly digest: bigint
  readonly wants: readonly Want[]
}

/** Returns the latest time T such that a majority of each list has granted a request sent at or after T. */
export function quorumTime(
  lists: Iterable<readonly string[]>,
  sentAtOf: (voter: string) => number,
): number {
  let time = Infinity
  for (const voters of lists) {
    const times = voters.map(sentAtOf).sort((a, b) => b - a)
    time = Math.min(time, times[Math.floor(voters.length / 2)])
  }
  return time
}

/**
 * Records renewals that cover all of this member's leases with a voter, so that the cost of a
 * renewal does not depend on the number of slots. An instance is valid for one set of leases and
 * one voter configuration, and must be replaced when either changes.
 */
export class BulkRenewals {
  /** The leases to request from each voter. */
  readonly sets: Map<string, LeaseSet> = new Map()
  /** The `quorumTime` that the bulk renewals alone establish for every slot. */
  renewedAt: number = -Infinity
  private readonly lists = new Map<string, readonly string[]>()
  private readonly sentAt = new Map<string, number>()

  constructor(leases: ReadonlyMap<number, { readonly term: Term }>, votersOf: VotersOf) {
    const slotsByVoter = new Map<string, number[]>()
    for (const slot of leases.keys()) {
      const lists = votersOf(slot)
      for (const voters of lists) this.lists.set(voters.join('\n'), voters)
      for (const voter of new Set(lists.flat())) {
        slotsByVoter.getOrInsert(voter, []).push(slot)
      }
    }
    const termOf = (slot: number): Term => (leases.get(slot) as { term: Term }).term
    for (const [voter, all] of slotsByVoter) {
      const digest = new LeaseDigest()
      for (const slot of all) digest.add(slot, termOf(slot))
      const wants = [...Map.groupBy(all, termOf)].map(([term, slots]) => ({ term, slots }))
      this.sets.set(voter, { digest: digest.value, wants })
    }
  }

  /** Whether no voter has granted a bulk renewal yet. */
  get isEmpty(): boolean {
    return this.sentAt.size === 0
  }

  /** Returns when the latest bulk renewal that the voter has granted was sent. */
  sentAtOf(voter: string): number {
    return this.sentAt.get(voter) ?? -Infinity
  }

  record(voter: string, sentAt: number): void {
    this.sentAt.set(voter, Math.max(sentAt, this.sentAtOf(voter)))
    this.renewedAt = quorumTime(this.lists.values(), (one) => this.sentAtOf(one))
  }
}
