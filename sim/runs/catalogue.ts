import type { Plan } from '../plans/plan.js'
import { SimError } from '../plans/sim-error.js'
import type { Simulation } from '../simulate/simulation.js'

/** A simulation that `npm run sim` can run by name. It leaves no state behind. */
export interface NamedSimulation extends Simulation {
  readonly says: string
}

/** A deliberate bug, which shows that a check can fail. */
interface Bug {
  /** The plan that exposes the bug. It is needed only if the default random faults are not enough. */
  readonly where?: Partial<Plan>
  /** Injects the bug and returns a function that removes it. */
  plant(): () => void
}

interface Catalogue {
  simulations: ReadonlyMap<string, NamedSimulation>
  bugs: ReadonlyMap<string, Bug>
  /** The URL of the module whose `registerSelfTests` has filled the catalogue. Each worker calls that function too. */
  module?: string
}

/** What gyre's own tests add to the simulator. In the package, the catalogue stays empty. */
export const catalogue: Catalogue = { simulations: new Map(), bugs: new Map() }

/** @throws SimError `USAGE` if the bug is unknown */
export function bugNamed(name: string): Bug {
  const bug = catalogue.bugs.get(name)
  if (bug !== undefined) return bug
  if (catalogue.bugs.size === 0) {
    const remedy = "use 'npm run sim' in a clone of gyre's repository"
    throw new SimError(
      'USAGE',
      `cannot inject the bug "${name}", because the package contains no injectable bugs; ${remedy}`,
    )
  }
  const names = [...catalogue.bugs.keys()].join(', ')
  throw new SimError('USAGE', `--plant: expected one of ${names}, got "${name}"`)
}
