import { nodesOf, type Fault } from '../plans/plan.js'
import type { Faultable } from '../world/faultable.js'
import { FAULTS } from './faults.js'
import { NETWORK_FAULTS } from './network-faults.js'

/** A world that faults act on, and that tells its observers of them. */
export type FaultyWorld = Faultable & {
  noteFault(name: string, nodes: readonly number[], begins: boolean): void
}

/** Begins the faults of a plan at their times, and ends them. */
export class FaultScheduler {
  private readonly world: FaultyWorld
  private readonly awaitSettled: (finish: () => void) => void
  /** What ends each fault that has no end of its own. */
  private readonly ends: (() => void)[] = []
  private healed = false

  /** `awaitSettled`: ends a fault that lasts until the views have settled. */
  constructor(world: FaultyWorld, awaitSettled: (finish: () => void) => void) {
    this.world = world
    this.awaitSettled = awaitSettled
  }

  /** `salt`: tells the random draws of this fault from those of others of its kind. */
  schedule(fault: Fault, salt: number): void {
    const { world } = this
    const { kind, atMs, forMs } = fault
    const nodes = nodesOf(fault)
    world.at(atMs, () => {
      if (this.healed) return
      world.noteFault(kind, nodes, true)
      const end = FAULTS[kind].begin(world, fault, salt)
      let over = false
      const finish = (): void => {
        if (over) return
        over = true
        end()
        world.noteFault(kind, nodes, false)
      }
      if (fault.untilSettled) {
        this.ends.push(finish)
        this.awaitSettled(finish)
        return
      }
      // What is wrong with the network ends with all of its rules, at the latest.
      const isNetworks = kind === 'address' || Object.hasOwn(NETWORK_FAULTS, kind)
      if (forMs === undefined || isNetworks) this.ends.push(finish)
      if (forMs !== undefined) world.at(world.now + forMs, finish)
    })
  }

  /** Ends all faults; none begins any more. */
  heal(): void {
    this.healed = true
    for (const end of this.ends) end()
  }
}
