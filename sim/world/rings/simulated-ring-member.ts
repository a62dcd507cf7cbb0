import {
  OwnershipProtocolRunner,
  type RingSettings,
  type OwnershipDriverHost,
} from '../../../lib/cluster/index.js'
import * as core from '../../../lib/membership/core/index.js'
import type {
  Ask,
  Conflict,
  Participant,
  Grant,
  HeldSlot,
  OwnershipProtocol,
  Reason,
  RingMembers,
  SlotWork,
  Term,
  VoterMemory,
} from '../../../lib/rings/ownership/index.js'
import type { Ring } from '../../../lib/rings/placement/index.js'
import { decodeUserPacket } from '../../../lib/wire/index.js'
import type { NodeTraits } from '../../plans/node-traits.js'
import type { RingPlan } from '../../plans/ring-plan.js'
import type { SimulatedSwimProcess } from '../simulated-swim-process.js'
import { ProcessRuntime } from '../process-runtime.js'
import type { World } from '../world.js'
import { isLeaving } from '../leaving.js'
import { detour } from './fallback-path.js'
import type { FakeLeaseStore } from './fake-lease-store.js'
import type { VoterDisk } from './voter-disk.js'
import { VoterDiskWriter } from './voter-disk-writer.js'

/** The dependencies of a `SimulatedRingMember`. */
export interface RingMemberDeps {
  readonly world: World
  readonly plan: RingPlan
  readonly traits: readonly NodeTraits[]
  readonly settings: RingSettings
  readonly leases: FakeLeaseStore
  readonly disks: readonly VoterDisk[]
  readonly events: RingMemberEvents
  /** The incarnations with which each node's processes have opened the ring, oldest first. */
  readonly openings: readonly number[][]
}

/** Events that report changes in the slots that a member owns. */
export interface RingMemberEvents {
  acquired(
    node: SimulatedRingMember,
    slots: readonly number[],
    term: Term,
    from: string | undefined,
    reason: Reason,
  ): void
  released(
    node: SimulatedRingMember,
    slots: readonly HeldSlot[],
    reason: Reason,
    to: string | undefined,
  ): void
  conflict(node: SimulatedRingMember, conflict: Conflict): void
}

/** The name of the simulated ring, which is also the seed of its placement. */
export const RING_NAME = 'ring'
const STATES = ['alive', 'suspect', 'faulty', 'left'] as const

/**
 * Represents one process instance as a member of the simulated ring. This class runs the production
 * ownership code on top of the engine's membership view, and sends ring messages in the engine's
 * datagrams.
 */
export class SimulatedRingMember implements OwnershipDriverHost, SlotWork {
  readonly index: number
  readonly boot: number
  readonly incarnation: number
  readonly aloneWaitMs = 0
  readonly foundingWaitMs = 0
  readonly latestTermMs = 0
  readonly protocol: core.EngineOptions
  readonly runtime: ProcessRuntime
  private readonly ownershipDriver: OwnershipProtocolRunner
  private readonly deps: RingMemberDeps
  private readonly process: SimulatedSwimProcess
  private refreshing = false
  private readonly disk: VoterDisk
  private readonly writer: VoterDiskWriter

  constructor(deps: RingMemberDeps, index: number) {
    const { world, settings } = deps
    this.deps = deps
    this.index = index
    this.process = world.process(index)
    const { boot, running } = this.process
    this.boot = boot
    this.incarnation = core.incarnationOf(running.record.word)
    deps.openings[index].push(this.incarnation)
    this.protocol = world.protocol
    this.runtime = new ProcessRuntime(this.process, world)
    this.disk = deps.disks[index]
    this.writer = new VoterDiskWriter(this.disk, this.runtime)
    this.ownershipDriver = new OwnershipProtocolRunner(this, {
      name: RING_NAME,
      wireName: RING_NAME,
      settings,
    })
    this.refreshSoon()
  }

  get id(): string {
    return this.deps.world.id(this.index)
  }

  get work(): SlotWork {
    return this
  }

  get ownership(): OwnershipProtocol {
    return this.ownershipDriver.ownership
  }

  get ringMembers(): RingMembers {
    return this.ownershipDriver.ringMembers
  }

  get ring(): Ring {
    return this.ownershipDriver.ring
  }

  get meter(): OwnershipProtocolRunner['meter'] {
    return this.ownershipDriver.meter
  }

  get voterMemory(): VoterMemory | undefined {
    return this.disk.found
  }

  persistVoterState(memory: VoterMemory): void {
    this.writer.remember(memory)
  }

  hasPendingWrite(): boolean {
    return this.writer.isUnwritten
  }

  whenPersisted(then: (isPersisted: boolean) => void): void {
    this.writer.whenPersisted(then)
  }

  changeVoters(ids: readonly string[]): void {
    this.ownershipDriver.changeVoters(ids)
  }

  /** Returns true if this member believes that it may act as the owner of the slot right now. */
  acts(slot: number): boolean {
    const { ownership, runtime } = this
    const held = ownership.heldSlots.get(slot)
    return held !== undefined && ownership.check(runtime.now(), slot, held.term)
  }

  /** True if this member is leaving the ring and has handed off all its slots. */
  get isDone(): boolean {
    const { table, self } = this.process.running
    const { heldSlots, hasOutgoingHandoffs } = this.ownership
    return isLeaving(table.meta(self)) && heldSlots.size === 0 && !hasOutgoingHandoffs
  }

  /** True if the ring has not processed the latest membership change yet. */
  get isStale(): boolean {
    return this.refreshing || this.ownershipDriver.follower.busy
  }

  /**
   * Schedules an update of the ring after a membership change. The update is deferred until the
   * current call into the engine has returned.
   */
  refreshSoon(): void {
    if (this.refreshing) return
    this.refreshing = true
    this.runtime.soon(() => {
      this.refreshing = false
      this.ownershipDriver.follow(this.listParticipants())
    })
  }

  /**
   * Handles an incoming ring message. The bytes are valid only during the call. `isDetoured` is
   * true if the message arrived over the TCP fallback path.
   */
  receive(from: number, bytes: Uint8Array, isDetoured: boolean = false): void {
    const packet = decodeUserPacket(bytes)?.ring
    if (packet === undefined) return
    const sender = this.deps.world.id(from)
    this.runtime.soon(() => this.ownershipDriver.receive(sender, packet.message, isDetoured))
  }

  post(to: string, bytes: Uint8Array): void {
    const { process } = this
    const { table } = process.running
    const member = table.findId(to)
    if (member === core.NO_MEMBER || !core.isLive(table.word(member))) return
    this.deps.world.input(process, 0, (now) => process.running.message(now, member, bytes))
  }

  /** Sends a message to a member over the TCP fallback path, either directly or through a relay. */
  sendViaFallback(to: string, bytes: Uint8Array): void {
    const member = this.process.running.table.findId(to)
    if (member !== core.NO_MEMBER) detour(this.deps.world, this.index, member, bytes)
  }

  roundTripMs(to: string): number {
    const { running } = this.process
    return running.roundTripMs(running.table.findId(to))
  }

  // The methods below implement the application's handoff hooks. The simulated hooks do no work,
  // and simply finish after a random delay.

  prepare(from: string, move: number): void {
    const { runtime, ownershipDriver } = this
    runtime.after(runtime.randomFraction() * this.deps.plan.prepareMs, () => {
      ownershipDriver.prepared(from, move)
    })
  }

  /**
   * Drains about half of the slots immediately in one batch, and each remaining slot after its own
   * random delay.
   */
  drain(move: number, slots: readonly number[]): void {
    const { runtime, ownershipDriver } = this
    const drained = (ended: readonly number[]): void => ownershipDriver.drained(move, ended)
    const free = slots.filter(() => runtime.randomFraction() < 0.5)
    if (free.length > 0) runtime.soon(() => drained(free))
    for (const slot of slots) {
      if (free.includes(slot)) continue
      runtime.after(runtime.randomFraction() * this.deps.plan.drainMs, () => drained([slot]))
    }
  }

  acquired(slots: readonly number[], term: Term, from: string | undefined, reason: Reason): void {
    this.deps.events.acquired(this, slots, term, from, reason)
  }

  raised(): void {}

  outbid(): void {}

  released(slots: readonly HeldSlot[], reason: Reason, to: string | undefined): void {
    this.deps.events.released(this, slots, reason, to)
  }

  lost(): void {}

  conflict(conflict: Conflict): void {
    this.deps.events.conflict(this, conflict)
  }

  placementChanged(): void {}

  countKeys(): number {
    return 0
  }

  runsOf(): undefined {
    return undefined
  }

  refusesSlots(): undefined {
    return undefined
  }

  refused(): void {}

  votersChanged(): void {}

  /**
   * The simulation ignores the `bootstrappedWithout` event, so the empty `votersChanged` handler is
   * reused for it.
   */
  readonly bootstrappedWithout: () => void = this.votersChanged

  failed(error: unknown): void {
    throw error
  }

  requestLeases(ask: Ask, answer: (grant: Grant) => void): void {
    this.deps.leases.ask(this.index, ask, (grant) => this.runtime.soon(() => answer(grant)))
  }

  private listParticipants(): Participant[] {
    const { table } = this.process.running
    const { participants, role } = this.deps.plan
    const all: Participant[] = []
    for (let member = 0 as core.MemberIndex; member < table.bound; member++) {
      if (!table.has(member)) continue
      const { zone, host, weight, roles = [] } = this.deps.traits[member] ?? {}
      const hasRole = role === undefined || roles.includes(role)
      const opened = hasRole && participants?.includes(member) !== false ? 'in' : 'out'
      const part = isLeaving(table.meta(member)) ? 'leaving' : opened
      const state = STATES[core.stateOf(table.word(member))]
      const balanceId = this.balanceIdOf(member)
      all.push({ id: table.id(member), state, part, zone, host, weight, balanceId })
    }
    return all
  }

  /**
   * Simulated members announce no rings. The incarnation that this member knows reveals which process
   * it believes to be running, and therefore stands in for the announcement.
   */
  private balanceIdOf(member: core.MemberIndex): number | undefined {
    if (!this.deps.plan.balance) return undefined
    const openings = this.deps.openings[member]
    if (member === this.index) return openings.length
    const known = core.incarnationOf(this.process.running.table.word(member))
    return Math.max(1, 1 + openings.findLastIndex((incarnation) => incarnation <= known))
  }
}
