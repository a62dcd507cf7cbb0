import type { MemberIndex } from '../view/member-directory.js'

/**
 * Tracks which members (relays) were asked to ping the target of the current probe, and which of
 * those relays have sent a nack.
 */
export class RelaySelection {
  size = 0
  private readonly members: MemberIndex[] = []
  /** One flag per entry in `members`. The flag is 1 if that relay has sent a nack. */
  private readonly nacked: number[] = []

  /** Replaces the selection with the first `count` members of `picked`. */
  choose(picked: Int32Array, count: number): void {
    this.size = count
    for (let i = 0; i < count; i++) {
      this.members[i] = picked[i] as MemberIndex
      this.nacked[i] = 0
    }
  }

  replaceFirst(member: MemberIndex): void {
    this.members[0] = member
  }

  at(place: number): MemberIndex {
    return this.members[place]
  }

  has(member: MemberIndex): boolean {
    for (let i = 0; i < this.size; i++) if (this.members[i] === member) return true
    return false
  }

  /**
   * Records a nack. Returns false if the sender is not a selected relay or has already sent one.
   */
  nack(from: MemberIndex): boolean {
    for (let i = 0; i < this.size; i++) {
      if (this.members[i] !== from || this.nacked[i] === 1) continue
      this.nacked[i] = 1
      return true
    }
    return false
  }

  /**
   * Returns the penalty that a failed probe adds to the local health score: one point per missing
   * nack, or one point if there were no relays.
   */
  missingNacks(): number {
    if (this.size === 0) return 1
    let missing = this.size
    for (let i = 0; i < this.size; i++) missing -= this.nacked[i]
    return missing
  }
}
