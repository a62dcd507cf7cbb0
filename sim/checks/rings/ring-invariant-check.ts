import type { RunningCheck } from '../check.js'
import type { Conflict, HeldSlot, Reason, Term } from '../../../lib/ownership/index.js'
import { Ring } from '../../../lib/ring/index.js'
import {
  isConsideredGone,
  type SimulatedRing,
  type RingObserver,
} from '../../world/rings/simulated-ring.js'
import { PlacementCheck } from './placement-check.js'
import type { SimulatedRingMember } from '../../world/rings/simulated-ring-member.js'
import { ownedMs, SlotOwnershipCheck, type Report } from './slot-ownership-check.js'

/**
 * Checks R1 to R17 throughout a run. What holds only without failures (no gap, no overlap) is checked
 * only if the plan has nothing but planned changes.
 */
export class RingInvariantCheck implements RunningCheck, RingObserver {
  private readonly owners: SimulatedRing
  private readonly report: Report
  private readonly placement: PlacementCheck
  private readonly slotOwnership: SlotOwnershipCheck
  /** The longest time until all knew the voters that were asked for. */
  private votersMs = 0

  /** `calm`: the plan has only planned changes. */
  constructor(owners: SimulatedRing, report: Report, calm: boolean, isAgeing: boolean = false) {
    const { world, plan } = owners
    this.owners = owners
    this.report = report
    this.placement = new PlacementCheck(owners, report)
    const sure = plan.mode !== 'available'
    const scene = {
      world,
      slots: plan.slots,
      sure,
      calm: calm && !isAgeing,
      isAgeing,
      ownedMs: ownedMs(plan.takeAfterMs),
      actors: () => owners.all(),
    }
    this.slotOwnership = new SlotOwnershipCheck(scene, report)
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

  /** See `RightsCheck.endPrelude`. */
  endPrelude(calm: boolean): void {
    this.slotOwnership.endPrelude(calm)
  }

  sample(): void {
    this.slotOwnership.sample()
  }

  second(): void {
    this.placement.second()
    this.slotOwnership.second()
    this.measureVoterChange()
  }

  get figures(): Record<string, number> {
    return { ...this.slotOwnership.figures, votersMs: this.votersMs }
  }

  end(): void {
    this.slotOwnership.end()
  }

  /** Looks whether all members know the voters that were asked for. */
  private measureVoterChange(): void {
    const { requestedVoters: asked, world } = this.owners
    if (asked === undefined) return
    this.votersMs = Math.max(this.votersMs, Math.round((world.time - asked.atUs) / 1_000))
    const areKnown = this.owners.all().every(({ ownership: { voterConfig } }) => {
      return String(voterConfig?.voters.ids.toSorted()) === String(asked.ids)
    })
    if (areKnown) this.owners.requestedVoters = undefined
  }

  /**
   * R9 and R10: slots are taken only from a member that is held to be gone, and only by its first
   * replica.
   */
  private checkFailover(node: SimulatedRingMember, slots: readonly number[], from: string): void {
    const { world, plan } = this.owners
    const subject = world.engine(node.index).table.findId(from)
    const isAlive = subject >= 0 && !isConsideredGone(world, node.index, subject)
    if (isAlive && !node.isStale) {
      this.report('R10', node.index, subject, `took ${slots.length} slots from ${from}, who lives`)
    }
    const before = new Ring({ slots: plan.slots, replicas: 2, seed: 'ring' })
    before.update([...new Set([...node.ringMembers.participants, from])].map((id) => ({ id })))
    // If the first replica does not take the slots in time, their owner by placement does.
    if (node.ringMembers.isOverdue(world.clockOf(node.index), from)) return
    for (const slot of slots) {
      const [owner, replica] = before.ownersOfSlot(slot)
      if (owner !== from || replica === node.id) continue
      this.report('R9', node.index, subject, `slot ${slot} of ${from} is for ${replica}`)
    }
  }
}
