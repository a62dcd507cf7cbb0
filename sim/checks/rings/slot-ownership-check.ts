import {
  NO_TERM,
  type HeldSlot,
  type Ownership,
  type Reason,
  type Term,
} from '../../../lib/ownership/index.js'
import type { Ring } from '../../../lib/ring/index.js'
import type { CheckedWorld } from '../check.js'
import { ConnectivityTracker } from '../connectivity-tracker.js'
import { DisturbanceTracker } from '../disturbance-tracker.js'
import { canOwn } from './can-own.js'

/** Reports a violation: the check's name, the observer, the subject (−1: none), and a description. */
export type Report = (check: string, observer: number, subject: number, what: string) => void

/** A member of a ring, as the checks see it. */
export interface CheckedMember {
  readonly index: number
  readonly id: string
  readonly ownership: Ownership
  /** The placement of its ring. */
  readonly ring: Pick<Ring, 'ownerOfSlot'>
  /** Whether it believes that it may act for a slot now. */
  acts(slot: number): boolean
}

/** The ring that is checked. */
export interface CheckedRing {
  readonly world: CheckedWorld
  readonly slots: number
  /** Whether the mode guarantees at most one owner that may act: `majority` and `lease` do. */
  readonly sure: boolean
  /** Whether there are only planned changes: then there must be no gap and no overlap. */
  readonly calm: boolean
  /** Whether a prelude runs first; see `endPrelude`. */
  readonly isAgeing?: boolean
  /** How long after a change each slot may take to have one owner, in ms. */
  readonly ownedMs: number
  /** Its members that run. */
  actors(): Iterable<CheckedMember>
}

/** The longest that slots may take to have one owner again, in ms, while rights last for `RIGHT_MS`. */
const MAX_RECOVERY_MS = 10_000
const DEFAULT_LEASE_MS = 3_000

/** `takeAfterMs`: that of the ring. A right may have to end twice: that of an owner, and that of its heir. */
export function ownedMs(takeAfterMs: number): number {
  return MAX_RECOVERY_MS + 2 * Math.max(0, takeAfterMs - DEFAULT_LEASE_MS)
}

/** Above this number of nodes it is not followed who is in touch with whom. */
const MAX_TRACKED_NODES = 64
/** The longest that a slot may be on its way to its next owner, in ms. */
const MAX_IN_FLIGHT_MS = 1_000
/** The time in which a ring opens: slots that have no owner after it have missed one since the opening. */
const OPENING_MS = 10_000
/** A request that is given up sooner may just have met a move. */
const MIN_LOOKUP_MS = 1_000
/** The longest that two members may both own a slot that nothing has ever parted, in ms. */
const MAX_OVERLAP_MS = 3_000

/**
 * How long slots had no owner, or two: the sum over all slots, and the longest time, in ms. A slot on
 * its way to its next owner is not `unowned` but `inFlight`.
 */
interface OwnershipGaps {
  unownedMs: number
  unownedMaxMs: number
  dualMs: number
  dualMaxMs: number
  inFlightMaxMs: number
}

/** Checks who acts for the slots of a ring: R7, R8 and R12 to R16. */
export class SlotOwnershipCheck {
  readonly spans: OwnershipGaps = {
    unownedMs: 0,
    unownedMaxMs: 0,
    dualMs: 0,
    dualMaxMs: 0,
    inFlightMaxMs: 0,
  }
  /** How often two claims on one slot have met. */
  conflicts = 0
  /** How often a member became the owner of a slot that another one had had. */
  private moves = 0
  private scene: CheckedRing
  private readonly report: Report
  /**
   * For each slot: the nodes that own it, each with since when; since when it has no owner, or two;
   * whether it is on its way to its next owner.
   */
  private readonly holders: Map<number, number>[]
  private readonly unownedSince: Float64Array
  private readonly dualSince: Float64Array
  private readonly inFlight: Uint8Array
  /** Whether a member has opened the ring, and which slots have not had an owner since. */
  /** The present voters, and when they became that; 0: the ring has none. */
  private epoch = 0
  private votersMs = 0
  private isOpen = false
  private readonly neverOwned: Uint8Array
  private readonly lastTerm: Term[]
  /** Of each slot: when a conflict over it was told last, and when a member last gave way without. */
  private readonly conflictReportedAt: Float64Array
  private readonly supersededAt: Float64Array
  /** In small worlds: who has been in touch with whom. */
  private disturbances: DisturbanceTracker | undefined
  /** Likewise: since when all reach each other. */
  private connectivity: ConnectivityTracker | undefined

  constructor(scene: CheckedRing, report: Report) {
    const { slots } = scene
    this.scene = scene
    this.report = report
    this.holders = Array.from({ length: slots }, () => new Map<number, number>())
    this.unownedSince = new Float64Array(slots).fill(NaN)
    this.dualSince = new Float64Array(slots).fill(NaN)
    this.inFlight = new Uint8Array(slots)
    this.neverOwned = new Uint8Array(slots)
    this.lastTerm = Array<Term>(slots).fill(NO_TERM)
    this.conflictReportedAt = new Float64Array(slots).fill(-Infinity)
    this.supersededAt = new Float64Array(slots).fill(Infinity)
    if (!scene.isAgeing) this.trackPairs()
  }

  /** Ends a prelude: resets the figures, and starts the checks that need to know who reaches whom. */
  endPrelude(calm: boolean): void {
    this.scene = { ...this.scene, calm }
    for (const name of Object.keys(this.spans) as (keyof OwnershipGaps)[]) this.spans[name] = 0
    this.conflicts = this.moves = 0
    this.trackPairs()
  }

  private trackPairs(): void {
    const { world } = this.scene
    if (world.nodes > MAX_TRACKED_NODES) return
    this.disturbances = new DisturbanceTracker(world)
    this.connectivity = new ConnectivityTracker(world)
    world.observe(this.disturbances)
    world.observe(this.connectivity)
  }

  acquired(
    actor: CheckedMember,
    slots: readonly number[],
    term: Term,
    from: string | undefined,
    reason: Reason,
  ): void {
    // A hand-off was called off: it was the owner all the time.
    if (reason === 'kept' && this.holders[slots[0]].has(actor.index)) return
    if (reason === 'failure') this.checkTakeover(actor, slots, from as string)
    for (const slot of slots) {
      if (this.lastTerm[slot] !== NO_TERM) this.moves++
      this.checkTermIncreases(actor, slot, term, reason === 'kept')
      this.endUnownedPeriod(slot)
      this.holders[slot].set(actor.index, this.now)
      for (const other of this.holders[slot].keys()) {
        if (other !== actor.index) this.checkOverlap(actor, other, slot)
      }
    }
  }

  released(
    actor: CheckedMember,
    slots: readonly HeldSlot[],
    reason: Reason,
    to: string | undefined,
  ): void {
    if (reason === 'superseded') for (const { slot } of slots) this.supersededAt[slot] = this.now
    for (const { slot } of slots) this.removeOwner(actor.index, slot, reason === 'moved' && !!to)
  }

  /** A member has been told that another one claims a slot of its own. */
  contested(slot: number): void {
    this.conflicts++
    this.conflictReportedAt[slot] = this.now
  }

  /** R19: a request for a slot has found no owner, after `waitedMs`. */
  ownerNotFound(index: number, slot: number, waitedMs: number): void {
    const { scene, connectivity: reach } = this
    const [owner, another] = this.holders[slot].keys()
    // Where there is no owner, or two, R18 tells of it.
    if (reach === undefined || owner === undefined || another !== undefined) return
    if (waitedMs < MIN_LOOKUP_MS || reach.stableMs < scene.ownedMs + waitedMs) return
    const what = `a request has not found the owner of slot ${slot} in ${Math.round(waitedMs)} ms`
    this.report('R19', index, owner, `${what}, though all members reach each other`)
  }

  /** The process of a member has ended. */
  gone(actor: CheckedMember): void {
    for (let slot = 0; slot < this.scene.slots; slot++) this.removeOwner(actor.index, slot, false)
  }

  /**
   * What can go wrong while time passes, without any change of owners: rights are renewed, and end.
   * Called several times a second.
   */
  sample(): void {
    const { scene, disturbances: touch } = this
    if (!this.isOpen) this.open()
    if (scene.sure) return this.checkSingleOwner()
    if (touch === undefined) return
    for (let slot = 0; slot < scene.slots; slot++) {
      // `dualSince` is NaN where there is one owner.
      if (!(this.now - this.dualSince[slot] > MAX_OVERLAP_MS)) continue
      const holders = [...this.holders[slot]].filter(
        ([, since]) => this.now - since > MAX_OVERLAP_MS,
      )
      const owners = holders.map(([index]) => index)
      for (const one of owners) {
        const other = owners.find((index) => index > one && touch.wasNeverDisturbed(one, index))
        if (other === undefined) continue
        this.report('R15', one, other, `both have owned slot ${slot} for ${MAX_OVERLAP_MS} ms`)
      }
    }
  }

  second(): void {
    this.disturbances?.second()
    this.connectivity?.second()
    this.checkAllSlotsOwned()
    if (!this.scene.sure) this.checkConflictsReported()
    for (const actor of this.scene.actors()) this.checkHigherClaimsRespected(actor)
    if (this.scene.calm) this.checkHandoffsArrive()
  }

  /** The figures of the ring, for the outcome of the run. */
  get figures(): Record<string, number> {
    const spans = Object.entries(this.spans).map(([name, ms]) => [name, Math.round(ms)])
    return { ...Object.fromEntries(spans), conflicts: this.conflicts, moves: this.moves }
  }

  /** Closes the open spans. */
  end(): void {
    for (let slot = 0; slot < this.holders.length; slot++) {
      this.endUnownedPeriod(slot)
      this.endDualPeriod(slot)
    }
  }

  private get now(): number {
    return this.scene.world.time / 1_000
  }

  /** The time of slots without an owner begins with the first member of the ring. */
  private open(): void {
    const [first] = this.scene.actors()
    if (first === undefined) return
    this.isOpen = true
    for (let slot = 0; slot < this.scene.slots; slot++) {
      if (this.lastTerm[slot] !== NO_TERM) continue
      this.neverOwned[slot] = 1
      this.unownedSince[slot] = this.now
    }
  }

  /** R7 and R8 at this moment. */
  private checkSingleOwner(): void {
    const acting = new Map<number, CheckedMember>()
    for (const actor of this.scene.actors()) {
      for (const { slot, term } of actor.ownership.heldSlots.values()) {
        if (!this.mayAct(actor, slot)) continue
        const other = acting.get(slot)
        acting.set(slot, actor)
        if (other !== undefined) {
          this.report('R8', actor.index, other.index, `both may act for slot ${slot}`)
        }
        if (term < this.lastTerm[slot]) {
          const what = `acts for slot ${slot} under ${term} after ${this.lastTerm[slot]}`
          this.report('R7', actor.index, -1, what)
        }
      }
    }
  }

  /** Whether a member acts for a slot, though it could know whether it may. */
  private mayAct(actor: CheckedMember, slot: number): boolean {
    return !this.wasRecentlyFrozen(actor) && actor.acts(slot)
  }

  /** R14: nothing is taken from a member that runs, and that nothing has ever parted from the taker. */
  private checkTakeover(actor: CheckedMember, slots: readonly number[], from: string): void {
    const subject = this.scene.world.engine(actor.index).table.findId(from)
    if (subject < 0 || this.disturbances?.wasNeverDisturbed(actor.index, subject) !== true) return
    const what = `took ${slots.length} slots from ${from}, though nothing was ever between them`
    this.report('R14', actor.index, subject, what)
  }

  /** Whether all clocks of a member have stood still, so that rights seem to last which have ended. */
  private wasRecentlyFrozen({ index }: CheckedMember): boolean {
    const { time, truth } = this.scene.world
    return truth.blindUntil[index] > time
  }

  /** R8 and R12: no other node may still act for a slot that has just been acquired. */
  private checkOverlap(actor: CheckedMember, other: number, slot: number): void {
    const { sure, calm, world } = this.scene
    const before = [...this.scene.actors()].find(({ index }) => index === other)
    if (Number.isNaN(this.dualSince[slot])) this.dualSince[slot] = this.now
    if (before === undefined || this.wasRecentlyFrozen(actor) || !this.mayAct(before, slot)) return
    const what = `slot ${slot} is ${actor.id}'s now, and ${world.id(other)} may still act for it`
    if (sure) this.report('R8', actor.index, other, what)
    else if (calm) this.report('R12', actor.index, other, what)
  }

  /** R18: where all members reach each other, each slot has one owner. */
  private checkAllSlotsOwned(): void {
    const { scene, connectivity: reach } = this
    const actors = [...scene.actors()]
    const epoch = Math.max(
      0,
      ...actors.map(({ ownership }) => ownership.voterConfig?.voters.epoch ?? 0),
    )
    if (epoch !== this.epoch) this.votersMs = this.now
    this.epoch = epoch
    // Voters that were asked for during the faults may take over after them.
    const votersMs = this.now - this.votersMs
    if (reach === undefined || !(Math.min(reach.stableMs, votersMs) > scene.ownedMs)) return
    for (let slot = 0; slot < scene.slots; slot++) {
      const owners = [...this.holders[slot].keys()]
      const since = owners.length === 0 ? this.unownedSince[slot] : this.dualSince[slot]
      // It may be on its way to its next owner.
      if (owners.length === 1 || !(this.now - since > MAX_OVERLAP_MS)) continue
      const isWanted = actors.some(({ ring }) => ring.ownerOfSlot(slot) !== undefined)
      if (!isWanted || !canOwn(scene.world, actors, slot)) continue
      const [one = -1, other = -1] = owners
      const what = `slot ${slot} has ${owners.length} owners, though all members reach each other`
      this.report('R18', one, other, `${what} for ${reach.stableMs} ms`)
    }
  }

  /** R16: in `available` two may own a slot after a partition, but never in silence. */
  private checkConflictsReported(): void {
    for (let slot = 0; slot < this.scene.slots; slot++) {
      const at = this.supersededAt[slot]
      if (at === Infinity) continue
      this.supersededAt[slot] = Infinity
      if (this.conflictReportedAt[slot] >= at) continue
      this.report('R16', -1, -1, `the owner of slot ${slot} gave way, and no conflict was told`)
    }
  }

  /** R13: a member that knows of a higher claim on a slot has let go of it. */
  private checkHigherClaimsRespected({ ownership, id, index }: CheckedMember): void {
    const { heldSlots, claims } = ownership
    for (const slot of heldSlots.keys()) {
      const holder = claims.holder(slot)
      if (holder === id) continue
      this.report('R13', index, -1, `keeps slot ${slot}, which it knows to be ${holder}'s`)
    }
  }

  /** R7: each new owner of a slot has a higher term. In `available` this holds only without failures. */
  /** `isSame`: the lease of the last owner was renewed, so no other member has had the slot since. */
  private checkTermIncreases(
    actor: CheckedMember,
    slot: number,
    term: Term,
    isSame: boolean,
  ): void {
    const { sure, calm } = this.scene
    const isHigh = term > this.lastTerm[slot] || (isSame && term === this.lastTerm[slot])
    if ((sure || calm) && !isHigh && !this.wasRecentlyFrozen(actor)) {
      this.report('R7', actor.index, -1, `slot ${slot}: term ${term} after ${this.lastTerm[slot]}`)
    }
    if (term > this.lastTerm[slot]) this.lastTerm[slot] = term
  }

  private removeOwner(index: number, slot: number, isHandoff: boolean): void {
    const holders = this.holders[slot]
    if (!holders.delete(index)) return
    if (holders.size === 1) this.endDualPeriod(slot)
    if (holders.size > 0) return
    this.unownedSince[slot] = this.now
    this.inFlight[slot] = isHandoff ? 1 : 0
    if (this.scene.calm && !isHandoff) {
      this.report('R12', index, -1, `slot ${slot} was released, and has no owner`)
    }
  }

  private endUnownedPeriod(slot: number): void {
    const ms = this.now - this.unownedSince[slot]
    if (Number.isNaN(ms)) return
    const { spans } = this
    const opens = this.neverOwned[slot] === 1 && ms <= OPENING_MS
    this.neverOwned[slot] = 0
    if (opens) this.unownedSince[slot] = NaN
    else if (this.inFlight[slot] === 1) spans.inFlightMaxMs = Math.max(spans.inFlightMaxMs, ms)
    else {
      spans.unownedMs += ms
      spans.unownedMaxMs = Math.max(spans.unownedMaxMs, ms)
    }
    this.unownedSince[slot] = NaN
    this.inFlight[slot] = 0
  }

  private endDualPeriod(slot: number): void {
    const ms = this.now - this.dualSince[slot]
    this.dualSince[slot] = NaN
    if (Number.isNaN(ms)) return
    this.spans.dualMs += ms
    this.spans.dualMaxMs = Math.max(this.spans.dualMaxMs, ms)
  }

  /** R12: a slot that was handed over reaches its next owner within `FLIGHT_MS`. */
  private checkHandoffsArrive(): void {
    for (let slot = 0; slot < this.holders.length; slot++) {
      if (this.inFlight[slot] === 1 && this.now - this.unownedSince[slot] > MAX_IN_FLIGHT_MS) {
        this.report('R12', -1, -1, `slot ${slot} was handed over, and has not arrived`)
      }
    }
  }
}
