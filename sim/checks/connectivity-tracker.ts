import { fmix32 } from '../../lib/base/hash.js'
import * as core from '../../lib/membership/core/index.js'
import type { CheckedWorld, RunningCheck } from './check.js'

/**
 * Faults of a process or of the lease store that delay progress even though the network is healthy.
 */
const BLOCKING_FAULTS: ReadonlySet<string> = new Set([
  'stall',
  'suspend',
  'freeze',
  'slow',
  'cpu',
  'jitter',
  'drift',
  'store',
])
/** Time allowed for members to find each other again, in addition to the reconnect interval. */
const RECONNECT_MARGIN_MS = 2_000
/**
 * Time allowed for a few survivors to detect that most hosts have failed. Detection is slow after
 * such a failure, because too few members remain to confirm the suspicions.
 */
const MASS_FAILURE_DETECTION_MS = 40_000

/**
 * Uses the simulator's ground truth to track how long the cluster has been stable and fully
 * connected. The cluster is fully connected if every pair of members can communicate directly or
 * through one relay.
 */
export class ConnectivityTracker implements RunningCheck {
  private readonly world: CheckedWorld
  /**
   * The last time at which members, faults or links changed, or at which the cluster was not fully
   * connected.
   */
  private changedMs = 0
  /** The last time at which a member considered a live member dead, or a dead member alive. */
  private wrongViewMs = 0
  private blockingFaults = 0
  /** The nodes that are unreachable at their advertised address. */
  private readonly hidden = new Set<number>()
  /** A hash of the set of broken links, used to detect changes. */
  private links = 0

  constructor(world: CheckedWorld) {
    this.world = world
  }

  /**
   * How long the cluster has been stable and fully connected, in milliseconds. The time that
   * members need to find each other and to detect failures is not counted.
   */
  get stableMs(): number {
    return this.world.now - Math.max(this.changedMs, this.wrongViewMs)
  }

  booted(): void {
    this.changedMs = this.world.now
  }

  ended(): void {
    this.changedMs = this.world.now
  }

  fault(name: string, nodes: readonly number[], begins: boolean): void {
    this.changedMs = this.world.now
    if (BLOCKING_FAULTS.has(name)) this.blockingFaults += begins ? 1 : -1
    if (name !== 'address') return
    for (const node of nodes) {
      if (begins) this.hidden.add(node)
      else this.hidden.delete(node)
    }
  }

  second(): void {
    const { world } = this
    const { now, truth } = world
    const up = world.running()
    const isBusy = (index: number): boolean => {
      const isLeaving = truth.leaving[index] === 1 || !world.engine(index).started
      return isLeaving || truth.stalledUntil[index] > world.time
    }
    const links = this.hashBrokenLinks(up)
    if (links !== this.links || this.blockingFaults > 0 || up.some(isBusy)) this.changedMs = now
    if (links === -1) this.changedMs = now
    this.links = links
    const findMs = Math.max(...up.map((index) => world.protocolOf(index).reconnectMs), 0)
    const isMostGone = 2 * up.length < world.nodes
    const knownMs = Math.max(
      findMs + RECONNECT_MARGIN_MS,
      isMostGone ? MASS_FAILURE_DETECTION_MS : 0,
    )
    const mayBeApart = now - this.changedMs <= knownMs
    if (mayBeApart && !this.areViewsCorrect(up)) this.wrongViewMs = now
    // A cluster with fewer than two running members is not treated as stable, because a lone member
    // waits for its peers to return.
    if (up.length < 2) this.changedMs = now
  }

  /**
   * Returns a hash of the broken links. Returns -1 if some pair of members cannot communicate even
   * through a relay, or if a fault makes the outcome unpredictable.
   */
  private hashBrokenLinks(up: readonly number[]): number {
    const { network } = this.world
    const reached = new Set<number>()
    const missing: (readonly [number, number])[] = []
    for (const one of up) {
      for (const other of up.filter((index) => index > one && this.isSameCluster(one, index))) {
        const reaches = network.reaches(one, other)
        if (reaches === undefined) return -1
        const isFound = reaches && !(this.hidden.has(one) && this.hidden.has(other))
        if (isFound) reached.add(this.keyOf(one, other))
        else missing.push([one, other])
      }
    }
    const isRelayedBy = (third: number, [one, other]: readonly [number, number]): boolean => {
      return reached.has(this.keyOf(one, third)) && reached.has(this.keyOf(third, other))
    }
    if (missing.some((pair) => !up.some((third) => isRelayedBy(third, pair)))) return -1
    return missing.reduce((hash, pair) => fmix32(hash ^ this.keyOf(...pair)) >>> 0, 0)
  }

  /** Returns true if every running member knows which members are alive and which are dead. */
  private areViewsCorrect(up: readonly number[]): boolean {
    const { world } = this
    const isRight = (one: number, other: number): boolean => {
      const standing = world.standing(one, other)
      return (standing === core.ALIVE || standing === core.SUSPECT) === world.up(other)
    }
    const all = Array.from({ length: world.nodes }, (_, index) => index)
    return up.every((one) =>
      all.every((other) => !this.isSameCluster(one, other) || isRight(one, other)),
    )
  }

  private isSameCluster(one: number, other: number): boolean {
    return this.world.clusterOf(one) === this.world.clusterOf(other)
  }

  private keyOf(one: number, other: number): number {
    return Math.min(one, other) * this.world.nodes + Math.max(one, other) + 1
  }
}
