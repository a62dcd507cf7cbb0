import * as core from '../../../lib/membership/core/index.js'
import type { HeldSlot, Reason } from '../../../lib/rings/ownership/index.js'
import type { Plan } from '../../plans/plan.js'
import type { RingPlan } from '../../plans/ring-plan.js'
import * as bounds from '../../plans/timing-bounds.js'
import type { SimulatedRingMember } from '../../world/rings/simulated-ring-member.js'
import type { RingObserver, SimulatedRing } from '../../world/rings/simulated-ring.js'
import type { CheckedWorld, RunningCheck } from '../check.js'
import type { Report } from './slot-ownership-check.js'

/** The death of a member, and what still has to happen because of it. */
interface PendingDeath {
  readonly kind: bounds.Death
  readonly node: number
  readonly atMs: number
  /** The members that have not declared the victim faulty yet. */
  readonly observers: Set<number>
  /** The slots of the victim that have no new owner yet. */
  readonly slots: Set<number>
}

/**
 * Verifies the timing guarantees in a run with one death (checks L16 to L18, and R25). The limits
 * are computed from the plan, so they do not depend on anything that the members measure.
 */
export class TimingCheck implements RunningCheck, RingObserver {
  /** False if the lease timings are too short for the plan's delays, so that only safety holds. */
  readonly keepsSlots: boolean
  private readonly world: CheckedWorld
  private readonly plan: Plan
  private readonly ring: SimulatedRing | undefined
  private readonly report: Report
  private readonly conditions: bounds.Conditions
  private death: PendingDeath | undefined
  /** The members that have been unable to reach a quorum of the voters at some time. */
  private readonly withoutQuorum = new Set<number>()

  constructor(world: CheckedWorld, plan: Plan, ring: SimulatedRing | undefined, report: Report) {
    this.world = world
    this.plan = plan
    this.ring = ring
    this.report = report
    this.conditions = bounds.conditionsOf(plan)
    this.keepsSlots = ring !== undefined && bounds.keepsSlots(this.conditions, ring.plan)
  }

  fault(kind: string, [node]: readonly number[], begins: boolean): void {
    this.second()
    if (!begins || (kind !== 'kill' && kind !== 'crash')) return
    const observers = new Set(this.world.running().filter((index) => index !== node))
    const slots = new Set(this.ring?.node(node)?.ownership.heldSlots.keys())
    this.death = { kind, node, atMs: this.world.now, observers, slots }
  }

  second(): void {
    for (const member of this.ring?.all() ?? []) {
      if (!this.reachesQuorum(member)) this.withoutQuorum.add(member.index)
    }
  }

  changed(observer: number, subject: number, _from: core.Standing, to: core.Standing): void {
    const { death } = this
    if (subject !== death?.node || to !== core.FAULTY) return
    if (death.observers.delete(observer)) this.checkDetection(death, observer)
  }

  acquired(member: SimulatedRingMember, slots: readonly number[]): void {
    const { death } = this
    const slot = slots.find((one) => death?.slots.has(one))
    if (death === undefined || slot === undefined) return
    for (const one of slots) death.slots.delete(one)
    this.checkFailover(death, member.index, slot)
  }

  released(member: SimulatedRingMember, slots: readonly HeldSlot[], reason: Reason): void {
    this.second()
    if (reason === 'moved' || !this.keepsSlots || this.withoutQuorum.has(member.index)) return
    const what = `the member released ${slots.length} slots with the reason "${reason}", although it was healthy and could reach a quorum`
    this.report('R25', member.index, -1, what)
  }

  /** Reports the detections and failovers that are overdue at the end of the fault phase. */
  end(): void {
    const { death } = this
    if (death === undefined) return
    for (const observer of death.observers) this.checkDetection(death, observer)
    const [slot] = death.slots
    if (slot !== undefined) this.checkFailover(death, -1, slot)
    this.death = undefined
  }

  private checkDetection({ kind, node, atMs }: PendingDeath, observer: number): void {
    const { plan } = this
    const isSlow = plan.faults.some((one) => one.kind === 'delay' && one.to?.includes(observer))
    const conditions = isSlow ? this.conditions : bounds.conditionsWithoutSlowPeer(plan)
    const [ms, limitMs] = [this.world.now - atMs, Math.ceil(bounds.detectionMs(kind, conditions))]
    if (ms <= limitMs) return
    const what = `the death was undetected for ${ms} ms; the limit is ${limitMs} ms`
    this.report(kind === 'kill' ? 'L16' : 'L17', observer, node, what)
  }

  private checkFailover({ kind, node, atMs }: PendingDeath, heir: number, slot: number): void {
    const ring = this.plan.ring as RingPlan
    const ms = this.world.now - atMs
    const limitMs = Math.ceil(bounds.failoverMs(kind, this.conditions, ring))
    const hasQuorum = this.ring?.all().some((member) => this.reachesQuorum(member, false))
    if (ms <= limitMs || !this.keepsSlots || !hasQuorum) return
    this.report(
      'L18',
      heir,
      node,
      `slot ${slot} had no owner for ${ms} ms; the limit is ${limitMs} ms`,
    )
  }

  /** Returns true if most voters are running and, if `needsLinks` is true, linked to the member. */
  private reachesQuorum({ index, ownership }: SimulatedRingMember, needsLinks = true): boolean {
    const { world } = this
    const voters = ownership.voterConfig?.voters.ids
    if (voters === undefined) return true
    const reached = world.running().filter((other) => {
      const isCut = world.network.parts(index, other) || world.network.parts(other, index)
      return voters.includes(world.id(other)) && !(needsLinks && isCut)
    })
    return 2 * reached.length > voters.length
  }
}
