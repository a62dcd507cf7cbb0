import type { Packet } from '../network/packet.js'
import { PARTITIONING_FAULTS } from '../plans/plan.js'
import type { Datagram, Observer } from '../world/observer.js'
import type { CheckedWorld } from './check.js'

/** Tracks the times at which a partition or a late datagram could have delayed a member record. */
export class NetworkDelayTracker implements Observer {
  private readonly world: CheckedWorld
  private openPartitions = 0
  /**
   * The end of the last partition or the arrival time of the last delayed datagram, in virtual
   * milliseconds.
   */
  private untilMs = -Infinity

  constructor(world: CheckedWorld) {
    this.world = world
  }

  fault(name: string, _nodes: readonly number[], begins: boolean): void {
    if (!PARTITIONING_FAULTS.has(name)) return
    this.openPartitions += begins ? 1 : -1
    this.untilMs = Math.max(this.untilMs, this.world.now)
  }

  touched(_datagram: Datagram, { delayUs, copies }: Packet): void {
    const arrivalMs = this.world.now + (delayUs + Math.max(0, ...copies)) / 1_000
    this.untilMs = Math.max(this.untilMs, arrivalMs)
  }

  /**
   * Returns true if a member record could have been delayed at any time since the virtual time
   * `ms`.
   */
  occurredSince(ms: number): boolean {
    return this.openPartitions > 0 || this.untilMs >= ms
  }
}
