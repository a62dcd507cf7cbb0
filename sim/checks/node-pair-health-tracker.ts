import * as core from '../../lib/membership/core/index.js'
import type { CheckedWorld, RunningCheck } from './check.js'

/**
 * How long a fault can still affect the cluster after the fault has ended. Within this time, every
 * suspicion caused by the fault is refuted or expires.
 */
export const AFTERMATH_MS = 3_000

/**
 * The faults that can cause the affected process to be wrongly suspected, or to wrongly suspect
 * others.
 */
const DEGRADING_FAULTS = ['slow', 'cpu', 'jitter', 'drift', 'refuse', 'address']

/**
 * Uses the simulator's ground truth to track which pairs of nodes have been healthy and able to
 * communicate.
 */
export class NodePairHealthTracker implements RunningCheck {
  private readonly world: CheckedWorld
  /**
   * For each pair of nodes, the last time at which a fault affected the packets between them. Links
   * are sampled once per second, so shorter outages may be missed.
   */
  private readonly linkDisturbedAt: Float64Array
  /**
   * For each pair of nodes, the time by which each node had discovered the other. The value is
   * Infinity until then.
   */
  private readonly metAt: Float64Array
  /** For each node, the last time at which it started or was affected by a process fault. */
  private readonly nodeDisturbedAt: Float64Array
  private readonly bootedAt: Float64Array
  /** For each node, the number of process faults that are currently active. */
  private readonly activeFaults: Int32Array

  constructor(world: CheckedWorld) {
    const { nodes } = world
    this.world = world
    this.linkDisturbedAt = new Float64Array(nodes * nodes).fill(-Infinity)
    this.metAt = new Float64Array(nodes * nodes).fill(Infinity)
    this.nodeDisturbedAt = new Float64Array(nodes).fill(-Infinity)
    this.bootedAt = new Float64Array(nodes)
    this.activeFaults = new Int32Array(nodes)
  }

  /**
   * Returns true if both nodes are running and healthy, and no fault has affected their link within
   * the last `AFTERMATH_MS`.
   */
  isUndisturbed(one: number, other: number): boolean {
    const { truth, nodes, now } = this.world
    const runs = (index: number): boolean => truth.up[index] === 1 && truth.leaving[index] === 0
    if (!runs(one) || !runs(other) || !this.isHealthy(one) || !this.isHealthy(other)) return false
    this.sampleLink(one, other)
    return now - this.linkDisturbedAt[one * nodes + other] >= AFTERMATH_MS
  }

  /**
   * Returns true if the nodes have known each other for at least `AFTERMATH_MS`, and no fault has
   * affected their link since they started.
   */
  wasNeverDisturbed(one: number, other: number): boolean {
    const pair = one * this.world.nodes + other
    const last = this.linkDisturbedAt[pair]
    if (this.world.now - this.metAt[pair] < AFTERMATH_MS) return false
    return (
      this.isUndisturbed(one, other) && last < Math.min(this.bootedAt[one], this.bootedAt[other])
    )
  }

  booted(index: number): void {
    const { nodes } = this.world
    for (let other = 0; other < nodes; other++) {
      this.metAt[index * nodes + other] = this.metAt[other * nodes + index] = Infinity
    }
    this.nodeDisturbedAt[index] = this.bootedAt[index] = this.world.now
  }

  fault(name: string, concerned: readonly number[], begins: boolean): void {
    // Links are sampled only once per second, so a link that was broken at the last sample may have
    // stayed broken until this fault ended.
    const { now } = this.world
    if (!begins)
      this.linkDisturbedAt.forEach(
        (at, i) => void (this.linkDisturbedAt[i] = now - at < 1_000 ? now : at),
      )
    if (!DEGRADING_FAULTS.includes(name)) return
    for (const index of concerned) {
      this.activeFaults[index] += begins ? 1 : -1
      this.nodeDisturbedAt[index] = this.world.now
    }
  }

  second(): void {
    const { world } = this
    for (let one = 0; one < world.nodes; one++) {
      // A node that is still joining cannot refute suspicions yet, so it is treated as disturbed.
      if (world.up(one) && !world.engine(one).started) this.nodeDisturbedAt[one] = world.now
      for (let other = one + 1; other < world.nodes; other++) {
        this.sampleLink(one, other)
        this.recordMeeting(one, other)
      }
    }
  }

  private sampleLink(one: number, other: number): void {
    const { network, nodes, now } = this.world
    if (network.connects(one, other) && network.connects(other, one)) return
    this.linkDisturbedAt[one * nodes + other] = this.linkDisturbedAt[other * nodes + one] = now
  }

  private recordMeeting(one: number, other: number): void {
    const { nodes, now } = this.world
    const pair = one * nodes + other
    if (this.metAt[pair] < Infinity || !this.knows(one, other) || !this.knows(other, one)) return
    this.metAt[pair] = this.metAt[other * nodes + one] = now
  }

  private knows(one: number, other: number): boolean {
    const { world } = this
    return (
      world.up(one) &&
      core.stateOf(world.engine(one).table.word(other as core.MemberIndex)) === core.ALIVE
    )
  }

  private isHealthy(index: number): boolean {
    const { truth, now } = this.world
    const stalledMs = truth.stalledUntil[index] / 1_000
    return (
      this.activeFaults[index] === 0 &&
      now - Math.max(this.nodeDisturbedAt[index], stalledMs) >= AFTERMATH_MS
    )
  }
}
