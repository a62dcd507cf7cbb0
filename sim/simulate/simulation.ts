import { captureFrames } from './context/call-site.js'
import type { Fault } from '../plans/plan.js'
import type { SimulateOptions } from './world/simulate-options.js'
import type { SimulatedWorld } from './world/simulated-world.js'
import { simulatePlan } from './simulate.js'
import { simulationPlan } from './world/simulation-faults.js'
import { runAtExitIfMain } from './world/unrun-simulations.js'

/** A simulation that `gyre sim` can run with any seed. Create one with `simulation()`. */
export interface Simulation {
  /** The options of the simulation, as for `simulate`. */
  readonly options: SimulateOptions
  /** The test function, which receives the simulated world. */
  readonly main: (world: SimulatedWorld) => Promise<unknown>
  /**
   * Returns the faults for a seed. If this function is given, it replaces the `faults` and `swarm`
   * options.
   */
  readonly faultsFor?: ((seed: number) => readonly Fault[]) | undefined
}

/**
 * Defines a simulation that `gyre sim` can run with many seeds, replay and shrink. Make the result
 * the default export of a module. The arguments are the same as for `simulate`. If Node.js or its
 * test runner runs that module directly, the simulation runs once before the process exits.
 *
 * @example
 * // Run with: gyre sim sweep recovery.sim.js --seeds 1..1000
 * export default simulation({ nodes: 5, swarm: {} }, async (world) => {
 *   const [first] = await world.joinAll()
 *   await world.healed()
 *   await world.until(() => first.members.length === 5, 60_000)
 * })
 */
export function simulation(options: SimulateOptions, main: Simulation['main']): Simulation {
  const defined: Simulation = { options, main }
  // The first two frames belong to `captureFrames` and to this function.
  runAtExitIfMain(captureFrames()()[2] ?? '', () => {
    const { seed = 1 } = options
    return simulatePlan(options, simulationPlan(options, seed, defined.faultsFor?.(seed)), main)
  })
  return defined
}
