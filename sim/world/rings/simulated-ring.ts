import { ringSettings, type LeaseStore, type RingSettings } from '../../../lib/cluster/index.js'
import * as core from '../../../lib/membership/core/index.js'
import type { RingMember } from '../../../lib/rings/placement/index.js'
import type { NodeTraits } from '../../plans/node-traits.js'
import type { RingPlan } from '../../plans/ring-plan.js'
import { SECOND_CLUSTER } from '../extras.js'
import type { World } from '../world.js'
import { FakeLeaseStore } from './fake-lease-store.js'
import { ShiftingLoad } from './shifting-load.js'
import { VoterDisk } from './voter-disk.js'
import {
  RING_NAME,
  SimulatedRingMember,
  type RingMemberEvents,
  type RingMemberDeps,
} from './simulated-ring-member.js'

/** Hooks that are called when slot ownership changes in a simulated ring. */
export interface RingObserver extends Partial<RingMemberEvents> {
  /** Called when a member's process has exited, so that it no longer owns any slot. */
  gone?(node: SimulatedRingMember): void
}

/** How long a process keeps responding after it has left the cluster, in microseconds. */
const LINGER_US = 2_000_000
/** The interval at which the simulator checks whether a new process has joined, in microseconds. */
const JOIN_POLL_US = 10_000

/**
 * A ring that spans the nodes of a simulation. Each node runs the production ownership code on top
 * of its engine's membership view.
 */
export class SimulatedRing implements RingMemberEvents {
  readonly world: World
  readonly plan: RingPlan
  private readonly traits: readonly NodeTraits[]
  private readonly nodes = new Map<number, SimulatedRingMember>()
  private readonly observers: RingObserver[] = []
  private readonly memberDeps: RingMemberDeps
  private load: ShiftingLoad | undefined
  /** The voters in the most recent change request, and the time of that request. */
  requestedVoters: { readonly ids: readonly string[]; readonly atUs: number } | undefined

  constructor(world: World, plan: RingPlan, traits: readonly NodeTraits[] = []) {
    this.world = world
    this.plan = plan
    this.traits = traits
    const leases = new FakeLeaseStore(world, plan.slots, plan.takeAfterMs)
    const disks = Array.from({ length: world.capacity }, () => new VoterDisk())
    this.memberDeps = {
      world,
      plan,
      traits,
      settings: settingsOf(world, plan),
      leases,
      disks,
      events: this,
      openings: disks.map(() => []),
    }
    this.load = plan.balance ? new ShiftingLoad(plan.slots, world.seed) : undefined
    world.observeAll({
      changed: (observer) => this.nodes.get(observer)?.refreshSoon(),
      booted: (index) => this.begin(index),
      ended: (index) => this.end(index),
    })
    for (let i = 0; i < world.capacity; i++) {
      const process = world.process(i)
      process.onMessage = (...heard) => this.nodes.get(i)?.receive(...heard)
      process.disk = disks[i]
    }
    if (world.startedTogether) for (let i = 0; i < world.nodes; i++) this.begin(i)
  }

  observe(observer: RingObserver): void {
    this.observers.push(observer)
  }

  /**
   * Returns the ring member of a node, or undefined if the node is down or has not opened the ring.
   */
  node(index: number): SimulatedRingMember | undefined {
    return this.nodes.get(index)
  }

  /** Returns the members with these ids, together with their zones, hosts and weights. */
  withTraits(ids: readonly string[]): RingMember[] {
    const traits = new Map(this.traits.map((one, index) => [this.world.id(index), one]))
    return ids.map((id) => ({ id, ...traits.get(id) }))
  }

  all(): SimulatedRingMember[] {
    return [...this.nodes.values()]
  }

  /**
   * Called once per virtual second. Offers the load, starts any pending change of voters, and makes
   * each departing node leave the cluster once it has handed off all its slots.
   */
  second(): void {
    this.load?.offer(this.world.now, this.all())
    this.requestVoterChange()
    for (const node of this.nodes.values()) {
      if (!node.isDone || this.world.truth.leaving[node.index] === 1) continue
      this.world.leave(node.index)
      this.world.after(LINGER_US, () => this.world.crash(node.index))
    }
  }

  stopLoad(): void {
    this.load = undefined
  }

  acquired(...event: Parameters<RingMemberEvents['acquired']>): void {
    const [node, slots, term] = event
    for (const slot of slots) {
      this.world.trace.event(this.world.time, node.index, slot, Number(BigInt.asIntN(32, term)))
    }
    for (const observer of this.observers) observer.acquired?.(...event)
  }

  released(...event: Parameters<RingMemberEvents['released']>): void {
    for (const observer of this.observers) observer.released?.(...event)
  }

  conflict(...event: Parameters<RingMemberEvents['conflict']>): void {
    for (const observer of this.observers) observer.conflict?.(...event)
  }

  /** Makes one node request new voters if a `voters` fault is pending. */
  private requestVoterChange(): void {
    const { elected } = this.world
    if (elected.length === 0) return
    const ids = elected.map((index) => this.world.id(index))
    const able = this.all().toSorted((one) => (elected.includes(one.index) ? -1 : 1))
    for (const node of able.slice(0, 1)) node.changeVoters(ids)
    this.requestedVoters = { ids: ids.toSorted(), atUs: this.world.time }
    this.world.elected = []
  }

  /**
   * Opens the ring in a process once that process has joined the cluster. Before it joins, the
   * process knows of no other members with which to share the slots.
   */
  private begin(index: number, boot: number = this.world.process(index).boot): void {
    const { world, plan } = this
    if (!world.up(index) || world.process(index).boot !== boot) return
    if (world.clusterOf(index) === SECOND_CLUSTER) return
    if (plan.participants?.includes(index) === false) return
    if (!world.engine(index).started) {
      return void world.after(JOIN_POLL_US, () => this.begin(index, boot))
    }
    this.nodes.set(index, new SimulatedRingMember(this.memberDeps, index))
    if (plan.balance) for (const node of this.nodes.values()) node.refreshSoon()
  }

  private end(index: number): void {
    const node = this.nodes.get(index)
    this.nodes.delete(index)
    if (node === undefined) return
    for (const observer of this.observers) observer.gone?.(node)
  }
}

/** Converts a plan into the settings that `cluster.ring()` would produce. */
function settingsOf(world: World, plan: RingPlan): RingSettings {
  const { mode, slots, replicas, stopAfterMs, takeAfterMs, minorityWaitMs, balance } = plan
  const voters =
    plan.voters ?? plan.participants ?? Array.from({ length: world.nodes }, (_, i) => i)
  return ringSettings(RING_NAME, {
    mode,
    slots,
    replicas,
    stopAfterMs,
    takeAfterMs,
    minorityWaitMs,
    balance,
    voters: mode === 'majority' ? voters.map((index) => world.id(index)) : undefined,
    // This placeholder is never called, because each `SimulatedRingMember` sends its lease requests
    // to the fake store directly.
    leases: mode === 'lease' ? ({} as LeaseStore) : undefined,
  })
}

/**
 * Returns true if `observer` considers `subject` faulty or departed, or has no record of `subject`.
 */
export function isConsideredGone(world: World, observer: number, subject: number): boolean {
  const standing = world.standing(observer, subject)
  return standing === core.FAULTY || standing === core.LEFT || standing === core.ABSENT
}
