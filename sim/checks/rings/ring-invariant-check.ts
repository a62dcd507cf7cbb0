import type { RunningCheck } from '../check.js'
import type { Conflict, HeldSlot, Reason, Term } from '../../../lib/rings/ownership/index.js'
import { Ring } from '../../../lib/rings/placement/index.js'
import {
  isConsideredGone,
  type SimulatedRing,
  type RingObserver,
} from '../../world/rings/simulated-ring.js'
import { PlacementCheck } from './placement-check.js'
import type { SimulatedRingMember } from '../../world/rings/simulated-ring-member.js'
import {
  ownedMs,
  SlotOwnershipCheck,
  type OwnershipRecorders,
  type Report,
} from './slot-ownership-check.js'
import { UnreachableOwnerTimer } from './unreachable-owner-timer.js'

/**
 * Runs the placement and ownership checks on a simulated ring throughout a run. Failures can cause
 * gaps and overlaps in ownership, so the strict checks for those run only if the plan consists
 * entirely of planned joins and leaves.
 */
export class RingInvariantCheck implements RunningCheck, RingObserver {
  private readonly simulatedRing: SimulatedRing
  private readonly report: Report
  private readonly recorders: OwnershipRecorders
  private readonly placement: PlacementCheck
  private readonly slotOwnership: SlotOwnershipCheck
  private readonly unreachable: UnreachableOwnerTimer
  /**
   * The longest time that any change of voters has taken, from the request until all members knew
   * the new voters.
   */
  private votersMs: number | undefined

  /**
   * Set `isFaultFree` if the plan contains only planned joins and leaves. Clear `keepsSlots` if the
   * leases are too short to be renewed in time, so that slots need not have an owner.
   */
  constructor(
    simulatedRing: SimulatedRing,
    report: Report,
    isFaultFree: boolean,
    isInPrelude: boolean = false,
    keepsSlots: boolean = true,
    recorders: OwnershipRecorders = {},
  ) {
    const { world, plan } = simulatedRing
    this.simulatedRing = simulatedRing
    this.report = report
    this.recorders = recorders
    this.placement = new PlacementCheck(simulatedRing, report)
    this.unreachable = new UnreachableOwnerTimer(simulatedRing, recorders.limits)
    const isExclusive = plan.mode !== 'available'
    const checkedRing = {
      ...recorders,
      world,
      slots: plan.slots,
      isExclusive,
      isFaultFree: isFaultFree && !isInPrelude,
      isInPrelude,
      ownedMs: keepsSlots ? ownedMs(plan.takeAfterMs) + (plan.minorityWaitMs ?? 0) : Infinity,
      members: () => simulatedRing.all(),
    }
    this.slotOwnership = new SlotOwnershipCheck(checkedRing, report)
  }

  acquired(
    node: SimulatedRingMember,
    slots: readonly number[],
    term: Term,
    from: string | undefined,
    reason: Reason,
  ): void {
    if (reason === 'failure' || reason === 'leave') this.checkFailover(node, slots, from as string)
    this.slotOwnership.acquired(node, slots, term, from, reason)
  }

  released(
    node: SimulatedRingMember,
    slots: readonly HeldSlot[],
    reason: Reason,
    to: string | undefined,
  ): void {
    this.slotOwnership.released(node, slots, reason, to)
  }

  gone(node: SimulatedRingMember): void {
    this.slotOwnership.gone(node)
  }

  conflict(_node: SimulatedRingMember, { slot }: Conflict): void {
    this.slotOwnership.contested(slot)
  }

  /** Resets the ownership measurements at the end of the warm-up phase (the prelude). */
  endPrelude(isFaultFree: boolean): void {
    this.slotOwnership.endPrelude(isFaultFree)
  }

  sample(): void {
    this.slotOwnership.sample()
    this.unreachable.sample()
  }

  second(): void {
    this.placement.second()
    this.slotOwnership.second()
    this.measureVoterChange()
  }

  get figures(): Record<string, number> {
    const { votersMs } = this
    return {
      ...this.slotOwnership.figures,
      ...this.unreachable.figures,
      ...(votersMs !== undefined && { votersMs }),
    }
  }

  end(): void {
    this.slotOwnership.end()
  }

  /** Measures how long all members take to learn the most recently requested set of voters. */
  private measureVoterChange(): void {
    const { requestedVoters, world } = this.simulatedRing
    if (requestedVoters === undefined) return
    const ms = Math.round((world.time - requestedVoters.atUs) / 1_000)
    this.votersMs = Math.max(this.votersMs ?? 0, ms)
    this.recorders.limits?.period('votersMs', requestedVoters.atUs / 1_000, ms)
    const areKnown = this.simulatedRing.all().every(({ ownership: { voterConfig } }) => {
      return String(voterConfig?.voters.ids.toSorted()) === String(requestedVoters.ids)
    })
    if (areKnown) this.simulatedRing.requestedVoters = undefined
  }

  /**
   * Verifies that slots are taken over only from a member that is considered gone (R10), and only
   * by the slot's first replica (R9).
   */
  private checkFailover(node: SimulatedRingMember, slots: readonly number[], from: string): void {
    const { world, plan } = this.simulatedRing
    const subject = world.engine(node.index).table.findId(from)
    const isAlive = subject >= 0 && !isConsideredGone(world, node.index, subject)
    if (isAlive && !node.isStale) {
      this.report(
        'R10',
        node.index,
        subject,
        `the node took over ${slots.length} slots from "${from}", although that member is still considered alive`,
      )
    }
    const before = new Ring({ slots: plan.slots, replicas: 2, seed: 'ring' })
    before.update(
      this.simulatedRing.withTraits([...new Set([...node.ringMembers.participants, from])]),
    )
    // If the first replica does not take over the slots in time, their assigned owner in the
    // placement may take them over instead.
    if (node.ringMembers.isOverdue(world.clockOf(node.index), from)) return
    for (const slot of slots) {
      const [owner, replica] = before.ownersOfSlot(slot)
      if (owner !== from || replica === node.id) continue
      this.report(
        'R9',
        node.index,
        subject,
        `the node took over slot ${slot} from "${from}", but the slot should have gone to its first replica, "${replica}"`,
      )
    }
  }
}
