import type { OwnershipProtocol, RingMembers } from '../../../rings/ownership/index.js'
import type { EventNotifier } from '../../../runtime/index.js'
import type { MemberRoster } from '../../members/member-roster.js'

/** Voters that start or restart together form a quorum well within this time. */
const WARN_AFTER_MS = 30_000
/** An election waits for the previous lease to expire, and waits again after a split vote. */
const ELECTION_LEASES = 3
const MAX_NAMED_IDS = 10

interface QuorumWarningDeps {
  readonly name: string
  readonly takeAfterMs: number
  readonly ownership: OwnershipProtocol
  readonly ringMembers: RingMembers
  readonly roster: Pick<MemberRoster, 'live' | 'isLive'>
  readonly notifier: Pick<EventNotifier, 'log'>
}

/**
 * Logs one warning for each long period in which a ring in `majority` mode has no quorum. It emits no
 * fault, because a program that exits on faults would then never survive a slow first rollout.
 */
export class QuorumWarning {
  private readonly deps: QuorumWarningDeps
  private state: 'quorum' | { readonly lostAt: number } | 'warned' = 'quorum'

  constructor(deps: QuorumWarningDeps) {
    this.deps = deps
  }

  /** The ring's existing timers call this method, so the warning needs no timer of its own. */
  check(now: number): void {
    const { name, ownership, ringMembers, notifier } = this.deps
    const voters = ownership.voterConfig?.voters
    if (voters === undefined) return
    const { state } = this
    const isLost = ringMembers.minority || this.awaitsAbsentVoters(voters.ids)
    // The period starts with the suspicion of the voters, which may last for many seconds.
    if (!isLost && !ringMembers.cutOff) {
      this.state = 'quorum'
      if (state === 'warned')
        notifier.log('info', { event: 'quorum', ring: name }, `ring "${name}" has a quorum again`)
    } else if (state === 'quorum') {
      this.state = { lostAt: now }
    } else if (isLost && state !== 'warned' && now - state.lostAt >= this.waitMs) {
      this.state = 'warned'
      this.warn([...new Set([...voters.ids, ...voters.next])])
    }
  }

  /** During an election, voters without the ring's role look like voters that have not opened it. */
  private get waitMs(): number {
    const { ringMembers, takeAfterMs } = this.deps
    return Math.max(WARN_AFTER_MS, ringMembers.minority ? 0 : ELECTION_LEASES * takeAfterMs)
  }

  /**
   * Whether too few of the live voters have opened the ring. A voter without the ring's role votes
   * without announcing the ring, so this member must also be waiting in vain for the first slot.
   */
  private awaitsAbsentVoters(voters: readonly string[]): boolean {
    const { ownership, ringMembers, roster } = this.deps
    const { id, heldSlots, claims } = ownership
    if (heldSlots.size > 0 || ringMembers.target(0) !== id) return false
    const isPresent = (one: string): boolean =>
      roster.isLive(one) && !ringMembers.isUnannounced(one)
    const holder = claims.holder(0) ?? id
    if (holder !== id && isPresent(holder)) return false
    return 2 * voters.filter(isPresent).length <= voters.length
  }

  private warn(voters: readonly string[]): void {
    const { name, ringMembers, roster, notifier } = this.deps
    const live = roster.live().map(({ id }) => id)
    // Voters come first, so that a shortened list still shows which of them are live.
    live.sort((one, other) => Number(voters.includes(other)) - Number(voters.includes(one)))
    const problem = `ring "${name}" has had no quorum for ${Math.round(this.waitMs / 1_000)} s, so this member cannot own its slots`
    const facts = `the voters are ${formatIds(voters)}, and the live members are ${formatIds(live)}`
    const advice = ringMembers.minority
      ? 'start or reconnect the missing voters, and check that each voter sets the id option to its name in voters'
      : 'check that every voter has opened the ring'
    notifier.log('warn', { event: 'quorum', ring: name }, `${problem}; ${facts}; ${advice}`)
  }
}

function formatIds(ids: readonly string[]): string {
  const named = ids.slice(0, MAX_NAMED_IDS).map((id) => `"${id}"`)
  return (
    named.join(', ') + (ids.length > named.length ? ` and ${ids.length - named.length} more` : '')
  )
}
