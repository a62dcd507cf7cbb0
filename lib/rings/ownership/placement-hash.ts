import { hash32String } from '../../base/hash.js'
import type { RingMember } from '../placement/index.js'

/** Two 32-bit sums of hashes. */
type Sums = [high: number, low: number]

/**
 * Computes a 64-bit hash of everything that determines a placement. The hash is a sum, so it does not
 * depend on the order of the members, and an update hashes only the members that have changed.
 */
export class PlacementHash {
  private members: readonly RingMember[] = []
  private readonly memberSums: Sums = [0, 0]

  /** Returns the hash in hexadecimal. The members must not be modified afterwards. */
  update(
    members: readonly RingMember[],
    pins?: ReadonlyMap<number, string>,
    restrictions?: ReadonlyMap<number, ReadonlySet<string>>,
  ): string {
    const removed = new Map(this.members.map((member) => [member.id, member]))
    for (const member of members) {
      if (isPlacedAlike(member, removed.get(member.id))) removed.delete(member.id)
      else add(this.memberSums, textOf(member), 1)
    }
    for (const member of removed.values()) add(this.memberSums, textOf(member), -1)
    this.members = members
    const sums: Sums = [...this.memberSums]
    for (const [slot, id] of pins ?? []) add(sums, `${id}\0${slot}`, 1)
    for (const [slot, { size }] of restrictions ?? []) add(sums, `\0${slot}\0${size}`, 1)
    return sums.map((sum) => (sum >>> 0).toString(16).padStart(8, '0')).join('')
  }
}

function isPlacedAlike({ weight, zone, host }: RingMember, other: RingMember | undefined): boolean {
  return (
    other !== undefined && weight === other.weight && zone === other.zone && host === other.host
  )
}

function textOf({ id, weight = 1, zone = '', host = '' }: RingMember): string {
  return `${id}\0${weight}\0${zone}\0${host}`
}

function add(sums: Sums, text: string, sign: 1 | -1): void {
  sums[0] = (sums[0] + sign * hash32String(text, 2)) | 0
  sums[1] = (sums[1] + sign * hash32String(text, 1)) | 0
}
