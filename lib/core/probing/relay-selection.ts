import type { MemberIndex } from '../view/directory.js'

/** The members that were asked to ping a target for us, and which of them had no answer either. */
export class RelaySelection {
  size = 0
  private readonly members: MemberIndex[] = []
  /** 1 for each relay, at the same index, that has answered with a nack. */
  private readonly nacked: number[] = []

  /** Forgets the last ones, and takes the first `count` of these. */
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

  /** Notes a nack. False: none was awaited from this member. */
  nack(from: MemberIndex): boolean {
    for (let i = 0; i < this.size; i++) {
      if (this.members[i] !== from || this.nacked[i] === 1) continue
      this.nacked[i] = 1
      return true
    }
    return false
  }

  /** Points that a failed probe adds to local health: 1 per missing nack, or 1 if no relay was asked. */
  missingNacks(): number {
    if (this.size === 0) return 1
    let missing = this.size
    for (let i = 0; i < this.size; i++) missing -= this.nacked[i]
    return missing
  }
}
