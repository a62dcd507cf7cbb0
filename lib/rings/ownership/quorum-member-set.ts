/** The fields of a member that `QuorumMemberSet` reads. */
interface BaselineMember {
  readonly state: 'alive' | 'suspect' | 'faulty' | 'left'
  readonly part: 'in' | 'leaving' | 'out'
}

/**
 * The set of members (the baseline) that a member counts when deciding whether it is in a minority.
 * The baseline contains the live members of a ring, plus the faulty members that may be on the
 * other side of a partition.
 *
 * A faulty member is removed only while this member can reach more than half of the baseline, so
 * the smaller side of a partition remains a minority. The member list alone does not prove
 * reachability, because failures are detected one at a time and an isolated member would shrink its
 * baseline step by step. Either of these conditions is accepted as proof:
 *
 * - More than half of the baseline has sent a message since the failure. In a small ring, gossip
 *   about the takeover provides these messages, so the baseline keeps up with a crash loop.
 * - `retainMs` has passed, more than half of the baseline is alive, and no member is suspect.
 */
export class QuorumMemberSet {
  /**
   * The ids of the members that count towards a quorum. The set's size is bounded, because an id is
   * removed when it disappears from the cluster's member list.
   */
  readonly ids: Set<string> = new Set()
  /**
   * The time at which each member's failure was noticed, oldest first. A new entry has the value
   * Infinity until the next call of `prune` sets its time.
   */
  private readonly diedAt = new Map<string, number>()
  /**
   * The time of the last message from each live member. These times are recorded only while `ids`
   * contains a faulty member.
   */
  private readonly heardAt = new Map<string, number>()
  private isHealthy = false
  private readonly retainMs: number

  constructor(retainMs: number) {
    this.retainMs = retainMs
  }

  /** Applies a change of membership. `live` lists the ids of the live members that take part in the ring. */
  update(live: readonly string[], members: ReadonlyMap<string, BaselineMember>): void {
    for (const id of live) this.ids.add(id)
    let alive = 0
    for (const id of this.ids) {
      const member = members.get(id)
      const state = member?.part === 'in' ? member.state : 'left'
      if (state === 'faulty') this.diedAt.set(id, this.diedAt.get(id) ?? Infinity)
      else this.diedAt.delete(id)
      if (state === 'left') this.ids.delete(id)
      if (state === 'alive') alive++
      else this.heardAt.delete(id)
    }
    this.isHealthy = alive === live.length && 2 * alive > this.ids.size
  }

  /** Records a message from another member. */
  recordMessage(now: number, id: string): void {
    if (this.diedAt.size > 0 && this.ids.has(id) && !this.diedAt.has(id)) this.heardAt.set(id, now)
  }

  /**
   * Removes the faulty members that no longer need to be counted. Returns true if any member was
   * removed.
   */
  prune(now: number, self: string): boolean {
    const { size } = this.ids
    this.recordMessage(now, self)
    for (const [id, diedAt] of this.diedAt) if (diedAt === Infinity) this.diedAt.set(id, now)
    for (const [id, diedAt] of this.diedAt) {
      const witnesses = [...this.heardAt.values()].filter((heardAt) => heardAt > diedAt).length
      const isOverdue = this.isHealthy && now >= diedAt + this.retainMs
      if (!isOverdue && 2 * witnesses <= this.ids.size) break
      this.diedAt.delete(id)
      this.ids.delete(id)
    }
    return this.ids.size < size
  }
}
