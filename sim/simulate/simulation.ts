import type { Fault } from '../plans/plan.js'
import type { SimulateOptions } from './simulate-options.js'
import type { SimulatedWorld } from './simulate.js'

/** A simulation that can be repeated with any seed and any faults: the default export of a module. */
export interface Simulation {
  readonly options: SimulateOptions
  readonly main: (world: SimulatedWorld) => Promise<unknown>
  /** Returns the faults of a seed, which replace `faults` and `swarm` of the options. */
  readonly faultsFor?: ((seed: number) => readonly Fault[]) | undefined
}

/**
 * Makes a simulation that `gyre sim` can sweep, replay and shrink: export it from a module by default.
 * The arguments are those of `simulate`.
 *
 * @example
 * // gyre sim sweep counter.sim.js --seeds 1..1000
 * export default simulation({ nodes: 5, swarm: {} }, async (world) => { … })
 */
export function simulation(options: SimulateOptions, main: Simulation['main']): Simulation {
  return { options, main }
}
