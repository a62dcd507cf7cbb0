import { OwnerLookup } from '../lib/cluster/rings/slots/owner-lookup.js'
import { isLive } from '../lib/core/index.js'
import { whyNotConverged } from '../sim/checks/rings/ring-convergence.js'
import { partition } from '../sim/network/partitions.js'
import { DEFAULT_RING } from '../sim/plans/ring-plan.js'
import { isLeaving } from '../sim/world/leaving.js'
import { canConnect } from '../sim/world/rings/fallback-path.js'
import { SimulatedRing } from '../sim/world/rings/simulated-ring.js'
import type { SimulatedRingMember } from '../sim/world/rings/simulated-ring-member.js'
import { World } from '../sim/world/world.js'

// The cluster of the playground: members run the code of real processes, on the simulator's network and clock.

/** Members that there can be, and those that run at first. */
export const PLACES = 8
export const MEMBERS = 5
export const SLOTS = 64
/** Upper bound on how long the work for a slot takes to end, before the slot moves as planned. */
const WORK_MS = 1_500
/** Time between two looks at who owns which slot. */
const LOOK_MS = 10
/** Members that are asked in turn for the owner of a slot. */
const ASKED_MAX = 3

export const nameOf = (index: number): string => `m${index + 1}`

/** Way of a request for a key. */
export interface Way {
  readonly slot: number
  /** The member that answers; undefined: the request waits until an owner is reached. */
  readonly owner: number | undefined
  /** The member that passes it on, where the asked one has no link to the owner. */
  readonly relay: number | undefined
}

/** A cluster with one ring. Time passes in `run` alone. */
export class PlayedCluster {
  readonly world: World
  /** The member that acts for each slot; −1: none. */
  readonly holders: number[] = Array.from({ length: SLOTS }, () => -1)
  /** When each slot came from one member to another, in virtual milliseconds. */
  readonly movedAtMs: number[] = Array.from({ length: SLOTS }, () => -Infinity)
  /** How many slots have two owners, as on the two sides of a partition. */
  twice = 0
  /** The last owner of each slot; −1: it never had one. */
  private readonly lastHolders = [...this.holders]
  private readonly owners: SimulatedRing
  private readonly lookups = new WeakMap<SimulatedRingMember, OwnerLookup>()
  /** Links that are cut, each with what mends it. */
  private cuts: { readonly link: readonly [number, number]; readonly mend: () => void }[] = []
  private secondAtMs = 1_000

  constructor({ seed }: { readonly seed: number }) {
    this.world = new World({ nodes: PLACES, seed, start: 'empty', idOf: nameOf })
    this.owners = new SimulatedRing(this.world, { ...DEFAULT_RING, slots: SLOTS, drainMs: WORK_MS })
    for (let i = 0; i < MEMBERS; i++) this.join(i)
  }

  /** Lets virtual time pass. */
  run(ms: number): void {
    const { world } = this
    // The virtual clock rounds to microseconds, so it may never reach a fractional end time.
    for (let remainingMs = ms; remainingMs > 0; remainingMs -= LOOK_MS) {
      world.run(Math.min(LOOK_MS, remainingMs))
      if (world.now >= this.secondAtMs) {
        this.secondAtMs += 1_000
        this.owners.second()
      }
      this.look()
    }
  }

  /** Starts a member that does not run. */
  join(index: number): void {
    // Before the first one has begun, the others wait for it.
    const seed = this.world.peersOf(index)[0] ?? this.world.running()[0]
    this.world.boot(index, seed)
  }

  kill(index: number): void {
    this.world.kill(index)
  }

  /** Has a member hand off its slots, then end. The last one has nobody to give them to. */
  leave(index: number): void {
    if (this.members.length > 1) this.world.withdraw(index)
    else this.kill(index)
  }

  cut(one: number, other: number): void {
    const mend = this.world.network.add(partition([[one], [other]]))
    this.cuts.push({ link: [one, other], mend })
  }

  /** Mends all links. */
  heal(): void {
    for (const { mend } of this.cuts) mend()
    this.cuts = []
  }

  get cutLinks(): (readonly [number, number])[] {
    return this.cuts.map(({ link }) => link)
  }

  /** Members that run, and stay. */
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

  countOf(index: number): number {
    return this.holders.filter((holder) => holder === index).length
  }

  /** Whether a stream opens between two members, from either side. */
  isLinked(one: number, other: number): boolean {
    return canConnect(this.world, one, other) || canConnect(this.world, other, one)
  }

  /** Whether a member holds another one as live. */
  sees(observer: number, subject: number): boolean {
    const { table } = this.world.engine(observer)
    return table.has(subject) && isLive(table.word(subject))
  }

  /** Whether all members know who runs, and each slot has one owner: the member that it is for. */
  get isAtRest(): boolean {
    const { owners, world } = this
    const running = world.running()
    const isSettled = running.every((index) => {
      if (this.isStalled(index)) return false
      const seen = world.everyNode.filter((other) => this.sees(index, other))
      return owners.node(index)?.isStale === false && seen.length === running.length
    })
    return isSettled && !this.holders.includes(-1) && whyNotConverged(owners) === undefined
  }

  /** Finds the way of a request for a key, as the router of the asked member does. */
  wayOf(asked: number, key: string): Way {
    const slot = this.owners.node(asked)?.ring.slotOf(key) ?? -1
    let to: number | undefined = asked
    // A member that does not own the slot names the one that does, as far as it knows.
    for (let i = 0; i < ASKED_MAX && to !== undefined; i++) {
      const relay = to === asked || this.isLinked(asked, to) ? undefined : this.relayOf(asked, to)
      if (to !== asked && !this.isLinked(asked, to) && relay === undefined) break
      if (this.acts(to, slot)) return { slot, owner: to, relay }
      to = this.ownerAsSeenBy(to, slot)
    }
    return { slot, owner: undefined, relay: undefined }
  }

  /** Whether a member does the work of a slot now. */
  private acts(index: number, slot: number): boolean {
    return !this.isStalled(index) && this.owners.node(index)?.acts(slot) === true
  }

  private ownerAsSeenBy(asked: number, slot: number): number | undefined {
    const node = this.owners.node(asked)
    if (node === undefined) return undefined
    const lookup = this.lookups.get(node) ?? this.lookupOf(node)
    this.lookups.set(node, lookup)
    const id = lookup.ownerOfSlot(slot)?.member.id
    return this.world.everyNode.find((index) => nameOf(index) === id)
  }

  /** The look-up of a cluster, on the view of a simulated member. */
  private lookupOf(node: SimulatedRingMember): OwnerLookup {
    const { id, index, runtime, ring, ringMembers, ownership } = node
    const indexOf = (other: string): number => Number(other.slice(1)) - 1
    const roster = {
      isLive: (other: string) => this.sees(index, indexOf(other)),
      get: (other: string) => ({ id: other }),
    }
    const engine = this.world.engine(index)
    const follower = { busy: false }
    const parts = { id, node: engine, runtime, roster, ring, ringMembers, ownership, follower }
    return new OwnerLookup(parts as unknown as ConstructorParameters<typeof OwnerLookup>[0])
  }

  /** The first member that has a link to both; undefined: there is none. */
  private relayOf(one: number, other: number): number | undefined {
    return this.world.running().find((third) => {
      const isThird = third !== one && third !== other
      return isThird && this.isLinked(one, third) && this.isLinked(third, other)
    })
  }

  /** Notes who owns which slot now. */
  private look(): void {
    const { holders, lastHolders, world } = this
    this.twice = 0
    holders.forEach((before, slot) => {
      const acting = world.everyNode.filter((index) => this.acts(index, slot))
      if (acting.length > 1) this.twice++
      if (acting.includes(before)) return
      const now = acting[0] ?? -1
      holders[slot] = now
      if (now < 0 || now === lastHolders[slot]) return
      if (lastHolders[slot] >= 0) this.movedAtMs[slot] = world.now
      lastHolders[slot] = now
    })
  }
}
