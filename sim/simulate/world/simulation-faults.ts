import type { Fault } from '../../plans/plan.js'
import { SimError } from '../../plans/sim-error.js'
import { swarmFaults } from '../../scenarios/swarm.js'
import { durationOf } from './fault-phase.js'
import { serviceFaults } from './service-mix.js'
import { checkedSwarm, checkFault, checkOptions } from './validate-options.js'
import * as Options from './simulate-options.js'
import { checkWrittenFault } from './written-plan.js'

/** The faults of one run. */
export interface SimulationPlan {
  readonly faults: readonly Fault[]
  /** The time at which the faults end. */
  readonly durationMs: number
  /** The faults that must happen in every run. */
  readonly written: readonly Fault[]
}

/**
 * Turns the options that a user has written into the plan for one seed. The faults in `generated`
 * replace the options `faults` and `swarm`.
 *
 * @throws SimError `USAGE` if the simulator could not follow the options completely
 */
export function simulationPlan(
  given: Options.SimulateOptions,
  seed: number,
  generated?: readonly Fault[],
): SimulationPlan {
  const options = generated ? { ...given, faults: generated, swarm: undefined } : given
  const { faults = [], swarm, nodes } = options
  checkOptions(options)
  if (swarm !== undefined) checkedSwarm(swarm)
  checkKinds(options)
  for (const fault of faults) checkWrittenFault(checkFault(fault, nodes), nodes)
  const durationMs = durationOf(options)
  return {
    durationMs,
    written: generated ? [] : faults,
    faults: simulationFaults({ ...options, durationMs }, seed),
  }
}

/**
 * Returns the faults of a user's simulation: those in the `faults` option, merged by start time
 * with the random ones from `swarm`.
 *
 * @throws SimError `USAGE` if a fault is invalid or cannot be used in this simulation
 */
export function simulationFaults(options: Options.SimulateOptions, seed: number): readonly Fault[] {
  const { nodes, durationMs = Options.DURATION_MS } = options
  const swarm = options.swarm && checkedSwarm(options.swarm)
  const kinds = swarm?.kinds ?? Options.defaultFaultKinds(options)
  checkKinds(options)
  // A random fault, or one whose `forMs` is Infinity, ends at `durationMs`.
  const faults = (options.faults ?? []).map((fault) => {
    const { atMs, forMs } = checkFault(fault, nodes)
    const lasts = forMs === undefined ? undefined : Math.min(forMs, Math.max(0, durationMs - atMs))
    return lasts === forMs ? fault : Object.assign({}, fault, { forMs: lasts })
  })
  if (swarm === undefined) return faults
  const random =
    swarm.mix === 'service'
      ? serviceFaults(options, seed)
      : swarmFaults({ ...Options.DEFAULT_SWARM, kinds, ...swarm }, nodes, seed)
  return [...faults, ...random].toSorted((a, b) => a.atMs - b.atMs)
}

function checkKinds({ faults = [], swarm, program }: Options.SimulateOptions): void {
  const all = [...faults.map(({ kind }) => kind), ...(swarm?.kinds ?? [])]
  const alone = all.find((kind) => Options.ENGINE_ONLY_KINDS.includes(kind))
  if (alone !== undefined) {
    throw new SimError(
      'USAGE',
      `the fault "${alone}" works only in scenarios and cannot be used with simulate()`,
    )
  }
  const starting = all.find((kind) => Options.STARTING_KINDS.includes(kind))
  if (program === undefined && starting !== undefined) {
    throw new SimError(
      'USAGE',
      `the fault "${starting}" starts processes, so it requires the "program" option`,
    )
  }
}
