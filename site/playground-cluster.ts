import { OwnerLookup } from '../lib/cluster/rings/slots/owner-lookup.js'
import { isLive } from '../lib/membership/core/index.js'
import { whyNotConverged } from '../sim/checks/rings/ring-convergence.js'
import { partition } from '../sim/network/partitions.js'
import { DEFAULT_RING } from '../sim/plans/ring-plan.js'
import { isLeaving } from '../sim/world/leaving.js'
import { canConnect } from '../sim/world/rings/fallback-path.js'
import { SimulatedRing } from '../sim/world/rings/simulated-ring.js'
import type { SimulatedRingMember } from '../sim/world/rings/simulated-ring-member.js'
import { World } from '../sim/world/world.js'

// The playground's cluster runs the same code as real processes, on the simulator's network and
// clock.

/** Maximum number of members in the playground. */
export const MAX_MEMBERS = 8
const INITIAL_MEMBERS = 5
export const SLOTS = 64
/** Maximum time that a slot's work takes to finish before a planned handoff. */
const MAX_DRAIN_MS = 1_500
/** Interval at which the slot owners are sampled, in virtual milliseconds. */
const SAMPLE_INTERVAL_MS = 10
/** Maximum number of members that a request visits while it looks for the slot's owner. */
const MAX_HOPS = 3

export const nameOf = (index: number): string => `m${index + 1}`

/** The path that a request for a key takes through the cluster. */
export interface RequestRoute {
  readonly slot: number
  /**
   * The member that handles the request, or undefined if no owner is reachable and the request must
   * wait.
   */
  readonly owner: number | undefined
  /** The member that relays the request if the entry member has no direct link to the owner. */
  readonly relay: number | undefined
}

/** A simulated cluster with one ring. Virtual time advances only during calls to `run`. */
export class PlaygroundCluster {
  readonly world: World
  /** The index of the member that serves each slot, or -1 if no member serves it. */
  readonly slotOwners: number[] = Array.from({ length: SLOTS }, () => -1)
  /** The time at which each slot last moved to another member, in virtual milliseconds. */
  readonly movedAtMs: number[] = Array.from({ length: SLOTS }, () => -Infinity)
  /** The number of slots that have more than one owner, as happens during a network partition. */
  splitSlotCount = 0
  /** The most recent owner of each slot, or -1 if the slot has never had an owner. */
  private readonly lastOwners = [...this.slotOwners]
  private readonly ring: SimulatedRing
  private readonly lookups = new WeakMap<SimulatedRingMember, OwnerLookup>()
  /** The links that have been cut, each with a function that restores the link. */
  private cuts: { readonly link: readonly [number, number]; readonly restore: () => void }[] = []
  private nextSecondAtMs = 1_000

  constructor(seed: number) {
    this.world = new World({ nodes: MAX_MEMBERS, seed, start: 'empty', idOf: nameOf })
    this.ring = new SimulatedRing(this.world, {
      ...DEFAULT_RING,
      slots: SLOTS,
      drainMs: MAX_DRAIN_MS,
    })
    for (let i = 0; i < INITIAL_MEMBERS; i++) this.join(i)
  }

  /** Advances virtual time by `ms` milliseconds. */
  run(ms: number): void {
    const { world } = this
    // The virtual clock rounds to microseconds, so it may never reach a fractional end time.
    for (let remainingMs = ms; remainingMs > 0; remainingMs -= SAMPLE_INTERVAL_MS) {
      world.run(Math.min(SAMPLE_INTERVAL_MS, remainingMs))
      if (world.now >= this.nextSecondAtMs) {
        this.nextSecondAtMs += 1_000
        this.ring.second()
      }
      this.sampleOwners()
    }
  }

  /** Starts a stopped member and joins it to the cluster. */
  join(index: number): void {
    // If no member has finished starting, use one that is still starting as the seed.
    const seed = this.world.peersOf(index)[0] ?? this.world.running()[0]
    this.world.boot(index, seed)
  }

  kill(index: number): void {
    this.world.kill(index)
  }

  /**
   * Makes a member hand off its slots and exit. The last member has no successor, so it is simply
   * killed.
   */
  leave(index: number): void {
    if (this.members.length > 1) this.world.withdraw(index)
    else this.kill(index)
  }

  cut(one: number, other: number): void {
    const restore = this.world.network.add(partition([[one], [other]]))
    this.cuts.push({ link: [one, other], restore })
  }

  /** Restores all links that have been cut. */
  heal(): void {
    for (const { restore } of this.cuts) restore()
    this.cuts = []
  }

  get cutLinks(): (readonly [number, number])[] {
    return this.cuts.map(({ link }) => link)
  }

  /** The indexes of the members that are running and are not leaving. */
  get members(): number[] {
    return this.world.running().filter((index) => this.stateOf(index) !== 'leaving')
  }

  stateOf(index: number): 'up' | 'leaving' | 'down' {
    if (!this.world.up(index)) return 'down'
    const { table, self } = this.world.engine(index)
    return isLeaving(table.meta(self)) ? 'leaving' : 'up'
  }

  isStalled(index: number): boolean {
    return this.world.truth.stalledUntil[index] > this.world.time
  }

  slotCountOf(index: number): number {
    return this.slotOwners.filter((owner) => owner === index).length
  }

  /** Returns whether either of two members can open a connection to the other. */
  isLinked(one: number, other: number): boolean {
    return canConnect(this.world, one, other) || canConnect(this.world, other, one)
  }

  /** Returns whether `observer` considers `subject` to be a live member. */
  seesAsLive(observer: number, subject: number): boolean {
    const { table } = this.world.engine(observer)
    return table.has(subject) && isLive(table.word(subject))
  }

  /**
   * Whether all member lists are up to date and every slot is owned by the member that it is
   * assigned to.
   */
  get isConverged(): boolean {
    const { ring, world } = this
    const running = world.running()
    const isSettled = running.every((index) => {
      if (this.isStalled(index)) return false
      const seen = world.everyNode.filter((other) => this.seesAsLive(index, other))
      return ring.node(index)?.isStale === false && seen.length === running.length
    })
    return isSettled && !this.slotOwners.includes(-1) && whyNotConverged(ring) === undefined
  }

  /**
   * Computes the route that a request for `key` would take if it were sent to the member `entry`.
   */
  routeOf(entry: number, key: string): RequestRoute {
    const slot = this.ring.node(entry)?.ring.slotOf(key) ?? -1
    let to: number | undefined = entry
    // A member that does not own the slot redirects the request to the owner in its own view.
    for (let i = 0; i < MAX_HOPS && to !== undefined; i++) {
      const relay = to === entry || this.isLinked(entry, to) ? undefined : this.relayOf(entry, to)
      if (to !== entry && !this.isLinked(entry, to) && relay === undefined) break
      if (this.isServing(to, slot)) return { slot, owner: to, relay }
      to = this.ownerAsSeenBy(to, slot)
    }
    return { slot, owner: undefined, relay: undefined }
  }

  /** Returns whether a member is currently serving a slot. */
  private isServing(index: number, slot: number): boolean {
    return !this.isStalled(index) && this.ring.node(index)?.acts(slot) === true
  }

  private ownerAsSeenBy(entry: number, slot: number): number | undefined {
    const node = this.ring.node(entry)
    if (node === undefined) return undefined
    const lookup = this.lookups.get(node) ?? this.createLookup(node)
    this.lookups.set(node, lookup)
    const id = lookup.ownerOfSlot(slot)?.member.id
    return this.world.everyNode.find((index) => nameOf(index) === id)
  }

  /** Creates the library's `OwnerLookup` on top of a simulated member's view of the cluster. */
  private createLookup(node: SimulatedRingMember): OwnerLookup {
    const { id, index, runtime, ring, ringMembers, ownership } = node
    const indexOf = (other: string): number => Number(other.slice(1)) - 1
    const roster = {
      isLive: (other: string) => this.seesAsLive(index, indexOf(other)),
      get: (other: string) => ({ id: other }),
    }
    const engine = this.world.engine(index)
    const follower = { busy: false }
    const deps = { id, node: engine, runtime, roster, ring, ringMembers, ownership, follower }
    return new OwnerLookup(deps as unknown as ConstructorParameters<typeof OwnerLookup>[0])
  }

  /** Returns the first member that has a link to both members, or undefined if there is none. */
  private relayOf(one: number, other: number): number | undefined {
    return this.world.running().find((third) => {
      const isThird = third !== one && third !== other
      return isThird && this.isLinked(one, third) && this.isLinked(third, other)
    })
  }

  /** Records the current owner of each slot, and the time at which any slot moved. */
  private sampleOwners(): void {
    const { slotOwners, lastOwners, world } = this
    this.splitSlotCount = 0
    slotOwners.forEach((before, slot) => {
      const serving = world.everyNode.filter((index) => this.isServing(index, slot))
      if (serving.length > 1) this.splitSlotCount++
      if (serving.includes(before)) return
      const now = serving[0] ?? -1
      slotOwners[slot] = now
      if (now < 0 || now === lastOwners[slot]) return
      if (lastOwners[slot] >= 0) this.movedAtMs[slot] = world.now
      lastOwners[slot] = now
    })
  }
}
