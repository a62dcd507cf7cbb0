import type { Membership, View } from './view.js'

/**
 * The reason why a set of replicas may decide the successor of a view.
 *
 * - `majority`: the replicas include a majority of the voters.
 * - `survivors`: the other voters have ended, and cannot have acknowledged writes on their own.
 * - `uncertain`: the other voters are given up, although they may have acknowledged writes.
 */
export type Quorum = 'majority' | 'survivors' | 'uncertain'

/**
 * Returns whether `names` include more than half of the voters, or exactly half including the
 * lowest name. Any two such sets have a voter in common.
 */
export function isMajority({ voters }: View, names: readonly string[]): boolean {
  const absent = voters.filter(({ name }) => !names.includes(name))
  if (absent.length * 2 !== voters.length) return absent.length * 2 < voters.length
  return names.includes(voters.map(({ name }) => name).toSorted()[0])
}

/**
 * Decides whether the replicas that have responded may choose the next view. Without a majority,
 * Paxos guarantees nothing, because the absent voters may have decided a view on their own and taken
 * all memory of it with them. The survivors therefore first look for replicas that have such a view.
 */
export class QuorumRule {
  /** Returns undefined if the replicas in `present` must wait. */
  evaluate(view: View, present: readonly string[], membership: Membership): Quorum | undefined {
    if (this.hasMajority(view, present)) return 'majority'
    if (membership.overdueIn === view.number && !isMajority(view, membership.live))
      return 'uncertain'
    if (!this.haveOthersEnded(view, present, membership)) return undefined
    if (!this.hasAskedEveryone(present, membership)) return undefined
    if (!this.mayHaveContinued(view, membership)) return 'survivors'
    return this.mayHaveHiddenSuccessors(membership) ? undefined : 'uncertain'
  }

  /** Safety rule: any two majorities have a voter in common, which remembers the first decision. */
  hasMajority(view: View, present: readonly string[]): boolean {
    return isMajority(view, present)
  }

  /** Safety rule: a voter that may still be running is never discounted. */
  haveOthersEnded({ voters }: View, present: readonly string[], { ended }: Membership): boolean {
    return voters.every(({ name }) => present.includes(name) || ended.includes(name))
  }

  /**
   * Safety rule: every live process has responded, whether it is a voter or not. A replica with a
   * newer view sends that view instead of a response.
   */
  hasAskedEveryone(present: readonly string[], { live, strangers }: Membership): boolean {
    return strangers.length === 0 && live.every((name) => present.includes(name))
  }

  /**
   * Safety rule: voters that were out of contact may have continued, if they were a majority. They
   * can drop the copy of a leaving voter without evicting it, so its recent contact proves nothing.
   */
  mayHaveContinued(view: View, { unheard, leaving }: Membership): boolean {
    return isMajority(view, unheard) || view.voters.some(({ name }) => leaving.includes(name))
  }

  /** Safety rule: a process that may have received the data of the ended voters is awaited. */
  mayHaveHiddenSuccessors({ missing, isDiscovering }: Membership): boolean {
    return isDiscovering || missing.length > 0
  }
}

export const QUORUM_RULE: QuorumRule = new QuorumRule()
