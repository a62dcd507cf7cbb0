import { ringSettings, type LeaseStore, type RingSettings } from '../../../lib/cluster/index.js'
import * as core from '../../../lib/core/index.js'
import type { RingPlan } from '../../plans/ring-plan.js'
import { SECOND_CLUSTER } from '../extras.js'
import type { World } from '../world.js'
import { FakeLeaseStore } from './fake-lease-store.js'
import { VoterDisk } from './voter-disk.js'
import {
  RING_NAME,
  SimulatedRingMember,
  type RingMemberEvents,
  type RingMemberDeps,
} from './simulated-ring-member.js'

/** Hooks for changes of ownership in a simulated ring. */
export interface RingObserver extends Partial<RingMemberEvents> {
  /** The process of a node has ended; it no longer owns anything. */
  gone?(node: SimulatedRingMember): void
}

/** A node that has left keeps answering for this long, in microseconds. */
const LINGER_US = 2_000_000
/** How often it is checked whether a new process has joined, in microseconds. */
const JOIN_POLL_US = 10_000

/**
 * A ring over the nodes of a world: each node runs the production ownership code on the view of its
 * engine.
 */
export class SimulatedRing implements RingMemberEvents {
  readonly world: World
  readonly plan: RingPlan
  private readonly nodes = new Map<number, SimulatedRingMember>()
  private readonly observers: RingObserver[] = []
  private readonly parts: RingMemberDeps
  /** The voters that were asked for last, and when. */
  requestedVoters: { readonly ids: readonly string[]; readonly atUs: number } | undefined

  constructor(world: World, plan: RingPlan) {
    this.world = world
    this.plan = plan
    const leases = new FakeLeaseStore(world, plan.slots, plan.takeAfterMs)
    const disks = Array.from({ length: world.capacity }, () => new VoterDisk())
    this.parts = { world, plan, settings: settingsOf(world, plan), leases, disks, events: this }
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

  /** The ring node of a process; undefined while it is down or has not joined. */
  node(index: number): SimulatedRingMember | undefined {
    return this.nodes.get(index)
  }

  all(): SimulatedRingMember[] {
    return [...this.nodes.values()]
  }

  /**
   * Called each second: nodes that are leaving the ring and have handed over all slots leave the
   * cluster.
   */
  second(): void {
    this.requestVoterChange()
    for (const node of this.nodes.values()) {
      if (!node.isDone || this.world.truth.leaving[node.index] === 1) continue
      this.world.leave(node.index)
      this.world.after(LINGER_US, () => this.world.crash(node.index))
    }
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

  /** Has one node ask for new voters, if a fault wants that. */
  private requestVoterChange(): void {
    const { elected } = this.world
    if (elected.length === 0) return
    const ids = elected.map((index) => this.world.id(index))
    const able = this.all().toSorted((one) => (elected.includes(one.index) ? -1 : 1))
    for (const node of able.slice(0, 1)) node.changeVoters(ids)
    this.requestedVoters = { ids: ids.toSorted(), atUs: this.world.time }
    this.world.elected = []
  }

  /** Opens the ring on a process once it has joined: before that it knows no member to share it with. */
  private begin(index: number, boot: number = this.world.process(index).boot): void {
    const { world, plan } = this
    if (!world.up(index) || world.process(index).boot !== boot) return
    if (world.clusterOf(index) === SECOND_CLUSTER) return
    if (plan.participants?.includes(index) === false) return
    if (world.engine(index).started)
      this.nodes.set(index, new SimulatedRingMember(this.parts, index))
    else world.after(JOIN_POLL_US, () => this.begin(index, boot))
  }

  private end(index: number): void {
    const node = this.nodes.get(index)
    this.nodes.delete(index)
    if (node === undefined) return
    for (const observer of this.observers) observer.gone?.(node)
  }
}

/** The options of the ring, as `Cluster.ring` would have them. */
function settingsOf(world: World, plan: RingPlan): RingSettings {
  const { mode, slots, replicas, stopAfterMs, takeAfterMs } = plan
  const voters =
    plan.voters ?? plan.participants ?? Array.from({ length: world.nodes }, (_, i) => i)
  return ringSettings(RING_NAME, {
    mode,
    slots,
    replicas,
    stopAfterMs,
    takeAfterMs,
    voters: mode === 'majority' ? voters.map((index) => world.id(index)) : undefined,
    // Each node asks the world's store by itself: see `RingNode.askStore`.
    leases: mode === 'lease' ? ({} as LeaseStore) : undefined,
  })
}

/** Whether a node holds another one as faulty or left, or does not know it. */
export function isConsideredGone(world: World, observer: number, subject: number): boolean {
  const standing = world.standing(observer, subject)
  return standing === core.FAULTY || standing === core.LEFT || standing === core.ABSENT
}
