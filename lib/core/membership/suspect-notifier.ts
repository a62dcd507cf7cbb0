import type { Rng } from '../../base/hash.js'
import type { GossipScheduler } from '../gossip/gossip-scheduler.js'
import type { ProtocolOptions } from '../options/protocol-options.js'
import { evidenceOf, indicatesProcessExit } from '../suspicion/evidence.js'
import type { SuspicionTracker } from '../suspicion/suspicion-tracker.js'
import type { MemberIndex } from '../view/directory.js'
import type { LiveMembers } from '../view/live-members.js'
import type { MemberTable } from '../view/member-table.js'

/** How many members, about, tell one that it is suspected; and how many suspects one member reminds. */
const NOTIFIERS = 4
/** How many tell it so for the last time. */
const FINAL_NOTIFIERS = 32
const MAX_REMINDERS = 4
/** How many of our accusations are repeated at a time. */
const MAX_REPEATS = 4

interface SuspectNotifierDeps {
  readonly options: ProtocolOptions
  readonly self: MemberIndex
  readonly table: MemberTable
  readonly liveMembers: LiveMembers
  readonly suspicions: SuspicionTracker
  readonly gossip: GossipScheduler
  readonly rng: Rng
}

/**
 * Tells suspects what is said of them, so that they can refute it: their accusers may not reach them. In a
 * large cluster some members do that, by chance.
 */
export class SuspectNotifier {
  /** Members that are to be told now. */
  readonly accused: MemberIndex[] = []
  private readonly deps: SuspectNotifierDeps

  constructor(deps: SuspectNotifierDeps) {
    this.deps = deps
  }

  /** A member is suspected, or called faulty. `isSure`: it is told in any case. */
  enqueue(member: MemberIndex, isUnconditional: boolean): void {
    if ((isUnconditional || this.shouldNotify(member)) && !this.accused.includes(member))
      this.accused.push(member)
  }

  /**
   * Tells some of the suspects again what is said of them, once a period: contact may have returned
   * since, and they have no other way to know.
   */
  remind(): void {
    const { accused } = this
    const { suspicions } = this.deps
    const few = Math.min(suspicions.size, MAX_REMINDERS)
    for (let i = 0; i < few; i++) {
      if (this.shouldNotify(suspicions.memberAt(i))) accused.push(suspicions.memberAt(i))
    }
  }

  /** Has some of those who suspect a member tell it so for a last time, before its suspicion ends. */
  sendFinalNotice(): void {
    const member = this.deps.suspicions.takeFinalNotice()
    if (this.shouldNotify(member, FINAL_NOTIFIERS)) this.accused.push(member)
  }

  /**
   * Gossips some of our rumours again where most members are suspected, as after a failure of many, so that
   * suspicions are confirmed: most accusations were sent to members that are down, and their sends are used
   * up. Those with evidence that a process is gone are repeated in any case, also for the last few of many.
   */
  repeatAccusations(now: number): void {
    const { suspicions, liveMembers, options, rng, gossip, table, self } = this.deps
    if (!options.challenge) return
    const isMajoritySuspected = 2 * suspicions.size > liveMembers.size
    const count = isMajoritySuspected ? MAX_REPEATS : Math.min(suspicions.size, MAX_REPEATS)
    for (let i = 0; i < count; i++) {
      const member = suspicions.memberAt(isMajoritySuspected ? rng.below(suspicions.size) : i)
      const ours = suspicions.accusationBy(member, table.hash(self))
      const isRepeated = isMajoritySuspected || indicatesProcessExit(evidenceOf(ours))
      if (ours !== 0 && isRepeated) gossip.confirm(now, member, ours, liveMembers.size + 1)
    }
  }

  /** Whether we are one of those who tell a suspect. */
  private shouldNotify(member: MemberIndex, notifiers: number = NOTIFIERS): boolean {
    const { options, table, rng } = this.deps
    // One that is degraded has more than enough to do.
    if (!options.challenge || table.degraded(member)) return false
    const live = this.deps.liveMembers.size + 1
    return live <= notifiers || rng.below(live) < notifiers
  }
}
