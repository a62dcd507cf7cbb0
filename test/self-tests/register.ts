import { catalogue } from '../../sim/runs/catalogue.js'
import { BALANCE_SWEEP } from './entities/balance-sweep.js'
import { ENTITY_SWEEPS } from './entities/entity-sweeps.js'
import { ALL_PLANTS } from './plants/index.js'
import { USER_CODE_SWEEPS } from './user-code/user-code-sweeps.js'

/** Adds gyre's own simulations and injectable bugs to the catalogue of this thread's simulator. */
export function registerSelfTests(): void {
  catalogue.simulations = new Map([
    ...USER_CODE_SWEEPS,
    ...ENTITY_SWEEPS,
    ['entities-balance', BALANCE_SWEEP],
  ])
  catalogue.bugs = new Map(ALL_PLANTS.map((bug) => [bug.name, bug]))
  catalogue.module = new URL('./register.js', import.meta.url).href
}
