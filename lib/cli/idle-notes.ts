import { keptRings } from '../base/status/status-caveats.js'
import type { ClusterStatus, MemberStatus } from '../cluster/index.js'
import { type StatusSummary, abbreviateIds } from './status-summary.js'

const NO_WEIGHT =
  "weight is 0, so no slots are assigned; either the member was drained (undo with 'gyre weight N' on that member) or its service is unhealthy"

/** The advice for a withdrawn member that has not reported the cause. */
const HINTS = {
  unqueried: "for the cause, run 'gyre status --all'",
  unreported: "for the cause, see any problem above, or the member's log",
  // Peers report blocked TCP only after they have tried to use it, which an idle cluster does not.
  silent:
    'the member responds to UDP pings but not over TCP, so unless a problem above gives the cause, its TCP traffic is probably blocked (with the thread option, its event loop may be blocked instead)',
} as const

interface IdleNote {
  readonly text: string
  /** Whether the members would normally own slots, unlike members that only send requests. */
  readonly isUnusual: boolean
}

/**
 * Explains why members get no slots, with one note for all members that share a cause. Every member
 * knows that a peer has withdrawn, but the cause is known only if that peer is among the `reporters`.
 */
export function idleNotes(
  members: readonly MemberStatus[],
  reporters: readonly Pick<StatusSummary, 'id' | 'idle'>[],
  hasQueriedAll: boolean,
): IdleNote[] {
  const reports = new Map(reporters.map(({ id, idle }) => [id, idle]))

  const groups = new Map<string, { ids: string[]; isUnusual: boolean }>()
  for (const member of members.filter(({ state }) => state === 'alive')) {
    const response = reports.has(member.id) ? 'unreported' : 'silent'
    const hint = HINTS[hasQueriedAll ? response : 'unqueried']
    for (const { text, isUnusual } of notesOf(member, reports.get(member.id), hint)) {
      groups.getOrInsert(text, { ids: [], isUnusual }).ids.push(member.id)
    }
  }
  return [...groups]
    .map(([text, { ids, isUnusual }]) => ({ text: `${abbreviateIds(ids)}: ${text}`, isUnusual }))
    .toSorted((one, other) => Number(other.isUnusual) - Number(one.isUnusual))
}

/** Explains why members that are drained or have withdrawn still own slots. */
export function keptSlotNotes(rings: ClusterStatus['rings']): IdleNote[] {
  const names = keptRings(rings)
  if (names.length === 0) return []
  const text = `no host can take the slots of ${formatRings(names)}, so their owners keep serving them`
  return [{ text, isUnusual: true }]
}

function notesOf(
  { weight, withdrawnFrom = [] }: MemberStatus,
  idle: StatusSummary['idle'] = [],
  hint: string,
): IdleNote[] {
  const notes = idle.map(({ rings, message }) => ({
    text: `no slots of ${formatRings(rings)} are assigned, because ${message}`,
    isUnusual: withdrawnFrom.includes(rings[0]),
  }))
  const explained = new Set(idle.flatMap(({ rings }) => rings))
  const unexplained = withdrawnFrom.filter((ring) => !explained.has(ring))
  if (unexplained.length > 0) {
    const text = `withdrawn from ${formatRings(unexplained)}, so no slots are assigned; ${hint}`
    notes.push({ text, isUnusual: true })
  }
  return weight === 0 ? [{ text: NO_WEIGHT, isUnusual: true }, ...notes] : notes
}

function formatRings(names: readonly string[]): string {
  return `${names.length > 1 ? 'rings' : 'ring'} ${abbreviateIds(names.map((name) => `"${name}"`))}`
}
