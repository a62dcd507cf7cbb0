import * as core from '../../lib/core/index.js'
import type { Check, CheckedWorld, RunningCheck } from './check.js'
import { NodePairTable } from './node-pair-table.js'

/**
 * How long a disturbance may have an effect, in ms: after it, accusations that were raised during it are
 * refuted, or end.
 */
const AFTERMATH_MS = 3_000

/** Faults of a process that make others doubt it, or make it doubt others. */
const DEGRADING_FAULTS = ['slow', 'cpu', 'jitter', 'drift', 'refuse', 'address']

/** Knows, from what really happened, which nodes have been well and in touch with each other. */
export class DisturbanceTracker implements RunningCheck {
  private readonly world: CheckedWorld
  /** For each pair: when packets between them were last in danger. Cuts of under a second may be missed. */
  private readonly linkDisturbedAt: Float64Array
  /** For each pair: since when both have known each other; Infinity: they have not met. */
  private readonly metAt: Float64Array
  /** For each node: when it was started, or last had a fault of its own. */
  private readonly nodeDisturbedAt: Float64Array
  private readonly bootedAt: Float64Array
  /** How many faults it has now. */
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
   * Whether both run well, and nothing has been between them: neither now nor so recently that it could
   * still have an effect.
   */
  isUndisturbed(one: number, other: number): boolean {
    const { truth, nodes, now } = this.world
    const runs = (index: number): boolean => truth.up[index] === 1 && truth.leaving[index] === 0
    if (!runs(one) || !runs(other) || !this.isHealthy(one) || !this.isHealthy(other)) return false
    this.sampleLink(one, other)
    return now - this.linkDisturbedAt[one * nodes + other] >= AFTERMATH_MS
  }

  /**
   * Whether they have known each other for a while, and nothing has been between them since both were
   * started.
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
    // Pairs are looked at each second: what parted some of them until now may end with this fault.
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
      // It is still joining, and cannot refute yet.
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

export const falseDeathCheck: Check = {
  name: 'S25',
  says: 'a member that runs is not declared faulty by one that has been in touch with it all the time',
  frequency: 'second',
  maxNodes: 64,
  start({ world, report }) {
    const tracker = new DisturbanceTracker(world)
    /** 1 if the observer's current suspicion of the subject began during a disturbance. */
    const disturbed = new NodePairTable(world.nodes, 0)
    /** Until when the observer had forgotten the subject; Infinity while it still has. */
    const forgottenUntil = new NodePairTable(world.nodes, -Infinity)
    // A member sends no refutation to an accuser whose tombstone has expired. A suspicion that began in a
    // partition longer than `tombstoneMs` can therefore run out after the partition has healed.
    const couldNotRefute = (observer: number, subject: number): boolean =>
      disturbed.get(observer, subject) === 1 &&
      world.now - forgottenUntil.get(subject, observer) < AFTERMATH_MS
    return {
      booted(index) {
        tracker.booted(index)
        forgottenUntil.clear(index)
      },
      fault: (name, nodes, begins) => tracker.fault(name, nodes, begins),
      second: () => tracker.second(),
      changed(observer, subject, from, to) {
        if (subject >= world.nodes || from === to) return
        if (to === core.ABSENT) forgottenUntil.set(observer, subject, Infinity)
        else if (forgottenUntil.get(observer, subject) === Infinity) {
          forgottenUntil.set(observer, subject, world.now)
        }
        if (to !== core.FAULTY) {
          const isDisturbed = to === core.SUSPECT && !tracker.isUndisturbed(observer, subject)
          return disturbed.set(observer, subject, Number(isDisturbed))
        }
        const word = world.engine(observer).table.word(subject as core.MemberIndex)
        if (!world.truth.runsIn(subject, core.incarnationOf(word))) return
        if (!tracker.isUndisturbed(observer, subject) || couldNotRefute(observer, subject)) return
        report('S25', observer, subject, 'declared faulty, though nothing was ever between them')
      },
    }
  },
}
