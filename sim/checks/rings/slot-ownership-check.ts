import {
  NO_TERM,
  type HeldSlot,
  type OwnershipProtocol,
  type Reason,
  type RingMembers,
  type Term,
} from '../../../lib/rings/ownership/index.js'
import type { Ring } from '../../../lib/rings/placement/index.js'
import type { CheckedWorld } from '../check.js'
import { ConnectivityTracker } from '../connectivity-tracker.js'
import type { LimitTimer } from '../limit-timer.js'
import { AFTERMATH_MS, NodePairHealthTracker } from '../node-pair-health-tracker.js'
import { canOwn } from './can-own.js'
import type { OwnershipHistory } from './ownership-history.js'

/**
 * Reports a violation with the name of the check, the observing node, the member concerned (or -1),
 * and a description.
 */
export type Report = (check: string, observer: number, subject: number, what: string) => void

/** The parts of a ring member that the ownership checks inspect. */
export interface CheckedMember {
  readonly index: number
  readonly id: string
  readonly ownership: OwnershipProtocol
  /** The slot placement that this member has computed. */
  readonly ring: Pick<Ring, 'ownerOfSlot' | 'loads'>
  readonly ringMembers: Pick<RingMembers, 'isUnannounced'>
  /** The time since the member last founded no ring because it waited for a seed, or for its listing. */
  readonly sinceSeedWaitMs?: number
  /** Returns true if the member believes that it may act as the owner of the slot right now. */
  acts(slot: number): boolean
}

/** The recorders to which the ownership check passes its measurements. */
export interface OwnershipRecorders {
  readonly limits?: LimitTimer
  /** Only a run with a summary or a report has a history. */
  readonly history?: OwnershipHistory | undefined
}

/** Describes the ring whose slot ownership is checked. */
export interface CheckedRing extends OwnershipRecorders {
  readonly world: CheckedWorld
  readonly slots: number
  /**
   * True if the ring's mode guarantees at most one active owner per slot, as `majority` and `lease`
   * do.
   */
  readonly isExclusive: boolean
  /**
   * True if the run contains only planned joins and leaves. In such a run, a slot must never be
   * unowned or have two owners.
   */
  readonly isFaultFree: boolean
  /**
   * True if the run begins with a prelude, which is a warm-up phase of restarts and replacements.
   * See `endPrelude`.
   */
  readonly isInPrelude?: boolean
  /**
   * The time in milliseconds within which every slot must have exactly one owner after a change.
   */
  readonly ownedMs: number
  /** Returns the running members of the ring. */
  members(): Iterable<CheckedMember>
  /** Returns true if a node has the ring open in any generation. By default, every node has. */
  readonly hasRing?: (index: number) => boolean
}

/**
 * Maximum time until every slot has exactly one owner again after a failure, assuming a lease
 * duration of `DEFAULT_LEASE_MS`.
 */
const MAX_RECOVERY_MS = 10_000
const DEFAULT_LEASE_MS = 3_000

/**
 * Returns the time within which every slot must have exactly one owner, given the ring's
 * `takeAfterMs`. Two leases may have to expire in a row, first the owner's and then its
 * successor's.
 */
export function ownedMs(takeAfterMs: number): number {
  return MAX_RECOVERY_MS + 2 * Math.max(0, takeAfterMs - DEFAULT_LEASE_MS)
}

/** Connectivity between pairs of nodes is not tracked in simulations with more nodes than this. */
const MAX_TRACKED_NODES = 64
/** Maximum time between a slot's release in a handoff and its acquisition by the next owner. */
const MAX_IN_FLIGHT_MS = 1_000
/**
 * Time allowed for the first assignment of slots after the ring is opened. If a slot takes longer,
 * the whole wait is recorded as time without an owner.
 */
const OPENING_MS = 10_000
/**
 * Minimum waiting time for a failed request to count as a violation. A request that gives up sooner
 * may simply have coincided with a handoff.
 */
const MIN_LOOKUP_MS = 1_000
/** Maximum time for which a slot may have two owners if no partition has ever separated them. */
const MAX_OVERLAP_MS = 3_000
/**
 * The same limit, in gossip intervals, if the former owner has withdrawn. Such a member receives no
 * gossip about claims, so the limit is the longest time between two of its periodic exchanges,
 * which lib/rings/ownership/claims/claim-sync.ts determines.
 */
const MAX_WITHDRAWN_OVERLAP_INTERVALS = 300

/**
 * The total and the longest time, in milliseconds, for which slots had no owner or two owners. Time
 * spent in a handoff is recorded as `inFlight` instead of `unowned`.
 */
interface OwnershipGaps {
  unownedMs: number
  unownedMaxMs: number
  dualMs: number
  dualMaxMs: number
  inFlightMaxMs: number
}

/** A withdrawn member has the ring open, but no longer announces that it takes part. */
function ownsWhileWithdrawn({ id, ownership, ringMembers }: CheckedMember): boolean {
  return ownership.heldSlots.size > 0 && ringMembers.isUnannounced(id)
}

/**
 * Verifies which members act as the owners of a ring's slots (checks R7, R8, R12 to R16, R18 and
 * R19), and measures gaps and overlaps in ownership.
 */
export class SlotOwnershipCheck {
  readonly spans: OwnershipGaps = {
    unownedMs: 0,
    unownedMaxMs: 0,
    dualMs: 0,
    dualMaxMs: 0,
    inFlightMaxMs: 0,
  }
  /** The number of times that a member detected a competing claim on one of its slots. */
  conflicts = 0
  /**
   * The number of times that a slot was acquired, not counting the first acquisition of each slot.
   */
  private moves = 0
  private hasSeenHandoff = false
  private checkedRing: CheckedRing
  private readonly report: Report
  /**
   * For each slot, `holders` maps each owner to the time at which it acquired the slot.
   * `unownedSince` records when the slot lost its last owner, and `dualSince` records when it
   * gained a second one. `inFlight` indicates whether a handoff is in progress.
   */
  private readonly holders: Map<number, number>[]
  private readonly unownedSince: Float64Array
  private readonly dualSince: Float64Array
  private readonly inFlight: Uint8Array
  /** The times until which withdrawn members may remain second owners, keyed by `holdingKey`. */
  private readonly overlapAllowedUntil = new Map<number, number>()
  /** For each member's id, the last time at which the member owned slots while it was withdrawn. */
  private readonly withdrawnAt = new Map<string, number>()
  /**
   * The epoch of the current set of voters (0 if the ring has no voters), and the time at which
   * that epoch began.
   */
  private epoch = 0
  private votersMs = 0
  /** The number of running nodes that had the ring open at the previous check. */
  private openerCount = 0
  /** True once any member has opened the ring. */
  private isOpen = false
  /** Holds 1 for each slot that has not had an owner since the ring was opened. */
  private readonly neverOwned: Uint8Array
  private readonly lastTerm: Term[]
  /**
   * For each slot, the last time at which a conflict was reported, and the last time at which an
   * owner yielded to a claim with a higher term.
   */
  private readonly conflictReportedAt: Float64Array
  private readonly supersededAt: Float64Array
  /**
   * Tracks which pairs of nodes have been affected by faults. Large simulations skip this tracking,
   * so the field is undefined there.
   */
  private disturbances: NodePairHealthTracker | undefined
  /**
   * Tracks how long the cluster has been fully connected. Large simulations skip this tracking, so
   * the field is undefined there.
   */
  private connectivity: ConnectivityTracker | undefined

  constructor(checkedRing: CheckedRing, report: Report) {
    const { slots } = checkedRing
    this.checkedRing = checkedRing
    this.report = report
    this.holders = Array.from({ length: slots }, () => new Map<number, number>())
    this.unownedSince = new Float64Array(slots).fill(NaN)
    this.dualSince = new Float64Array(slots).fill(NaN)
    this.inFlight = new Uint8Array(slots)
    this.neverOwned = new Uint8Array(slots)
    this.lastTerm = Array<Term>(slots).fill(NO_TERM)
    this.conflictReportedAt = new Float64Array(slots).fill(-Infinity)
    this.supersededAt = new Float64Array(slots).fill(Infinity)
    if (!checkedRing.isInPrelude) this.trackPairs()
  }

  /** The number of slots that have two owners now. In the exclusive modes, check R8 reports them. */
  get dualSlots(): number {
    return this.checkedRing.isExclusive ? 0 : this.holders.filter(({ size }) => size > 1).length
  }

  /**
   * Resets the measurements at the end of the warm-up phase (the prelude), and starts the checks
   * that depend on connectivity.
   */
  endPrelude(isFaultFree: boolean): void {
    this.checkedRing = { ...this.checkedRing, isFaultFree }
    for (const name of Object.keys(this.spans) as (keyof OwnershipGaps)[]) this.spans[name] = 0
    this.conflicts = this.moves = 0
    this.hasSeenHandoff = false
    this.trackPairs()
  }

  private trackPairs(): void {
    const { world } = this.checkedRing
    if (world.nodes > MAX_TRACKED_NODES) return
    this.disturbances = new NodePairHealthTracker(world)
    this.connectivity = new ConnectivityTracker(world)
    world.observe(this.disturbances)
    world.observe(this.connectivity)
  }

  acquired(
    member: CheckedMember,
    slots: readonly number[],
    term: Term,
    from: string | undefined,
    reason: Reason,
  ): void {
    // The reason `kept` means that a handoff was cancelled. The member never stopped being the
    // owner, so there is nothing to record.
    if (reason === 'kept' && this.holders[slots[0]].has(member.index)) return
    if (reason === 'failure') this.checkTakeover(member, slots, from as string)
    const { history, limits } = this.checkedRing
    for (const slot of slots) {
      if (this.lastTerm[slot] !== NO_TERM) this.moves++
      this.checkTermIncreases(member, slot, term, reason === 'kept')
      this.endUnownedPeriod(slot)
      this.holders[slot].set(member.index, this.now)
      history?.add(this.now, member.index, slot)
      for (const other of this.holders[slot].keys()) {
        if (other !== member.index) this.checkOverlap(member, other, slot)
      }
    }
    limits?.count('moves', this.moves, this.now)
  }

  released(
    member: CheckedMember,
    slots: readonly HeldSlot[],
    reason: Reason,
    to: string | undefined,
  ): void {
    if (reason === 'superseded') for (const { slot } of slots) this.supersededAt[slot] = this.now
    for (const { slot } of slots) this.removeOwner(member.index, slot, reason === 'moved' && !!to)
  }

  /** Records that a member was notified of a competing claim on one of its slots. */
  contested(slot: number): void {
    this.conflicts++
    this.checkedRing.limits?.count('conflicts', this.conflicts, this.now)
    this.conflictReportedAt[slot] = this.now
  }

  /**
   * Called when a request has not found the slot's owner within `waitedMs`. Reports R19 if the
   * owner should have been reachable.
   */
  ownerNotFound(index: number, slot: number, waitedMs: number): void {
    const { checkedRing, connectivity } = this
    const [owner, another] = this.holders[slot].keys()
    // A slot with no owner or with two owners is reported by check R18 instead.
    if (connectivity === undefined || owner === undefined || another !== undefined) return
    if (waitedMs < MIN_LOOKUP_MS || connectivity.stableMs < checkedRing.ownedMs + waitedMs) return
    const what = `a request did not find the owner of slot ${slot} within ${Math.round(waitedMs)} ms`
    this.report('R19', index, owner, `${what}, although all members can reach each other`)
  }

  /** Records that a member's process has exited, so that it no longer owns any slot. */
  gone(member: CheckedMember): void {
    this.withdrawnAt.delete(member.id)
    for (let slot = 0; slot < this.checkedRing.slots; slot++)
      this.removeOwner(member.index, slot, false)
  }

  /**
   * Checks for violations that can occur without a change of owner, for example when a lease is
   * renewed or expires. This method is called several times per second.
   */
  sample(): void {
    const { checkedRing, disturbances } = this
    if (!this.isOpen) this.open()
    checkedRing.history?.expireTransits(this.now - OPENING_MS)
    for (const member of checkedRing.members()) {
      if (ownsWhileWithdrawn(member)) this.withdrawnAt.set(member.id, this.now)
    }
    if (checkedRing.isExclusive) return this.checkSingleOwner()
    if (disturbances === undefined) return
    for (let slot = 0; slot < checkedRing.slots; slot++) {
      // `dualSince` is NaN unless the slot has two owners, so this comparison skips all other
      // slots.
      if (!(this.now - this.dualSince[slot] > MAX_OVERLAP_MS)) continue
      const owners = this.lastingOwners(slot)
      for (const one of owners) {
        const other = owners.find(
          (index) => index > one && disturbances.wasNeverDisturbed(one, index),
        )
        if (other === undefined) continue
        this.report(
          'R15',
          one,
          other,
          `both members have owned slot ${slot} for more than ${MAX_OVERLAP_MS} ms`,
        )
      }
    }
  }

  second(): void {
    this.disturbances?.second()
    this.connectivity?.second()
    this.checkAllSlotsOwned()
    if (!this.checkedRing.isExclusive) this.checkConflictsReported()
    for (const member of this.checkedRing.members()) this.checkHigherClaimsRespected(member)
    if (this.checkedRing.isFaultFree) this.checkHandoffsArrive()
  }

  /** The ownership measurements that are included in the outcome of the run. */
  get figures(): Record<string, number> {
    const spans = Object.entries(this.spans)
      .filter(([name]) => name !== 'inFlightMaxMs' || this.hasSeenHandoff)
      .map(([name, ms]) => [name, Math.round(ms)])
    return { ...Object.fromEntries(spans), conflicts: this.conflicts, moves: this.moves }
  }

  /** Adds the gaps and overlaps that are still in progress to the measurements. */
  end(): void {
    for (let slot = 0; slot < this.holders.length; slot++) {
      this.endUnownedPeriod(slot)
      this.endDualPeriod(slot)
    }
  }

  private get now(): number {
    return this.checkedRing.world.time / 1_000
  }

  /**
   * Starts measuring how long slots are unowned, as soon as the first member has opened the ring.
   */
  private open(): void {
    const [first] = this.checkedRing.members()
    if (first === undefined) return
    this.isOpen = true
    for (let slot = 0; slot < this.checkedRing.slots; slot++) {
      if (this.lastTerm[slot] !== NO_TERM) continue
      this.neverOwned[slot] = 1
      this.unownedSince[slot] = this.now
    }
  }

  /**
   * Verifies that at most one member may currently act as the owner of each slot (R8), and that the
   * slot's ownership term never decreases (R7).
   */
  private checkSingleOwner(): void {
    const acting = new Map<number, CheckedMember>()
    for (const member of this.checkedRing.members()) {
      for (const [slot, { term }] of member.ownership.heldSlots) {
        if (!this.mayAct(member, slot)) continue
        const other = acting.get(slot)
        acting.set(slot, member)
        if (other !== undefined) {
          this.report(
            'R8',
            member.index,
            other.index,
            `both members are allowed to act as the owner of slot ${slot} at the same time`,
          )
        }
        if (term < this.lastTerm[slot]) {
          const what = `the member owns slot ${slot} with ownership term ${term}, which is lower than the earlier term ${this.lastTerm[slot]}`
          this.report('R7', member.index, -1, what)
        }
      }
    }
  }

  /**
   * Returns true if the member acts as the slot's owner. A member whose clocks were recently frozen
   * is exempt, because it cannot know that its lease has expired.
   */
  private mayAct(member: CheckedMember, slot: number): boolean {
    return !this.wasRecentlyFrozen(member) && member.acts(slot)
  }

  /**
   * Verifies that slots are never taken over from a running member that has always been reachable
   * (R14).
   */
  private checkTakeover(member: CheckedMember, slots: readonly number[], from: string): void {
    // A node that has restarted under another id has no engine that the checks could inspect.
    if (!this.checkedRing.world.up(member.index)) return
    const subject = this.checkedRing.world.engine(member.index).table.findId(from)
    if (subject < 0 || this.disturbances?.wasNeverDisturbed(member.index, subject) !== true) return
    // A member that has closed the ring, or is leaving it, is not an owner.
    const former = [...this.checkedRing.members()].find(({ id }) => id === from)
    if (former?.ring.loads().has(from) !== true || this.mayAppearWithdrawn(former)) return
    const what = `the node took over ${slots.length} slots from "${from}", although that member was healthy and reachable`
    this.report('R14', member.index, subject, what)
  }

  /** Returns the owners of a slot that have had time to learn of a competing claim. */
  private lastingOwners(slot: number): number[] {
    const holders = [...this.holders[slot]].filter(([index, since]) => {
      const allowedUntil = this.overlapAllowedUntil.get(this.holdingKey(index, slot)) ?? 0
      return this.now - since > MAX_OVERLAP_MS && this.now >= allowedUntil
    })
    return holders.map(([index]) => index)
  }

  private holdingKey(index: number, slot: number): number {
    return index * this.checkedRing.slots + slot
  }

  /** Returns true if a member is withdrawn, or has returned so recently that a peer may not know it. */
  private mayAppearWithdrawn(member: CheckedMember): boolean {
    const withdrawnMs = this.withdrawnAt.get(member.id) ?? -Infinity
    return ownsWhileWithdrawn(member) || this.now - withdrawnMs < AFTERMATH_MS
  }

  /**
   * Returns true if all of the member's clocks were recently frozen, so that expired leases still
   * look valid to it.
   */
  private wasRecentlyFrozen({ index }: CheckedMember): boolean {
    const { time, truth } = this.checkedRing.world
    return truth.blindUntil[index] > time
  }

  /**
   * Verifies that when a member acquires a slot, no other node can still act as the owner of that
   * slot (R8 and R12).
   */
  private checkOverlap(member: CheckedMember, other: number, slot: number): void {
    const { isExclusive, isFaultFree, world, history } = this.checkedRing
    const before = [...this.checkedRing.members()].find(({ index }) => index === other)
    if (Number.isNaN(this.dualSince[slot])) this.dualSince[slot] = this.now
    if (!isExclusive && before !== undefined && this.mayAppearWithdrawn(before)) {
      const { gossipIntervalMs } = world.protocolOf(other)
      const untilMs = this.now + MAX_WITHDRAWN_OVERLAP_INTERVALS * gossipIntervalMs
      this.overlapAllowedUntil.set(this.holdingKey(other, slot), untilMs)
    }
    // A paused owner cannot release its slots, but it has stopped being an owner with its lease.
    if (history && isExclusive && !before?.acts(slot)) history.remove(this.now, other, slot, false)
    if (before === undefined || this.wasRecentlyFrozen(member) || !this.mayAct(before, slot)) return
    const what = `"${member.id}" acquired slot ${slot} while "${world.id(other)}" could still act as its owner`
    if (isExclusive) this.report('R8', member.index, other, what)
    else if (isFaultFree) this.report('R12', member.index, other, what)
  }

  /**
   * Verifies that every slot has exactly one owner once the cluster has been fully connected for
   * long enough (R18).
   */
  private checkAllSlotsOwned(): void {
    const { checkedRing, connectivity } = this
    const members = [...checkedRing.members()]
    const epoch = Math.max(
      0,
      ...members.map(({ ownership }) => ownership.voterConfig?.voters.epoch ?? 0),
    )
    // A voter that has closed the ring grants no leases. One that is merely using another generation
    // still counts, because a change of generation must not stall.
    const { world, hasRing } = checkedRing
    const openers = hasRing ? world.running().filter(hasRing) : world.running()
    // A voter that opens the ring late may complete the quorum, and the election starts only then.
    const hasVoters = members.some(({ ownership }) => ownership.voterConfig !== undefined)
    const hasNewOpener = hasRing && hasVoters && openers.length > this.openerCount
    if (epoch !== this.epoch || hasNewOpener) this.votersMs = this.now
    this.openerCount = openers.length
    this.epoch = epoch
    // A voter change requested during a fault may not complete until after the fault has ended.
    // Each voter change therefore restarts the recovery timer.
    const votersMs = this.now - this.votersMs
    if (
      connectivity === undefined ||
      !(Math.min(connectivity.stableMs, votersMs) > checkedRing.ownedMs)
    )
      return
    const inRing = { id: (index: number) => world.id(index), running: () => openers }
    for (let slot = 0; slot < checkedRing.slots; slot++) {
      const owners = [...this.holders[slot].keys()]
      const since = owners.length === 0 ? this.unownedSince[slot] : this.dualSince[slot]
      // Tolerate a short gap or overlap, because the slot may be in the middle of a handoff.
      if (owners.length === 1 || !(this.now - since > MAX_OVERLAP_MS)) continue
      if (owners.length > 1 && this.lastingOwners(slot).length < 2) continue
      const isWanted = members.some(({ ring, ownership, sinceSeedWaitMs = Infinity }) => {
        const mayOwn = ownership.hasSyncedClaims || sinceSeedWaitMs > checkedRing.ownedMs
        return mayOwn && ring.ownerOfSlot(slot) !== undefined
      })
      if (!isWanted || !canOwn(inRing, members, slot)) continue
      const [one = -1, other = -1] = owners
      const what = `slot ${slot} has ${owners.length} owners, although all members can reach each other`
      this.report('R18', one, other, `${what} and have been stable for ${connectivity.stableMs} ms`)
    }
  }

  /**
   * Verifies that gyre reports a conflict whenever a slot has two owners (R16). The `available`
   * mode allows two owners after a partition, but the application must be notified.
   */
  private checkConflictsReported(): void {
    for (let slot = 0; slot < this.checkedRing.slots; slot++) {
      const at = this.supersededAt[slot]
      if (at === Infinity) continue
      this.supersededAt[slot] = Infinity
      if (this.conflictReportedAt[slot] >= at) continue
      this.report(
        'R16',
        -1,
        -1,
        `the owner lost slot ${slot} to a higher-priority claim, but no conflict was reported`,
      )
    }
  }

  /**
   * Verifies that a member releases a slot as soon as it knows of a claim with a higher term (R13).
   */
  private checkHigherClaimsRespected({ ownership, id, index }: CheckedMember): void {
    const { heldSlots, claims } = ownership
    for (const slot of heldSlots.keys()) {
      const holder = claims.holder(slot)
      if (holder === id) continue
      this.report(
        'R13',
        index,
        -1,
        `the member still owns slot ${slot} although it knows that "${holder}" has a higher-priority claim`,
      )
    }
  }

  /**
   * Verifies that each new owner of a slot has a higher term (R7). In mode `available`, this is
   * only guaranteed in runs without failures. If `isSame` is true, the previous owner has renewed
   * its lease and no other member has owned the slot in between, so the term may stay the same.
   */
  private checkTermIncreases(
    member: CheckedMember,
    slot: number,
    term: Term,
    isSame: boolean,
  ): void {
    const { isExclusive, isFaultFree } = this.checkedRing
    const isHigh = term > this.lastTerm[slot] || (isSame && term === this.lastTerm[slot])
    if ((isExclusive || isFaultFree) && !isHigh && !this.wasRecentlyFrozen(member)) {
      this.report(
        'R7',
        member.index,
        -1,
        `slot ${slot} was acquired with ownership term ${term}, which is not higher than the earlier term ${this.lastTerm[slot]}`,
      )
    }
    if (term > this.lastTerm[slot]) this.lastTerm[slot] = term
  }

  private removeOwner(index: number, slot: number, isHandoff: boolean): void {
    const holders = this.holders[slot]
    if (!holders.delete(index)) return
    this.overlapAllowedUntil.delete(this.holdingKey(index, slot))
    this.checkedRing.history?.remove(this.now, index, slot, isHandoff)
    this.hasSeenHandoff ||= isHandoff
    if (holders.size === 1) this.endDualPeriod(slot)
    if (holders.size > 0) return
    this.unownedSince[slot] = this.now
    this.inFlight[slot] = isHandoff ? 1 : 0
    if (this.checkedRing.isFaultFree && !isHandoff) {
      this.report(
        'R12',
        index,
        -1,
        `slot ${slot} was released without a handoff, so it has no owner`,
      )
    }
  }

  private endUnownedPeriod(slot: number): void {
    const ms = this.now - this.unownedSince[slot]
    if (Number.isNaN(ms)) return
    const opens = this.neverOwned[slot] === 1 && ms <= OPENING_MS
    this.neverOwned[slot] = 0
    if (opens) this.unownedSince[slot] = NaN
    else if (this.inFlight[slot] === 1) this.measure(ms, 'inFlightMaxMs')
    else this.measure(ms, 'unownedMaxMs', 'unownedMs')
    this.unownedSince[slot] = NaN
    this.inFlight[slot] = 0
  }

  private endDualPeriod(slot: number): void {
    const ms = this.now - this.dualSince[slot]
    this.dualSince[slot] = NaN
    if (!Number.isNaN(ms)) this.measure(ms, 'dualMaxMs', 'dualMs')
  }

  /** Adds a period that ends now to the figures. */
  private measure(ms: number, longest: keyof OwnershipGaps, total?: keyof OwnershipGaps): void {
    const { limits } = this.checkedRing
    this.spans[longest] = Math.max(this.spans[longest], ms)
    limits?.period(longest, this.now - ms, ms)
    if (total === undefined) return
    this.spans[total] += ms
    limits?.period(total, this.now - ms, ms)
  }

  /**
   * Verifies that a slot that was handed off reaches its next owner within `MAX_IN_FLIGHT_MS`
   * (R12).
   */
  private checkHandoffsArrive(): void {
    for (let slot = 0; slot < this.holders.length; slot++) {
      if (this.inFlight[slot] === 1 && this.now - this.unownedSince[slot] > MAX_IN_FLIGHT_MS) {
        this.report(
          'R12',
          -1,
          -1,
          `slot ${slot} was handed off, but its next owner did not acquire it within ${MAX_IN_FLIGHT_MS} ms`,
        )
      }
    }
  }
}
