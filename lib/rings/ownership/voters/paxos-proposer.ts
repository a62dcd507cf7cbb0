import type { OwnershipHost } from '../model/host.js'
import type { Proposal, Vote } from '../model/messages.js'
import { NO_TERM, type Term, type OwnershipTermGenerator } from '../model/term.js'
import { type Voters, isMajority } from '../model/voters.js'

export const NO_VOTE: Vote = { ballot: NO_TERM, next: [] }

/** The range of the random timeout of a ballot, in gossip intervals. */
const BALLOT_TIMEOUT_INTERVALS = [8, 24] as const

/**
 * Gets the voters of one epoch to agree on the voters of the next, even with concurrent proposers
 * or failures. This is single-decree Paxos (Lamport, "Paxos Made Simple", 2001), with terms as
 * ballot numbers.
 *
 *     proposer                                   voters
 *     propose(ballot) ──────────────────────►    promise to reject lower ballots
 *              ◄─────────────────────────── vote(ballot, last accepted proposal)
 *     propose(ballot, next) ─────────────────►   accept, unless a higher ballot was promised
 *              ◄─────────────────────────── vote(ballot, next)
 *
 * `next` is the accepted proposal with the highest ballot or, if there is none, the proposer's own
 * choice.
 */
export class PaxosProposer {
  private readonly clock: OwnershipTermGenerator
  private readonly host: OwnershipHost
  private ballot: Term = NO_TERM
  private votes = new Set<string>()
  /** The accepted proposal with the highest ballot that any voter has reported. */
  private highest: Vote = NO_VOTE
  private choice: readonly string[] | undefined
  private endsAt = -Infinity

  constructor(clock: OwnershipTermGenerator, host: OwnershipHost) {
    this.clock = clock
    this.host = host
  }

  /**
   * Returns the proposal to send now and the voters to send it to. Starts a new ballot if the
   * previous ballot has timed out.
   */
  propose(
    now: number,
    { epoch, ids }: Voters,
    desired: readonly string[],
    intervalMs: number,
  ): { readonly to: string[]; readonly message: Proposal } {
    if (now >= this.endsAt) {
      this.reset()
      this.ballot = this.clock.mint()
      const [least, most] = BALLOT_TIMEOUT_INTERVALS
      const part = (this.host.random() >>> 0) / 2 ** 32
      this.endsAt = now + intervalMs * (least + part * (most - least))
    }
    const to = [...new Set([...ids, ...desired])].filter((id) => !this.votes.has(id))
    return { to, message: { kind: 'propose', epoch, ballot: this.ballot, next: this.choice ?? [] } }
  }

  /**
   * Counts a voter's response. `chosen` is set once a majority has accepted the next voters, and
   * `hasAdvanced` is true if the next message should be sent immediately.
   */
  count(
    from: string,
    ballot: Term,
    accepted: Vote,
    { ids }: Voters,
    desired: readonly string[],
  ): { readonly chosen?: readonly string[]; readonly hasAdvanced: boolean } {
    if (ballot !== this.ballot) {
      // The voter may have promised a higher ballot, so make sure that the next ballot exceeds it.
      this.clock.observe(ballot)
      return { hasAdvanced: false }
    }
    const isVote = this.choice !== undefined
    if (isVote && accepted.ballot !== ballot) return { hasAdvanced: false }
    this.votes.add(from)
    if (accepted.ballot > this.highest.ballot) this.highest = accepted
    if (!isMajority(ids, this.votes)) return { hasAdvanced: false }
    if (isVote) return { chosen: this.choice, hasAdvanced: true }
    const isForced = this.highest.ballot > NO_TERM
    // Also wait for a majority of the proposed voters to respond. If they are unreachable, no lease
    // could be granted after the change.
    if (!isForced && !isMajority(desired, this.votes)) return { hasAdvanced: false }
    this.choice = isForced ? this.highest.next : desired
    this.votes = new Set()
    return { hasAdvanced: true }
  }

  /** Abandons the current ballot. */
  reset(): void {
    this.ballot = NO_TERM
    this.votes = new Set()
    this.highest = NO_VOTE
    this.choice = undefined
    this.endsAt = -Infinity
  }
}
