// Keeps slots away from a member on which their workers would not run.
import { isLiveMember } from '../members/member.js'
import type { MemberRoster } from '../members/member-roster.js'
import { partOf } from './options/rule-negotiation.js'

/** The ways in which the application uses the slots that its member owns. */
export type SlotUsage = 'none' | 'other' | 'workers'

/**
 * Whether a member runs workers on a ring.
 *
 *     opening    The application has had no chance yet to register anything.
 *     unused     It has no workers.
 *     idle       It does not use its slots at all, and takes none, because another host has workers.
 *     workers    It has called `each`, but not `eachKey`.
 *     missing    It has called `eachKey`, but has not set every list.
 *     awaited    A list is missing, and the member takes no slots meanwhile.
 *     set        It has set every list.
 */
export type WorkerState = 'opening' | 'unused' | 'idle' | 'workers' | 'missing' | 'awaited' | 'set'

/** The parts of this member's ring that the decision needs. */
interface RingWithWorkers {
  readonly name: string
  readonly keyLists: readonly { readonly isSet: boolean }[]
  readonly ownedCount: number
  readonly usage: SlotUsage
}

/**
 * Decides whether a member must stand by, because its slots or their keys would have no workers. A member that
 * lacks only its list keeps the slots that it has, and so does the first host, because the ring may have other
 * work. A member with routes but no worker takes slots, because a deploy may be adding the worker.
 */
export function nextWorkerState(
  before: WorkerState,
  ring: RingWithWorkers,
  roster: Pick<MemberRoster, 'all'>,
): WorkerState {
  const hasLists = ring.keyLists.length > 0
  if (!hasLists && ring.usage !== 'none') return ring.usage === 'workers' ? 'workers' : 'unused'
  if (!hasLists && before === 'opening') return before
  if (hasLists && ring.keyLists.every(({ isSet }) => isSet)) return 'set'
  if (hasLists && before !== 'awaited' && ring.ownedCount > 0) return 'missing'
  const hosts = roster.all().filter((member) => isLiveMember(member) && member.weight > 0)
  const hasOtherRunner = hosts.some((member) => {
    const part = member.isSelf ? undefined : partOf(member, ring.name)
    if (part === undefined || part.leaving || part.hanging) return false
    return part.hasKeyList || (!hasLists && part.hasWorkers)
  })
  const standsBy = hasOtherRunner && hosts.some(({ isSelf }) => isSelf)
  if (hasLists) return standsBy ? 'awaited' : 'missing'
  return standsBy ? 'idle' : 'unused'
}
