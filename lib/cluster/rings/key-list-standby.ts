import { isLiveMember } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import { partOf } from './options/rule-negotiation.js'

/**
 * Whether a member has called `eachKey` and has set all lists. `awaited` means that a list is missing, and
 * that the member takes no slots meanwhile.
 */
export type KeyListState = 'unused' | 'missing' | 'awaited' | 'set'

/** What the decision needs from this member's ring. */
interface RingWithLists {
  readonly name: string
  readonly keyLists: readonly { readonly isSet: boolean }[]
  readonly ownedCount: number
}

/**
 * Decides whether a member must wait for its list, because the keys of its slots would have no workers. A
 * member that already has slots keeps them, and so does the first host, because the ring may have other work.
 */
export function nextKeyListState(
  before: KeyListState,
  ring: RingWithLists,
  roster: Pick<MemberRoster, 'all'>,
): KeyListState {
  if (ring.keyLists.length === 0) return 'unused'
  if (ring.keyLists.every(({ isSet }) => isSet)) return 'set'
  if (before !== 'awaited' && ring.ownedCount > 0) return 'missing'
  const hosts = roster.all().filter((member) => isLiveMember(member) && member.weight > 0)
  const hasOtherRunner = hosts.some((member) => {
    const part = partOf(member, ring.name)
    return !member.isSelf && part?.hasKeyList === true && !part.leaving && !part.hanging
  })
  return hasOtherRunner && hosts.some(({ isSelf }) => isSelf) ? 'awaited' : 'missing'
}
