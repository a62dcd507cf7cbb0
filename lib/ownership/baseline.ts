/** The part of a member's record that the baseline reads. */
interface BaselineMember {
  readonly state: 'alive' | 'suspect' | 'faulty' | 'left'
  readonly part: 'in' | 'leaving' | 'out'
}

/**
 * The members against which a minority is judged: the live members of a ring, and the dead members that
 * may be on the other side of a partition.
 *
 * A dead member is dropped only while more than half of the baseline is alive, so the smaller side of a
 * partition remains a minority. Failures are detected one at a time, and an isolated member must not shrink
 * its baseline step by step. A dead member is therefore retained for `retainMs`, and while any member is
 * suspect.
 */
export class Baseline {
  /** Bounded by the member list, because an id that is missing from the list is dropped. */
  readonly ids: Set<string> = new Set()
  /** When each dead member can be dropped. Undefined until `prune` has seen the member. */
  private readonly dropAt = new Map<string, number | undefined>()
  private isHealthy = false
  private readonly retainMs: number

  constructor({ retainMs }: { readonly retainMs: number }) {
    this.retainMs = retainMs
  }

  /** Applies a change of membership. `live` lists the ids of the live members that take part in the ring. */
  update(live: readonly string[], members: ReadonlyMap<string, BaselineMember>): void {
    for (const id of live) this.ids.add(id)
    let alive = 0
    for (const id of this.ids) {
      const member = members.get(id)
      const state = member?.part === 'in' ? member.state : 'left'
      if (state === 'faulty') this.dropAt.set(id, this.dropAt.get(id))
      else this.dropAt.delete(id)
      if (state === 'left') this.ids.delete(id)
      if (state === 'alive') alive++
    }
    this.isHealthy = alive === live.length && 2 * alive > this.ids.size
  }

  /** Drops the dead members that are due. This never changes whether this member is in a minority. */
  prune(now: number): void {
    for (const [id, dropAt] of this.dropAt) {
      if (dropAt === undefined) this.dropAt.set(id, now + this.retainMs)
      else if (this.isHealthy && now >= dropAt) {
        this.dropAt.delete(id)
        this.ids.delete(id)
      }
    }
  }
}
