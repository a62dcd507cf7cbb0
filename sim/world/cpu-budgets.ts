import type { SimulatedMachine } from './simulated-machine.js'

/**
 * The CPU time of each operation on a full core, in microseconds. The values roughly model a
 * Node.js process on a busy host with cold caches. A connection is charged to both of its ends.
 */
export const CPU_COST_US = { input: 100, send: 100, connection: 1_000 } as const

interface WakeScheduler {
  readonly time: number
  thawAt(time: number, index: number): void
}

/**
 * Limits processes to a share of one CPU core. Unlike a fixed delay per input, this limit also
 * charges CPU time for sending. A process that responds to overload by sending more traffic
 * therefore slows down even further.
 */
export class CpuBudgets {
  private readonly timeline: WakeScheduler
  private readonly limited = new Map<
    number,
    { readonly machine: SimulatedMachine; readonly share: number }
  >()

  constructor(timeline: WakeScheduler) {
    this.timeline = timeline
  }

  /** Sets the share of one core that a process may use. Infinity removes the limit. */
  limit(index: number, machine: SimulatedMachine, share: number): void {
    machine.inputUs = Math.round(CPU_COST_US.input / share)
    if (share === Infinity) this.limited.delete(index)
    else this.limited.set(index, { machine, share })
  }

  /**
   * Charges `us` microseconds of CPU time to a process. A limited process then stays busy for `us /
   * share` microseconds.
   */
  charge(index: number, us: number): void {
    // Skip the map lookup if no process is limited. That is the usual case, and this method runs
    // for every datagram.
    const budget = this.limited.size === 0 ? undefined : this.limited.get(index)
    if (budget === undefined) return
    const { machine, share } = budget
    machine.frozenUntil = Math.max(machine.frozenUntil, this.timeline.time) + Math.round(us / share)
    this.timeline.thawAt(machine.frozenUntil, index)
  }
}
